import { describe, expect, test } from "vitest";
import { balancerStatus } from "../../../../lib/apps/balancer/control.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { pause, run } from "../../../../lib/host/run.ts";
import { docker } from "../../../support/docker.ts";
import { Load, type Served, servedDuring } from "../../support/load.ts";
import { addressesOf, containersWith, fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { EngineProcess, whyRestartUnavailable } from "../failures/engineProcess.ts";
import { describeUnless } from "../../support/describeUnless.ts";

// At least 10,000 requests in each case. The tests run in order.

const stack = "e2e-requests";
const port = 18_601;
const url = `http://127.0.0.1:${port}/`;
const enough = 10_000;
const connections = 10;

interface Change {
  readonly count: number;
  readonly greeting?: string;
  readonly more?: object;
  readonly app?: object;
}

const settings = ({ count, greeting = "Hello", more = {}, app = {} }: Change) => {
  const site = { build: "examples/web", port: 8000, check: "/", stopTimeout: 5, startTimeout: 10 };
  return {
    hostAgent: false,
    joiners: 0,
    groups: { web: { count, app: { ...site, environment: { GREETING: greeting }, ...app } } },
    balancer: { port },
    ...more,
  };
};

const project = projectWith({ [stack]: settings({ count: 1 }) }, { timeout: 600_000 });
const configure = (change: Change) => project.configure(stack, settings(change));

const start = () => project.succeed("start", "--stack", stack);

const underLoad = (work: () => Promise<unknown>) => servedDuring(url, enough, work);

/** The app's containers, by the suffix of the member's name. */
async function instance(index: number): Promise<string> {
  return (await containersWith(stack, { member: member(`web-${index}`) })).join();
}

/** A container's direct address, bypassing the balancer; empty until it has an address. */
async function addressOf(container: string): Promise<string> {
  if (container === "") return "";
  const [address = ""] = await addressesOf(container);
  return address === "" ? "" : `http://${address}:8000/`;
}

const member = (name: string) => `serf-${stack}-${name}`;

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

async function allUp(count: number): Promise<void> {
  const servers = async () =>
    (await balancerStatus(clientEngine(), member("balancer-1"))).servers?.map(
      (server) => server.status,
    );
  const up = Array.from({ length: count }, () => "up");
  await expect.poll(servers, { timeout: 60_000, interval: 200 }).toEqual(up);
}

describe("a change", () => {
  test.each<[string, Change]>([
    ["another version of one instance", { count: 1, greeting: "Hi" }],
    ["1 to 3 instances", { count: 3, greeting: "Hi" }],
    ["another version of three instances", { count: 3 }],
    ["3 to 6 instances", { count: 6 }],
    ["6 to 1 instances", { count: 1 }],
    ["back to 3 instances", { count: 3 }],
    ["other tags", { count: 3, more: { tags: { rack: "a7" } } }],
  ])("%s", async (_, change) => {
    configure(change);
    expect((await underLoad(start)).failures).toEqual({});
  });

  test("a new instance gets requests soon after it is ready", async () => {
    const load = new Load(url, connections);
    configure({ count: 4 });
    const isDone = start();
    const when = async (happens: () => Promise<boolean>) => {
      while (!(await happens())) await pause(10);
      return Date.now();
    };
    let answers = "";
    const answered = when(async () => {
      answers ||= await addressOf(await instance(4));
      return answers !== "" && (await fetch(answers).catch(() => undefined))?.status === 200;
    });
    const asked = when(() => Promise.resolve(load.answers.has("Hello from web-4")));
    const waited = (await asked) - (await answered);
    // The release runs its own readiness check, and then switches the balancer.
    expect(waited).toBeLessThan(4000);
    await isDone;
    expect((await load.end()).failures).toEqual({});
    configure({ count: 3 });
    await start();
  });

  test("a new gossip key", async () => {
    const rotate = () => project.succeed("rotateKey", "--stack", stack);
    expect((await underLoad(rotate)).failures).toEqual({});
  });
});

describe("a failure", () => {
  test("an instance is killed, and recovers automatically", async () => {
    const served = await underLoad(async () => {
      await crash(await instance(1));
      await allUp(3);
    });
    expectOnlyBegun(served);
  });

  test("an instance hangs for 20 s, and recovers automatically", async () => {
    const served = await underLoad(async () => {
      const container = await instance(2);
      await docker(["pause", container]);
      await pause(20_000);
      await docker(["unpause", container]);
      await allUp(3);
    });
    expectOnlyBegun(served);
  });

  test("a member's agent is killed", async () => {
    const served = await underLoad(() => crash(member("web-1")));
    expect(served.failures).toEqual({});
  });

  test("the seed is removed", async () => {
    const remove = () => docker(["rm", "--force", member("seed")]);
    expect((await underLoad(remove)).failures).toEqual({});
    expect((await underLoad(start)).failures).toEqual({});
  });

  test("the balancer is restarted, and rediscovers all instances", async () => {
    const balancer = member("balancer-1");
    const served = await underLoad(async () => {
      await docker(["restart", balancer], 60_000);
      await allUp(3);
    });
    // The time from the container's exit to its next start depends on the engine, not on the balancer.
    const timeOf = async (field: string) => Date.parse(await fieldOf(balancer, `State.${field}`));
    const engineTime = (await timeOf("StartedAt")) - (await timeOf("FinishedAt"));
    expect(served.longestGap - engineTime).toBeLessThan(1500);
  });
});

describeUnless(whyRestartUnavailable(), "the engine", () => {
  test("is restarted, and everything recovers automatically", async () => {
    const engine = new EngineProcess();
    await engine.restart();
    await allUp(3);
    expect(await (await fetch(url)).text()).toContain("Hello from web-");
  });
});
