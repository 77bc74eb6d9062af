import { afterEach, beforeAll, expect, test, vi } from "vitest";
import {
  type Config,
  deployed,
  type DeployedStack,
  plainMessages,
  previewOf,
} from "../../support/review.ts";
import { pulumiCommand } from "../../../../components/runtime/pulumiInternals.ts";
import { parsePulumiArguments } from "../../../../lib/pulumi/pulumiCommand.ts";
import { textReview } from "../../../../lib/review/markdown.ts";

vi.mock(import("../../../../components/runtime/pulumiInternals.ts"), { spy: true });

afterEach(() => vi.mocked(pulumiCommand).mockRestore());

const db = { count: 1, app: { image: "db:1", volumes: { rows: "/rows" } } };
const withEvent = (payload: string) => ({ events: [{ name: "deploy", payload }] });
const config = { joiners: 1, groups: { db }, guests: ["guest"], ...withEvent("1") };

let before: DeployedStack;

beforeAll(async () => {
  const { declared, state } = await deployed(config);
  // An instance counts as released if the release has the ID in its outputs.
  const withIds = state.map((one) => ({ ...one, outputs: { ...one.outputs, id: one.id } }));
  before = { declared, state: withIds };
});

async function previewWith(change: Config) {
  const wanted = { ...config, ...change };
  const preview = await previewOf(before, wanted);
  const messages = await plainMessages(before, wanted, preview);
  const review = textReview(preview, { stack: "test" });
  return { review, messages: messages.filter((text) => !text.includes("state alone")) };
}

test("without a change a plain preview prints nothing", async () => {
  expect((await previewWith({})).messages).toEqual([]);
});

test.each([
  [{ joiners: 3 }, /^info: .*2 members join, no other member is touched\.$/],
  [{ tags: { zone: "east" } }, /^info: .*4 members reload their configuration\.$/],
  [withEvent("2"), /^info: .*The event deploy rolls out: 1 → 2\./],
  [{ keyRotation: 1 }, /^info: .*The gossip key rotates\./],
  [{ profile: "wan" }, /^warning: .*4 members are replaced.*\nCAUTION: All 4 members are down/],
  [{ groups: {} }, /^warning: .*\nCAUTION: The app db is removed, and its data goes offline/],
])("with %j it prints the beginning of the review, in one message", async (change, expected) => {
  const { review, messages } = await previewWith(change);
  expect(messages).toEqual([expect.stringMatching(expected)]);
  const text = messages[0]!.replace(/^\w+: \[runtime\] /, "");
  expect(review.slice(0, text.length)).toBe(text);
});

test("it has the cautions that only the layer knows of", async () => {
  const groups = { db, web: { count: 1, app: { image: "web:1", port: 80 } } };
  const { messages } = await previewWith({ groups, balancer: { maintenance: true } });
  expect(messages).toEqual([
    expect.stringContaining("CAUTION: Every request gets the maintenance"),
  ]);
});

test.each([
  ["-t **::joiner-2", 3, /1 member joins, no other member is touched\.$/],
  ["-x **::joiner-2 --exclude-dependents", 3, /1 member joins.*\n--target or --exclude may/],
  ["-t **::joiner-2", 0, /^$/],
])("with %s and %i joiners, it names only what Pulumi does", async (options, joiners, expected) => {
  vi.mocked(pulumiCommand).mockReturnValue(
    parsePulumiArguments(["preview", ...options.split(" ")]),
  );
  expect((await previewWith({ joiners })).messages.join()).toMatch(expected);
});
