/** The order in which an `up` changes the members, as far as a preview can tell. */
import { inLeavingOrder } from "../cluster/membership/rollout.ts";
import type { MemberChange } from "./members.ts";

/**
 * The steps in which an `up` changes the members, each with those that change at the same time. Members that turn out to be
 * down when the change is made are replaced first; a preview cannot tell.
 *
 * @param maxUnavailable how many may be down at once; undefined: all change at once.
 * @param stages as the program has planned them.
 */
export function rolloutSteps(
  changes: readonly MemberChange[],
  maxUnavailable: number | undefined,
  stages: readonly (readonly string[])[] = [],
): MemberChange[][] {
  const withOutcome = (outcome: MemberChange["outcome"]) =>
    changes.filter((change) => change.outcome === outcome && !change.isNext);
  const joining = [...withOutcome("joins"), ...withOutcome("returns")];
  const nextWith = (outcome: MemberChange["outcome"]) =>
    changes.filter((change) => change.outcome === outcome && change.isNext);
  const next = inBatches(nextWith("restarts"), 1);
  const replaced = changes.filter(({ outcome }) => outcome === "restarts");
  const rollout =
    maxUnavailable === undefined
      ? [[...joining, ...withOutcome("restarts")], ...next, withOutcome("leaves")]
      : [
          joining,
          ...replacementSteps(inStages(replaced, stages), maxUnavailable),
          ...inBatches(inLeavingOrder(withOutcome("leaves")), maxUnavailable),
        ];
  const leavingNext = inBatches(inLeavingOrder(nextWith("leaves")), 1);
  return [...rollout, ...leavingNext].filter(({ length }) => length > 0);
}

/** Members that no stage names come last, such as a host agent that is a process. */
function inStages(
  members: readonly MemberChange[],
  stages: readonly (readonly string[])[],
): MemberChange[][] {
  const byName = Map.groupBy(members, ({ name }) => name);
  const named = new Set(stages.flat());
  const others = (role: MemberChange["role"]) =>
    members.filter((member) => member.role === role && !named.has(member.name));
  return [
    ...stages.map((names) => names.flatMap((name) => byName.get(name) ?? [])),
    [...others("joiner"), ...others("seed")],
    others("host"),
  ];
}

/** Each group with a workload is a stage of its own, after the other members. */
function replacementSteps(
  stages: readonly MemberChange[][],
  maxUnavailable: number,
): MemberChange[][] {
  const plain = stages.map((stage) => stage.filter(({ workloadOf }) => !workloadOf));
  const workloads = stages.flat().filter(({ workloadOf }) => workloadOf);
  const groups = Map.groupBy(workloads, ({ workloadOf }) => workloadOf).values();
  return [...plain, ...groups].flatMap((stage) => stepsOfStage(stage, maxUnavailable));
}

/** A member that waits for the one before it leaves its place in a step to a later member. */
function stepsOfStage(stage: readonly MemberChange[], maxUnavailable: number): MemberChange[][] {
  const waiting = new Set(stage);
  const isDue = (member: MemberChange, index: number) =>
    waiting.has(member) && !(member.isNext && waiting.has(stage[index - 1]!));
  const steps: MemberChange[][] = [];
  while (waiting.size > 0) {
    const step = stage.filter(isDue).slice(0, maxUnavailable);
    for (const member of step) waiting.delete(member);
    steps.push(step);
  }
  return steps;
}

function inBatches<T>(items: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, index) =>
    items.slice(index * size, (index + 1) * size),
  );
}
