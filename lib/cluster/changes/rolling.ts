/** Plans which members a rolling change replaces, and in which stages. */
import type { Engines } from "../../docker/engine.ts";
import type { Labels } from "../../naming/labels.ts";
import { startArguments } from "../../serf/config.ts";
import { runningHostAgent } from "../../serf/process.ts";
import { hasEngineList } from "../../settings/engines.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import type { Rolling } from "../membership/rollout.ts";
import { Generations } from "../observe/generations.ts";
import { type Agents, type PlannedMember, specOf } from "../plan/agents.ts";

export interface ChangedMembers {
  /** Members that are not running. They need no rollout slot, since creating them takes no member down. */
  readonly fresh: readonly string[];
  /** Running members to replace, in stages: a stage begins when the previous one is complete. */
  readonly replaced: readonly (readonly string[])[];
}

/** @param engines also those that are being removed, whose members count until they have left. */
export function rolloutSettings(
  settings: ClusterSettings,
  dir: string,
  labels: Labels,
  { seed: { name, address }, joiners, hosts, views }: Agents,
  engines: Engines,
): Rolling | undefined {
  const { convergenceTimeout: timeout, maxUnavailable } = settings;
  const serial = joiners.filter(({ whyNotReady }) => whyNotReady).map((joiner) => joiner.name);
  if (maxUnavailable === undefined && serial.length === 0) return undefined;
  const [host] = hasEngineList(settings) ? [] : hosts;
  return {
    labels,
    maxUnavailable: maxUnavailable ?? Infinity,
    timeout,
    seed: { name, address },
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
    };
  }
  // With several engines, each engine's joiners are replaced first; see EngineHosts for the reason.
  const isHostEarly = hasEngineList(settings) && hosts.length > 0;
  const stages = isHostEarly
    ? [joiners, [...hosts, seed]]
    : [[...joiners, seed], ...(isHostProcess ? [] : [hosts])];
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
