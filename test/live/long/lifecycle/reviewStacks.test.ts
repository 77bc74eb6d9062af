import { afterAll, beforeAll, expect, test } from "vitest";
import { currentUser } from "../../../../lib/pulumi/backend.ts";
import { docker } from "../../../support/docker.ts";
import { containersOf, membersIn, remainsOf, withStatus } from "../../support/inspect.ts";
import { removeRemains } from "../../support/project.ts";
import { projectWith } from "../../support/stack.ts";

// The tests run in order, on stacks without files and a stack of another clone.

/** Their names map to the same slot in the pools, so all of them compete for the same subnet and ports. */
const stacks = ["e2e-pr-1", "e2e-pr-43", "e2e-pr-52"] as const;
const [first, second, third] = stacks;
const foreign = "e2e-pr-other";

beforeAll(() => removeRemains(...stacks));
afterAll(() => removeRemains(...stacks));
const project = projectWith({}, { timeout: 600_000 });
const other = projectWith({ [foreign]: {} }, { isUp: false, timeout: 600_000 });

interface Row {
  readonly name: string;
  readonly [key: string]: unknown;
}

/** The rows of this test's stacks; the engine may have others. */
async function listed(): Promise<Row[]> {
  const rows = await project.json<Row[]>("stacks");
  return rows.filter(({ name }) => [...stacks, foreign].some((stack) => stack === name));
}

async function subnetOf(stack: string): Promise<string> {
  const format = "{{(index .IPAM.Config 0).Subnet}}";
  return (await docker(["network", "inspect", `serf-${stack}`, "--format", format])).trim();
}

test("three stacks without files start concurrently, each with its own subnet and ports", async () => {
  const results = await Promise.all(stacks.map((stack) => project.run("start", "--stack", stack)));
  for (const { code, output } of results) expect(output, `exit code ${code}`).toContain("alive");
  const subnets = await Promise.all(stacks.map(subnetOf));
  const ports = stacks.map((stack) => docker(["port", `serf-${stack}-seed`, "7946/tcp"]));
  expect(new Set(subnets).size).toBe(3);
  expect(new Set(await Promise.all(ports)).size).toBe(3);
  for (const subnet of subnets) expect(subnet).toMatch(/^10\.83\.\d+\.0\/24$/);
  for (const stack of stacks) {
    expect(withStatus(await membersIn(`serf-${stack}-seed`), "alive")).toHaveLength(5);
  }
});

test("a preview shows the recorded choice, with a refresh and without an engine", async () => {
  const refreshed = ["preview", "--expect-no-changes", "--refresh", "--stack", first];
  await project.succeed("pulumi", ...refreshed);
  project.variables = { SERF_OFFLINE: "true" };
  await project.expectNoChange(third);
  project.variables = {};
});

test("all stacks of the engine are listed, with their owner and where their state is", async () => {
  other.configure(foreign, { joiners: 0, hostAgent: false, ttl: "1m", owner: "berta" });
  await other.succeed("start", "--stack", foreign);
  const whole = { members: 5, running: 5, owner: currentUser(), ttl: null, hasEnded: false };
  const rows = await listed();
  expect(rows).toMatchObject([
    ...stacks.toSorted().map((name) => ({ name, ...whole, state: "here" })),
    { name: foreign, members: 1, running: 1, owner: "berta", ttl: "1m", state: "elsewhere" },
  ]);
  const table = await project.succeed("stacks");
  expect(table).toMatch(new RegExp(`^${first} +5/5 +\\w+ +${currentUser()} +- +here$`, "m"));
});

test("a stack of the same name in another backend is not mistaken for this one", async () => {
  const rows = await other.json<Row[]>("stacks");
  const states = rows.map(({ name, state }) => [name, state]);
  expect(states).toEqual(
    expect.arrayContaining([
      [first, "elsewhere"],
      [foreign, "here"],
    ]),
  );
});

test("an owner and a ttl replace only the ownership record", async () => {
  const before = await containersOf(first);
  project.configure(first, { owner: "anna", ttl: "1m" });
  project.configure(second, { ttl: "1m", protect: true });
  const plan = await project.succeed("pulumi", "preview", "--stack", first);
  expect(plan).toMatch(/1 to replace/);
  await project.succeed("start", "--stack", first);
  await project.succeed("start", "--stack", second);
  expect(await containersOf(first)).toEqual(before);
  // The first tests may have taken less than a minute.
  await expect
    .poll(() => listed(), { timeout: 60_000, interval: 2000 })
    .toMatchObject([
      ...[
        { name: first, owner: "anna", ttl: "1m", hasEnded: true },
        { name: second, owner: currentUser(), ttl: "1m", hasEnded: true },
        { name: third, owner: currentUser(), ttl: null, hasEnded: false },
      ].sort((a, b) => (a.name < b.name ? -1 : 1)),
      { name: foreign },
    ]);
});

test("without a terminal and --yes nothing is destroyed, and what would be is listed", async () => {
  const output = await project.exit(1, "stacks", "--prune");
  expect(output).toMatch(
    new RegExp(`Stack ${first} of anna is \\w+ old, and its ttl is 1m\\. It has\\n {2}- container`),
  );
  expect(output).toContain(`  - volume serf-${first}-lease\n`);
  expect(output).toContain("Nothing was removed. `npm run stacks -- --prune --yes`");
  expect(withStatus(await membersIn(`serf-${first}-seed`), "alive")).toHaveLength(5);
});

test("stacks past their ttl are destroyed, except protected and foreign ones", async () => {
  // The newest stack. A fast machine gets here before its minute is up.
  const youngest = async () => (await listed()).find(({ name }) => name === foreign);
  const ended = { hasEnded: true };
  await expect.poll(youngest, { timeout: 60_000, interval: 2000 }).toMatchObject(ended);
  const output = await project.exit(1, "stacks", "--prune", "--yes");
  expect(output).toMatch(
    new RegExp(
      `Stack ${foreign} of berta is \\w+ old, and its ttl is 1m\\. Its state is in another backend`,
    ),
  );
  expect(output).toContain(`Stack ${second} is protected, and nothing was removed`);
  expect(output).toContain(
    `1 of 2 stacks could not be taken down: ${second}. The reasons are above.`,
  );
  expect(await remainsOf(first)).toEqual([]);
  for (const [stack, count] of [
    [second, 5],
    [third, 5],
    [foreign, 1],
  ] as const) {
    expect(withStatus(await membersIn(`serf-${stack}-seed`), "alive")).toHaveLength(count);
  }
});

test("the remaining stacks have no changes, whoever brings them up, and one that is stopped is no longer listed", async () => {
  project.variables = { GITHUB_ACTOR: "somebody" };
  for (const stack of [second, third]) await project.expectNoChange(stack);
  project.variables = {};
  await other.succeed("stop", "--stack", foreign);
  expect(await remainsOf(foreign)).toEqual([]);
  expect(await listed()).toMatchObject([{ name: second }, { name: third }]);
  await other.succeed("stacks", "--prune", "--yes");
});
