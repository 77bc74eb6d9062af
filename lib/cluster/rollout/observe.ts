/** Reads the health of the members that a schedule watches. */
import { readWorkloads } from "../containers/workloadStates.ts";
import type { EventRollout } from "./events.ts";
import type { ReadinessCheck } from "../plan/extension.ts";
import { healthOf, type ObservedMembers } from "./health.ts";
import type { ScheduledMember } from "./member.ts";
import { type WatchedCluster, watch } from "./watch.ts";

/** How many joiners without a workload are asked, in addition to the seed, the host agent and the changed members. */
const witnessCount = 2;

/** How many other members are asked at most; asking a hundred takes longer than they need to join. */
const maxAsked = 8;

const namesOf = (members: readonly ScheduledMember[]): string[] => members.map(({ name }) => name);

/**
 * @param checks what members without a workload must pass after a change, by name.
 * @param events default: the stack declares none, and each workload is asked by itself.
 */
export function observerOf(
  cluster: WatchedCluster,
  checks: ReadonlyMap<string, ReadinessCheck | undefined> = new Map(),
  events?: Pick<EventRollout, "reasonsOf" | "findReady">,
): (members: readonly ScheduledMember[]) => Promise<ObservedMembers> {
  const readViews = watch(cluster);
  const findReady = events?.findReady.bind(events);
  const isSeed = ({ name }: ScheduledMember) => name === cluster.seed.name;
  return async (all) => {
    const members = all.filter(
      (member) => member.phase !== "changing" && (member.isWatched || isSeed(member)),
    );
    const workloads = members.filter(({ group }) => group.hasWorkload);
    const agents = members.filter(({ group }) => !group.hasWorkload);
    const starting = agents.filter(({ isChanged, hasComeUp }) => isChanged && !hasComeUp);
    const established = agents.filter((member) => !starting.includes(member));
    const isJoiner = (member: ScheduledMember) =>
      !isSeed(member) && member.name !== cluster.host?.name;
    const asked = [
      ...established.filter((member) => !isJoiner(member)),
      ...established.filter(isJoiner).slice(0, witnessCount),
      ...[
        ...new Set([...members.filter(({ hasPermit }) => hasPermit), ...starting, ...workloads]),
      ].slice(0, maxAsked),
    ];
    // Only permits depend on how the members see each other. The convergence check does the rest.
    const isRolling = all.some(
      ({ permits, phase, planned, hasPermit }) =>
        permits !== Infinity && (hasPermit || (phase === "waiting" && !planned.isNew)),
    );
    const view = await readViews(isRolling ? namesOf(asked) : []);
    // A group that is losing its workload still has it.
    const inspected = view.present.filter(
      ({ hasWorkload, isRunning }) => hasWorkload || !isRunning,
    );
    const runs = ({ name }: ScheduledMember) =>
      view.present.some((other) => other.name === name && other.isRunning && !other.isPaused);
    const behind = await events?.reasonsOf(agents.filter((one) => one.isWatched && runs(one)));
    const names = [
      ...namesOf([...workloads, ...starting]),
      ...inspected.map(({ name }) => name),
      ...(behind?.keys() ?? []),
    ];
    const containers = new Map(
      names.length > 0 ? await readWorkloads(cluster, names, findReady) : [],
    );
    for (const [name, state] of containers)
      containers.set(name, { ...state, reason: state.reason ?? behind?.get(name) });
    for (const { name } of starting) {
      const [state, check] = [containers.get(name), checks.get(name)];
      if (check && state && state.reason === undefined)
        containers.set(name, { ...state, reason: await check(state.engine, name) });
    }
    return healthOf(namesOf(established), namesOf([...starting, ...workloads]), view, containers);
  };
}
