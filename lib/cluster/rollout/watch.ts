/** Watches a cluster while its members are replaced. */
import { type Engines, listOnEach } from "../../docker/engine.ts";
import { atMostEvery } from "../../system/poll.ts";
import { agentsAmong } from "../../docker/found.ts";
import { listOwnContainers } from "../../docker/inventory.ts";
import { hasWorkload, whyWorkloadIsNotReady } from "../containers/readiness.ts";
import { unlistedEngines } from "../../docker/storedEngines.ts";
import type { AgentIdentity } from "../../serf/start.ts";
import { hasEngineList } from "../../settings/engines.ts";
import { gossipPortLabel, type Labels } from "../../naming/labels.ts";
import { byName } from "../membership/compare.ts";
import { hostProcessIn, type NamedAgent, namedAgent, ownMembers } from "../membership/own.ts";
import {
  repairInterval,
  hostView,
  joinFew,
  closeViews,
  membersSeenBy,
  type View,
  containerView,
} from "../membership/views.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { isMissingFrom, type MembersView, type PresentMember, type RolloutView } from "./health.ts";

export interface WatchedCluster {
  readonly labels: Labels;
  /** Also those that are being removed, whose members count until they have moved. */
  readonly engines: Engines;
  readonly seed: AgentIdentity;
  /** The host agent of a single-engine stack, with its folder and view in case it is a process. Default: there is none. */
  readonly host?: AgentIdentity & {
    readonly port: number;
    readonly dir: string;
    readonly view: View;
  };
}

export function watchedCluster({
  settings,
  engines,
  names,
  owner,
  recorded,
  agents: { seed, hosts },
}: Pick<
  DesiredStack,
  "settings" | "engines" | "names" | "owner" | "recorded" | "agents"
>): WatchedCluster {
  const [host] = hasEngineList(settings) ? [] : hosts;
  return {
    labels: owner.labels,
    engines: [...engines, ...unlistedEngines(recorded.engineHosts, engines)],
    seed: { name: seed.name, address: seed.address },
    ...(host && {
      host: {
        name: host.name,
        address: host.container.advertised?.address ?? host.address,
        port: host.container.port!,
        dir: names.hostAgentDir,
        view: hostView(names, settings.rpcPort),
      },
    }),
  };
}

/** Milliseconds until an agent must answer. */
const viewTimeout = 5000;

/** Returns a function that lists the members, asks the named ones what they see, and helps those that have lost each other. */
export function watch(cluster: WatchedCluster): (asked: readonly string[]) => Promise<RolloutView> {
  let lastAsked = "";
  let repair = atMostEvery(repairInterval, joinMissing);
  return async (asked) => {
    if (asked.join() !== lastAsked) {
      // Otherwise connections to every replaced member would pile up. A new member gets to join by itself first.
      await closeViews();
      lastAsked = asked.join();
      repair = atMostEvery(repairInterval, joinMissing);
    }
    const present = await presentMembers(cluster);
    const viewers = asked.flatMap((wanted) =>
      present.filter(({ name, isRunning }) => isRunning && name === wanted),
    );
    const views = await Promise.all(viewers.map((member) => readView(member, present)));
    await repair({ present, views });
    return { present, views };
  };
}

interface Present extends PresentMember, NamedAgent {
  readonly address: string;
  readonly port?: number;
  readonly view: View;
}

/** A member with a workload joins by itself when that has started, and must not be brought into the cluster before. */
async function joinMissing({
  present,
  views,
}: {
  readonly present: readonly Present[];
  readonly views: readonly (MembersView & { readonly view: View })[];
}): Promise<void> {
  const joinable = new Set<string>();
  for (const { name, view, isRunning, hasWorkload } of present) {
    const isMissing = views.some((other) => isMissingFrom(other, name));
    const mayBeStarting = view.kind === "container" && hasWorkload && isMissing;
    if (isRunning && !(mayBeStarting && (await whyWorkloadIsNotReady(view)))) joinable.add(name);
  }
  const missingFrom = (view: MembersView) =>
    present.filter(
      ({ name }) => joinable.has(name) && name !== view.viewer && isMissingFrom(view, name),
    );
  await Promise.all(
    views
      .filter(({ viewer }) => joinable.has(viewer))
      .map((result) => joinFew(result.view, missingFrom(result))),
  );
}

async function presentMembers({ labels, seed, host, engines }: WatchedCluster): Promise<Present[]> {
  const containers = await listOnEach(engines, (engine) => listOwnContainers(engine, labels));
  const present = agentsAmong(containers).map((container) => {
    const { name, isRunning, address = "", labels } = container;
    const identity = [host, seed].find((member) => member?.name === name);
    return {
      ...namedAgent(container),
      isRunning,
      isPaused: container.state === "paused",
      address,
      hasWorkload: hasWorkload(container),
      ...identity,
      view: containerView(container),
      ...(gossipPortLabel in labels && { port: Number(labels[gossipPortLabel]) }),
    };
  });
  const processes =
    host === undefined
      ? []
      : hostProcessIn(host).map((agent) => ({ ...host, ...agent, isRunning: true }));
  return [...present, ...processes];
}

async function readView({ name, view }: Present, present: readonly Present[]) {
  const members = await membersSeenBy(view, viewTimeout).catch(() => undefined);
  return { view, viewer: name, seen: members && byName(ownMembers(members, present)) };
}
