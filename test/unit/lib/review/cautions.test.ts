import * as pulumi from "@pulumi/pulumi";
import { afterEach, expect, test, vi } from "vitest";
import { protectionType } from "../../../../lib/naming/resourceTypes.ts";
import { textReview } from "../../../../lib/review/markdown.ts";
import { type Config, deployed, plainMessages, previewOf } from "../../support/review.ts";

afterEach(() => vi.restoreAllMocks());

/** The review of a stack of an earlier version, whose state has no settings: no caution may depend on them. */
async function review(config: Config, changes: Config): Promise<string> {
  const { declared, state } = await deployed(config);
  const earlier = { declared, state: state.filter(({ type }) => type !== protectionType) };
  const preview = await previewOf(earlier, { ...config, ...changes });
  return textReview(preview, { stack: "test" });
}

const cautionsIn = (text: string) => text.match(/(?<=^CAUTION: ).*/gm) ?? [];

const groups = (kind: string, more: object = {}, count = 2) => ({
  groups: { web: { count, [kind]: { image: "web:1", ...more } } },
});

const advertised = { joiners: 1, gossipPort: "auto", advertise: "192.0.2.10" };

test("a stack that does not change has no caution, and the review says what it cannot know", async () => {
  const config = { ...advertised, ...groups("workload", { user: "0" }), encryptGossip: false };
  const text = await review({ ...config, dockerHost: "ssh://a.example" }, {});
  expect(text).toMatch(/^Nothing changes\.\nChanged settings are not listed/);
});

test("without the previous settings, a reason still names no input of the provider", async () => {
  const text = await review({ joiners: 0 }, { limits: { memory: 64 } });
  expect(text).toMatch(/-seed +is replaced +at once +other limits\n/);
});

test("an offline review of another engine names both addresses, and its verdict is conditional", async () => {
  const text = await review({ dockerHost: "ssh://a.example" }, { dockerHost: "ssh://b.example" });
  expect(text).toMatch(/^If the new address is that of the same Docker engine/);
  expect(text).toContain("CAUTION: dockerHost changes from ssh://a.example to ssh://b.example,");
});

test("so does that of an entry of engines", async () => {
  const at = (host: string) => ({ engines: [{ name: "a", host }] });
  const config = { gossipPort: "auto", rpcPort: "auto", registry: "registry.example/serf" };
  expect(await review({ ...config, ...at("ssh://a.example") }, at("ssh://b.example"))).toContain(
    "CAUTION: engines[0].host changes from ssh://a.example to ssh://b.example,",
  );
});

test("a move to a Swarm is a caution", async () => {
  const config = { gossipPort: "auto", rpcPort: "auto" };
  const services = { ...config, swarm: "services", registry: "registry.example/serf" };
  const preview = await previewOf(await deployed(config), services);
  expect(textReview(preview, { stack: "test" })).toMatch(
    /^CAUTION: swarm changes: .*destroy the stack first/m,
  );
});

test.for(["workload", "app"])("a %s that becomes root is a caution", async (kind) => {
  const cautions = async (user: string | undefined) =>
    cautionsIn(await review(groups(kind, { user: "101" }), groups(kind, { user })));
  expect(await cautions(undefined)).toEqual([
    `groups.web.${kind}.user is removed: instead of 101, the ${kind} runs as root, unless its image names another user.`,
  ]);
  expect(await cautions("0:0")).toEqual([
    `groups.web.${kind}.user becomes 0:0: the ${kind} runs as root.`,
  ]);
  expect(await cautions("00")).toHaveLength(1);
  expect(await cautions("102")).toEqual([]);
});

test.for(["process", "container"])(
  "advertise opens ports and renames members, also a host agent in a %s",
  async (hostAgentIn) => {
    const text = await review({ joiners: 1, gossipPort: "auto", hostAgentIn }, advertised);
    expect(cautionsIn(text)).toEqual([
      "Other machines can newly reach the host's ports 25000, 25001, 25002 at 192.0.2.10.",
      expect.stringMatching(/^3 members get another name .*: (serf-test-\S+) becomes \1\.s\w+\.$/),
      "All 3 members are down at the same time. A number in `maxUnavailable` lets them be replaced a few at a time.",
    ]);
  },
);

test("a workload's port that opens is named with its group", async () => {
  const config = (more: object) => ({
    ...advertised,
    ...groups("workload", { port: 80, ...more }, 1),
  });
  expect(cautionsIn(await review(config({}), config({ advertisePort: true }))).join(" ")).toMatch(
    /newly reach the host's port \d+ at .* That includes the port of the workload web/,
  );
});

test("any port beyond loopback is a caution", async () => {
  const publishing = (port: string) => groups("workload", { ports: [port] }, 1);
  const text = await review(publishing("8081:80"), publishing("0.0.0.0:8081:80"));
  expect(text).toContain(
    "CAUTION: Other machines can newly reach the host's port 8081 at 0.0.0.0.",
  );
});

test.for([false, true])("encryptGossip: %s is no rotation of the key", async (encryptGossip) => {
  const text = await review({ ...advertised, encryptGossip: !encryptGossip }, { encryptGossip });
  const effect = encryptGossip ? "without the gossip key are cut off" : "gossip is not encrypted";
  expect(cautionsIn(text)).toEqual([expect.stringMatching(`${effect}.*refuses that change`)]);
  expect(text).not.toContain("rotates");
});

test("a plain preview warns when a workload loses its files, and a review says that only once", async () => {
  const stack = await deployed(groups("workload"));
  const sentencesOf = async (config: Config) => {
    const messages = await plainMessages(stack, config, await previewOf(stack, config));
    return messages.join("\n").match(/.*loses its files.*/g) ?? [];
  };
  expect(await sentencesOf({ ...groups("workload"), tags: { zone: "a" } })).toEqual([]);
  const changed = groups("workload", { port: 80 });
  expect(await sentencesOf(changed)).toEqual([
    "The workload of web restarts in 2 of 2 members, and loses its files there.",
  ]);
  expect(await sentencesOf({ ...changed, maxUnavailable: "all" })).toEqual([
    "CAUTION: The workload of web restarts in 2 of 2 members, and loses its files there. It is down meanwhile.",
  ]);
  expect(await sentencesOf(groups("workload", {}, 1))).toEqual([
    "The workload of web shrinks from 2 members to 1 if all else succeeds. Each that leaves loses its files there.",
  ]);
  expect(await sentencesOf({ groups: { web: 2 } })).toEqual([
    "The workload of web stops in 2 of 2 members, and loses its files there.",
  ]);
  const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  await previewOf(stack, changed);
  expect(warn).not.toHaveBeenCalled();
});
