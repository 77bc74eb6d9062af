/** Plans which members a rolling change replaces, and in which stages. */
import type { Engines } from "../../docker/engine.ts";
import { type Labels, specLabel } from "../../naming/labels.ts";
import { runningHostAgent } from "../../serf/process.ts";
import { startArguments } from "../../serf/start.ts";
import { hasEngineList } from "../../settings/engines.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { defaultMinUptime, hasWorkload, readyTimeouts } from "../containers/readiness.ts";
import type { WorkloadGroup } from "../membership/groupRollout.ts";
import type { Rolling } from "../membership/rollout.ts";
import { Generations } from "../observe/generations.ts";
import { type Agents, type PlannedMember, specOf } from "../plan/agents.ts";
import { changesSingly } from "../plan/members.ts";

export interface ChangedMembers {
  /** Members that are not running. They need no rollout slot, since creating them takes no member down. */
  readonly fresh: readonly string[];
  /** Running members to replace, in stages: a stage begins when the previous one is complete. */
  readonly replaced: readonly (readonly string[])[];
  /** Joiners that are replaced without a slot. Default: none. */
  readonly atOnce?: readonly string[];
}

/**
 * @param agents without the members of {@link workloadGroups}.
 * @param engines also those that are being removed, whose members count until they have moved.
 */
export function rolloutSettings(
  settings: ClusterSettings,
  dir: string,
  labels: Labels,
  { seed: { name, address }, joiners, hosts, views }: Agents,
  engines: Engines,
): Rolling {
  const { convergenceTimeout: timeout, maxUnavailable } = settings;
  const serial = joiners.filter(({ whyNotReady }) => whyNotReady).map((joiner) => joiner.name);
  const [host] = hasEngineList(settings) ? [] : hosts;
  return {
    labels,
    maxUnavailable: maxUnavailable ?? Infinity,
    timeout,
    seed: { name, address },
    agents: [name, ...[...joiners, ...hosts].map((member) => member.name)],
    engines,
    serial,
    ...(host && {
      host: {
        name: host.name,
        address: host.container.advertised?.address ?? host.address,
        port: host.container.port!,
        dir,
        view: views.at(-1)!,
      },
    }),
  };
}

/** @param agents without the members of {@link workloadGroups}. */
export function changedMembers(
  settings: Pick<ClusterSettings, "maxUnavailable" | "engines">,
  dir: string,
  { seed, joiners, hosts, isHostProcess, endpoint }: Agents,
  generations: Generations,
): ChangedMembers {
  const { maxUnavailable } = settings;
  const namesToReplace = (members: readonly PlannedMember[]) =>
    members
      .filter(({ name, container }) => generations.isReplaced(name, specOf(container)))
      .map(({ name }) => name);
  if (maxUnavailable === undefined) {
    return {
      fresh: [],
      replaced: [namesToReplace(joiners.filter(({ whyNotReady }) => whyNotReady))],
      atOnce: namesToReplace(joiners.filter(({ whyNotReady }) => !whyNotReady)),
    };
  }
  const stages = rolloutStages(settings, { seed, joiners, hosts, isHostProcess });
  const allNames = stages.flat().map(({ name }) => name);
  const fresh = allNames.filter((name) => !generations.runs(name));
  const replaced = stages.map(namesToReplace);
  const [host] = hosts;
  if (!isHostProcess || host === undefined) return { fresh, replaced };
  const hostProcess = runningHostAgent(dir);
  // The host agent joins through the seed's published port, so it must wait until the seed publishes that port.
  const waitsForPort =
    generations.recorded.endpoint !== endpoint && replaced.flat().includes(seed.name);
  if (hostProcess === undefined && !waitsForPort) return { fresh: [...fresh, host.name], replaced };
  const isHostUpToDate = hostProcess?.isAsStarted({
    args: startArguments(host.container),
    options: host.container.options,
    generation: generations.ofHostProcess,
    image: seed.container.image,
  });
  return { fresh, replaced: [...replaced, isHostUpToDate ? [] : [host.name]] };
}

/** The containers in the order in which they are replaced under `maxUnavailable`. */
export function rolloutStages(
  settings: Pick<ClusterSettings, "engines">,
  {
    seed,
    joiners,
    hosts,
    isHostProcess,
  }: Pick<Agents, "seed" | "joiners" | "hosts" | "isHostProcess">,
): (readonly PlannedMember[])[] {
  // With several engines, each engine's joiners are replaced first; see EngineHosts for the reason.
  return hasEngineList(settings) && hosts.length > 0
    ? [joiners, [...hosts, seed]]
    : [[...joiners, seed], ...(isHostProcess ? [] : [hosts])];
}

/**
 * The groups with a workload. A group that is losing its workload is among them, since its present members may be down
 * for that workload.
 */
export function workloadGroups(
  settings: ClusterSettings,
  joiners: readonly PlannedMember[],
  generations: Generations,
): WorkloadGroup[] {
  const timeouts = readyTimeouts(settings);
  const hadWorkload = ({ name }: PlannedMember) =>
    hasWorkload(generations.container(name) ?? { labels: {} });
  return [...Map.groupBy(joiners, ({ group }) => group)].flatMap(([name, members]) => {
    const { workload } = members[0]!.container;
    if (workload === undefined && !members.some(hadWorkload)) return [];
    const replaced = members.filter(({ name, container }) =>
      generations.isReplaced(name, specOf(container)),
    );
    return {
      name,
      members: members.map((member) => member.name),
      replaced: replaced.map((member) => member.name),
      isReverted: isReverted(members, replaced, generations),
      limit: changesSingly(workload) ? 1 : (settings.maxUnavailable ?? Infinity),
      timeout: timeouts[name] ?? settings.convergenceTimeout,
      minUptime: workload?.minUptime ?? defaultMinUptime,
    };
  });
}

/** Whether a member had the wanted spec before the members that are replaced were created. */
function isReverted(
  members: readonly PlannedMember[],
  replaced: readonly PlannedMember[],
  generations: Generations,
): boolean {
  const createdAt = ({ name }: PlannedMember) => generations.container(name)?.created ?? NaN;
  return members.some(
    (member) =>
      generations.container(member.name)?.labels[specLabel] === specOf(member.container) &&
      replaced.every((other) => createdAt(other) > createdAt(member)),
  );
}
