import { expect, test } from "vitest";
import { removeAgentsUsingVolume } from "../../../../../lib/cluster/teardown/teardown.ts";
import { labelsOf, workloadLabel } from "../../../../../lib/naming/labels.ts";
import { configFolder } from "../../../../../lib/serf/config.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { eventHandlers } from "../../../../../lib/settings/handlers.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../../support/fakeMembers.ts";

const labels = labelsOf("serf", "test");

interface Cluster {
  readonly others: Member[];
  readonly handlers: string[];
  workload?: object;
  retainData: boolean | undefined;
  isSilent?: boolean;
  hasLostConfig?: boolean;
}

const member = (name: string, status: Member["status"]) => (cluster: Cluster) =>
  cluster.others.push({ name, status, address: "172.30.0.99", tags: {} });
const handler =
  (name: string, ...events: string[]) =>
  (cluster: Cluster) =>
    cluster.handlers.push(...eventHandlers([{ name, events, timeout: 5 }]));

type Traits = Readonly<Record<string, (cluster: Cluster) => unknown>>;

const needALeave: Traits = {
  "a guest": member("laptop", "alive"),
  "a guest that may be cut off": member("laptop", "failed"),
  "a handler of leaves": handler("deregister", "user:deploy", "member-leave"),
  "a handler of failures": handler("page", "member-failed"),
  "a handler of everything": handler("audit", "*"),
  "a workload": (cluster) => (cluster.workload = { [workloadLabel]: "{}" }),
  "retained data": (cluster) => (cluster.retainData = true),
  "a state that does not say whether data is retained": (cluster) =>
    (cluster.retainData = undefined),
  "agents that do not answer": (cluster) => (cluster.isSilent = true),
  "a configuration that is gone": (cluster) => (cluster.hasLostConfig = true),
};

const needNone: Traits = {
  "the host agent": member("serf-test-host", "alive"),
  "a member that has left": member("serf-test-joiner-9", "left"),
  "a handler of joins": handler("greet", "member-join", "query:member-leave"),
  "the built-in handler hosts": handler("hosts", "member-leave", "member-failed"),
};

/** Destroys a cluster of two members, and returns how many of them were asked to leave. */
async function leavesWith(traits: readonly string[]): Promise<number> {
  const cluster: Cluster = { others: [], handlers: [], retainData: false };
  for (const trait of traits) ({ ...needALeave, ...needNone })[trait]!(cluster);
  const engine = new FakeEngine();
  const config = (event_handlers: readonly string[]) => JSON.stringify({ event_handlers });
  const files = {
    [`${configFolder}/seed.json`]: config([]),
    ...(!cluster.hasLostConfig && { [`${configFolder}/joiner.json`]: config(cluster.handlers) }),
  };
  for (const role of ["seed", "joiner"]) {
    const workload = role === "joiner" && cluster.workload;
    const container = engine.addContainer(`serf-test-${role}`, {
      labels: { ...labels, "serf.role": role, "serf.group": role, ...workload },
      volumes: { [configFolder]: "serf-test-config" },
    });
    const view = () => [...engine.containers.map(memberIn), ...cluster.others];
    runAgent(container, view, files);
    if (cluster.isSilent) container.serve = (_, stdio) => stdio.end("tunnel: failed: refused\n");
  }
  const { retainData } = cluster;
  const input = {
    labels,
    volume: "serf-test-config",
    ...(retainData !== undefined && { retainData }),
  };
  await removeAgentsUsingVolume(engine, input, () => Promise.resolve());
  expect(engine.containers).toEqual([]);
  return engine.requests.filter((request) => /\/stop\b/.test(request)).length;
}

test.each(Object.keys(needALeave))("in a destroy the members leave for %s", async (trait) => {
  expect(await leavesWith([trait])).toBe(2);
});

test("the members leave exactly if any one thing needs it", async () => {
  const random = randomNumbers(93);
  const some = (traits: Traits, share: number) =>
    Object.keys(traits).filter(() => random() < share);
  for (let round = 0; round < 60; round++) {
    const reasons = some(needALeave, 0.07);
    const traits = [...reasons, ...some(needNone, 0.5)];
    expect(await leavesWith(traits), traits.join(", ")).toBe(reasons.length > 0 ? 2 : 0);
  }
});
