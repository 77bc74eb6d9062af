/** Plans which members a rolling change replaces, and in which stages. */
import { type NamedEngine, removedFrom } from "../../docker/scope.ts";
import type { Labels } from "../../naming/labels.ts";
import { startArguments } from "../../serf/config.ts";
import { runningHostAgent } from "../../serf/process.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import type { Rolling } from "../membership/rollout.ts";
import { Generations } from "../observe/generations.ts";
import { type Agents, type PlannedMember, specOf } from "../plan/agents.ts";

export interface ChangedMembers {
  /** Members that are not running. They wait for nobody, since creating them takes no member down. */
  readonly fresh: readonly string[];
  /** Running members to replace, in stages: a stage begins when the previous one is complete. */
  readonly replaced: readonly (readonly string[])[];
}

/** @param recorded the engines that have something of the stack, if it has several. */
export function rolloutSettings(
  { convergenceTimeout: timeout, maxUnavailable }: ClusterSettings,
  dir: string,
  labels: Labels,
  { engines, seed: { name, address }, joiners, hosts, views }: Agents,
  recorded: readonly NamedEngine[],
): Rolling | undefined {
  const serial = joiners.filter(({ whyNotReady }) => whyNotReady).map((joiner) => joiner.name);
  if (maxUnavailable === undefined && serial.length === 0) return undefined;
  const [host] = engines.length > 0 ? [] : hosts;
  return {
    labels,
    maxUnavailable: maxUnavailable ?? Infinity,
    timeout,
    seed: { name, address },
    // Until they have left, the members on an engine that has been taken out count as well.
    engines: [...engines, ...removedFrom(recorded, engines)],
    serial,
    ...(host && {
      host: {
        name: host.name,
        address: host.address,
        port: host.container.port!,
        dir,
        view: views.at(-1)!,
      },
    }),
  };
}

export function changedMembers(
  { maxUnavailable }: Pick<ClusterSettings, "maxUnavailable">,
  dir: string,
  { engines, seed, joiners, hosts, isHostProcess, endpoint }: Agents,
  generations: Generations,
): ChangedMembers {
  const replacedOf = (members: readonly PlannedMember[]) =>
    members
      .filter(({ name, container }) => generations.isReplaced(name, specOf(container)))
      .map(({ name }) => name);
  if (maxUnavailable === undefined) {
    return { fresh: [], replaced: [replacedOf(joiners.filter(({ whyNotReady }) => whyNotReady))] };
  }
  // On each of several engines the joiners come first; EngineHosts says why.
  const isHostEarly = engines.length > 0 && hosts.length > 0;
  const stages = isHostEarly
    ? [joiners, [...hosts, seed]]
    : [[...joiners, seed], ...(isHostProcess ? [] : [hosts])];
  const all = stages.flat().map(({ name }) => name);
  const fresh = all.filter((name) => !generations.runs(name));
  const replaced = stages.map(replacedOf);
  const [host] = hosts;
  if (!isHostProcess || host === undefined) return { fresh, replaced };
  const process = runningHostAgent(dir);
  // It joins through the seed's published port, so it has to wait until the seed has that port.
  const waitsForPort =
    generations.recorded.endpoint !== endpoint && replaced.flat().includes(seed.name);
  if (process === undefined && !waitsForPort) return { fresh: [...fresh, host.name], replaced };
  const isAsStarted = process?.isAsStarted({
    args: startArguments(host.container),
    generation: generations.ofHostProcess,
    image: seed.container.image,
  });
  return { fresh, replaced: [...replaced, isAsStarted ? [] : [host.name]] };
}
