import { beforeAll, describe, expect, test } from "vitest";
import { pause, run } from "../../../../lib/system/run.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { docker } from "../../../support/docker.ts";
import { fieldOf } from "../../support/inspect.ts";
import type { Served } from "../../support/load.ts";
import { WebBed } from "./webBed.ts";

// No request fails in a change, and hardly any in a failure. The tests run in order.

const bed = new WebBed("e2e-release-requests", "172.31.186", 19_412);

/** How many connections the load has. */
const connections = 10;

/** Kills a container's processes like a crash. The engine treats a signal through its API as an intentional stop. */
async function crash(container: string): Promise<void> {
  await run("kill", ["-KILL", await fieldOf(container, "State.Pid")]);
}

/**
 * Expects no failed requests, except for responses in progress when an instance exited or froze: those cannot be
 * retried. The web server writes the headers and the body of a response separately.
 */
function expectOnlyBegun({ failures }: Served): void {
  const { aborted = 0, ...others } = failures;
  expect(others).toEqual({});
  expect(aborted).toBeLessThanOrEqual(connections);
}

beforeAll(async () => {
  await bed.releaseWeb(1);
});

describe("a change", () => {
  test.each<[string, ...Parameters<WebBed["releaseWeb"]>]>([
    ["another version of one instance", 1, "Hi"],
    ["1 to 3 instances", 3, "Hi"],
    ["another version of three instances", 3],
    ["3 to 6 instances", 6],
    ["6 to 1 instances", 1],
    ["back to 3 instances", 3],
    ["other tags", 3, "Hello", { tags: { rack: "a7" } }],
    ["a new gossip key", 3, "Hello", { gossipKey: newKey() }],
  ])("%s", async (_, ...change) => {
    expect((await bed.underLoad(() => bed.releaseWeb(...change))).failures).toEqual({});
  });
});

describe("a failure", () => {
  test("an instance is killed, and recovers automatically", async () => {
    const served = await bed.underLoad(async () => {
      await crash(await bed.instance(1));
      await bed.allUp(3);
    });
    expectOnlyBegun(served);
  });

  test("an instance hangs for 20 s, and recovers automatically", async () => {
    const served = await bed.underLoad(async () => {
      const container = await bed.instance(2);
      await docker(["pause", container]);
      await pause(20_000);
      await docker(["unpause", container]);
      await bed.allUp(3);
    });
    expectOnlyBegun(served);
  });

  test("a member's agent is killed", async () => {
    expect((await bed.underLoad(() => crash(bed.member("web-1")))).failures).toEqual({});
  });

  test("the seed is removed", async () => {
    const remove = () => docker(["rm", "--force", bed.member("seed")]);
    expect((await bed.underLoad(remove)).failures).toEqual({});
  });
});
