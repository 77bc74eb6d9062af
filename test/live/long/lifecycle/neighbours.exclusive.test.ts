import { existsSync, readFileSync, rmSync } from "node:fs";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { thresholdNames, type Thresholds } from "../../../../lib/cluster/neighbourTable/demand.ts";
import { limits, setLimits } from "../../support/neighbourLimits.ts";
import { remainsOf } from "../../support/inspect.ts";
import { removeRemains } from "../../support/project.ts";
import { projectWith } from "../../support/stack.ts";

// The tests lower the kernel's limits, so that a small stack does not fit. Each leaves both stacks stopped.

const stacks = { one: "e2e-arp-one", two: "e2e-arp-two" };
const one = { subnet: "172.31.230.0/24", gossipPort: 18300, rpcPort: 18310, joiners: 4 };
const two = { subnet: "172.31.231.0/24", gossipPort: 18301, rpcPort: 18311, joiners: 1 };

/** Enough for everything else on this host, but not for 6 agents, which need 30 entries. */
const lowered: Thresholds = { gc_thresh1: 8, gc_thresh2: 16, gc_thresh3: 24 };

/** In the same proportion as the kernel's defaults. */
const raised: Thresholds = { gc_thresh1: 32, gc_thresh2: 128, gc_thresh3: 256 };

const ledger = "/run/serf-cluster-neighbours.json";

const project = projectWith({ [stacks.one]: one, [stacks.two]: two }, { isUp: false });
let before: Thresholds;

beforeAll(() => {
  before = limits();
});

afterEach(() => setLimits(before));

// After a failed test, releasing what a stack has claimed would lower the limits again.
afterAll(async () => {
  await removeRemains(...Object.values(stacks));
  setLimits(before);
});

test("a stack that does not fit is refused with numbers and commands before anything is created", async () => {
  setLimits(lowered);
  project.configure(stacks.one, one);
  const output = await project.refuse("start", "--stack", stacks.one);
  expect(output).toContain(
    "the kernel's neighbour table holds 24 entries, but the 6 agents on this host need 30;",
  );
  expect(output).toContain(`npm run pulumi -- config set --stack ${stacks.one} tuneKernel true`);
  const values = thresholdNames.map((name) => `net.ipv4.neigh.default.${name}=${raised[name]}`);
  expect(output).toContain(`sudo sysctl -w ${values.join(" ")}`);
  expect(await remainsOf(stacks.one)).toEqual([]);
  expect(limits()).toEqual(lowered);
});

test("with tuneKernel it fits next to another stack, and the last to be destroyed restores the limits", async () => {
  setLimits(lowered);
  project.configure(stacks.two, two);
  project.configure(stacks.one, { ...one, tuneKernel: true });
  await project.succeed("start", "--stack", stacks.one);
  expect(limits()).toEqual(raised);
  await project.expectNoChange(stacks.one);

  // When the other stack is destroyed, one that did not enlarge the table remains, and fits by itself.
  await project.succeed("start", "--stack", stacks.two);
  await project.succeed("stop", "--stack", stacks.one);
  expect(limits()).toEqual(lowered);
  // Enough for each of them, but not for both.
  setLimits({ ...lowered, gc_thresh3: 34 });
  project.configure(stacks.one, one);
  expect(await project.refuse("start", "--stack", stacks.one)).toContain(
    "need 30, in addition to the 6 of its other stacks;",
  );
  await project.succeed("stop", "--stack", stacks.two);
  expect(existsSync(ledger)).toBe(false);
});

test("a table that was made smaller is repaired by the next start, and somebody else's limit is kept", async () => {
  setLimits(lowered);
  project.configure(stacks.one, { ...one, tuneKernel: true });
  await project.succeed("start", "--stack", stacks.one);
  // As after a reboot of the host.
  setLimits(lowered);
  const preview = await project.succeed("preview", "--stack", stacks.one);
  expect(preview).toMatch(/command:local:Command\s+neighbour-table\s+update/);
  await project.succeed("start", "--stack", stacks.one);
  expect(limits()).toEqual(raised);
  setLimits({ ...raised, gc_thresh3: 5000 });
  expect(await project.succeed("stop", "--stack", stacks.one)).toContain(
    "net.ipv4.neigh.default.gc_thresh3 is 5000, which was not set by this project",
  );
  expect(limits()).toEqual({ ...lowered, gc_thresh3: 5000 });
});

test("the claim of a lost state is released along with that state's leftovers", async () => {
  project.configure(stacks.two, { ...two, tuneKernel: true });
  await project.succeed("start", "--stack", stacks.two);
  expect(readFileSync(ledger, "utf8")).toContain(`serf/${stacks.two}/`);
  rmSync(project.path(".serf", "state"), { recursive: true });
  await project.succeed("stop", "--yes", "--stack", stacks.two);
  expect(await remainsOf(stacks.two)).toEqual([]);
  expect(existsSync(ledger)).toBe(false);
});
