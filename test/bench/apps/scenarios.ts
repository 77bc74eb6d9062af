import { pause, run } from "../../../lib/system/run.ts";
import { docker } from "../../support/docker.ts";
import type { AppContender, Deployment } from "./contender.ts";
import type { Version } from "./names.ts";

/** What happens while visitors send requests. */
export interface Scenario {
  readonly name: string;
  /** What is deployed before the visitors arrive. Default: {@link baseline}. */
  readonly before?: readonly Deployment[];
  /** Default: to all contenders. */
  readonly appliesTo?: (contender: AppContender) => boolean;
  readonly run: (contender: AppContender) => Promise<unknown>;
}

export const web = (count: number, version: Version): Deployment => ({
  app: "web",
  count,
  version,
});

const other = (version: Version): Deployment => ({ app: "other", count: 1, version });

export const baseline = web(3, "first");

export const scenarios: readonly Scenario[] = [
  release("a release of 1 instance", 1),
  release("a release of 3 instances", 3),
  {
    name: "scaling from 3 to 6 to 1",
    before: [web(3, "second")],
    run: async ({ deploy }) => {
      await deploy(web(6, "second"));
      await deploy(web(1, "second"));
    },
  },
  {
    name: "a version that does not start",
    run: async ({ deploy }) => {
      const hasFailed = await deploy(web(3, "broken")).then(
        () => false,
        () => true,
      );
      if (!hasFailed) throw new Error("The tool reported success");
    },
  },
  { name: "an instance is killed", run: ({ instances }) => killOne(instances) },
  { name: "an instance hangs for 20 s", run: ({ instances }) => hangOne(instances) },
  {
    name: "a balancer is restarted",
    run: async ({ balancers }) => docker(["restart", await firstOf(balancers)], 60_000),
  },
  { name: "the balancers are replaced", run: ({ replaceBalancers }) => replaceBalancers() },
  { name: "a balancer is killed", run: ({ balancers }) => killOne(balancers) },
  {
    name: "the port proxy is killed",
    appliesTo: ({ portProxies }) => portProxies !== undefined,
    run: ({ portProxies }) => killOne(portProxies!),
  },
  release("a release of 10 instances", 10),
  // Last, because the other app stays deployed.
  {
    name: "ten releases of another app",
    before: [baseline, other("first")],
    run: async ({ deploy }) => {
      for (let index = 0; index < 10; index++) await deploy(other(index % 2 ? "first" : "second"));
    },
  },
];

function release(name: string, count: number): Scenario {
  return { name, before: [web(count, "first")], run: ({ deploy }) => deploy(web(count, "second")) };
}

type Containers = () => Promise<string[]>;

export async function firstOf(containers: Containers): Promise<string> {
  const [id] = await containers();
  if (id === undefined) throw new Error("No such container is running");
  return id;
}

/** Kills the processes of one container, and waits until as many containers run as before. */
async function killOne(containers: Containers): Promise<void> {
  const { length } = await containers();
  const pid = await docker(["inspect", "--format={{.State.Pid}}", await firstOf(containers)]);
  // A container that has just exited has the ID 0, which stands for our own process group.
  if (!(Number(pid) > 0)) throw new Error("The container has already exited");
  // Not through the Docker engine, which would treat that as an intentional stop and not restart the container.
  await run("kill", ["-KILL", pid.trim()]);
  const deadline = Date.now() + 60_000;
  do {
    if (Date.now() > deadline) throw new Error("The container was not restarted");
    await pause(250);
  } while ((await containers()).length < length);
}

async function hangOne(containers: Containers): Promise<void> {
  const id = await firstOf(containers);
  await docker(["pause", id]);
  await pause(20_000);
  // A Swarm may have replaced the container by now.
  await docker(["unpause", id]).catch(() => undefined);
}
