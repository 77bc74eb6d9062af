import { beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { EngineProcess, whyRestartUnavailable } from "../../long/failures/engineProcess.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { addressesOf, fieldOf } from "../../support/inspect.ts";
import { Load } from "../../support/load.ts";
import { WebBed } from "./webBed.ts";

// How soon instances get requests, when they are new and after restarts. The tests run in order.

const bed = new WebBed("e2e-release-recovery", "172.31.187", 19_414);

beforeAll(async () => {
  await bed.releaseWeb(3);
});

/** A container's direct address, bypassing the balancer; empty until it has an address. */
async function addressOf(container: string): Promise<string> {
  if (container === "") return "";
  const [address = ""] = await addressesOf(container);
  return address === "" ? "" : `http://${address}:8000/`;
}

test("a new instance gets requests soon after it is ready", async () => {
  const load = new Load(bed.url);
  const isDone = bed.releaseWeb(4);
  const when = async (happens: () => Promise<boolean>) => {
    while (!(await happens())) await pause(10);
    return Date.now();
  };
  let answers = "";
  const answered = when(async () => {
    answers ||= await addressOf(await bed.instance(4));
    return answers !== "" && (await fetch(answers).catch(() => undefined))?.status === 200;
  });
  const asked = when(() => Promise.resolve(load.answers.has("Hello from web-4")));
  const waited = (await asked) - (await answered);
  await isDone;
  expect((await load.end()).failures).toEqual({});
  // The release runs its own readiness check, and then switches the balancer.
  expect(waited).toBeLessThan(4000);
});

test("the balancer is restarted, and rediscovers all instances", async () => {
  const balancer = bed.member("balancer-1");
  const served = await bed.underLoad(async () => {
    await docker(["restart", balancer], 60_000);
    await bed.allUp(4);
  });
  // The time from the container's exit to its next start depends on the engine, not on the balancer.
  const timeOf = async (field: string) => Date.parse(await fieldOf(balancer, `State.${field}`));
  const engineTime = (await timeOf("StartedAt")) - (await timeOf("FinishedAt"));
  expect(served.longestGap - engineTime).toBeLessThan(1500);
});

describeUnless(whyRestartUnavailable(), "the engine", () => {
  test("is restarted, and everything recovers automatically", async () => {
    await new EngineProcess().restart();
    await bed.allUp(4);
    expect(await bed.page()).toContain("Hello from web-");
  });
});
