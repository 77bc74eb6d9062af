/** Packs all examples into a few transitions, since one for each would take hours. */
import { isDeepStrictEqual } from "node:util";
import type { Place } from "./baseStack.ts";
import { exampleNamed, exampleNames, isPossible, type Transition } from "./transition.ts";
import type { Example } from "./examples.ts";

/** With more, a finding would say too little about its cause. */
const maxExamples = 24;

const undisturbed = (examples: readonly string[]): Transition => ({
  examples,
  direction: "forward",
  pace: "default",
  disturbance: "none",
  ending: "complete",
});

/** Transitions without a disturbance, which have each example that the mode accepts once. */
export function sweepTransitions(place: Place): Transition[] {
  const batches: string[][] = [];
  const accepted = exampleNames(place).filter((name) => isPossible(undisturbed([name]), place));
  for (const name of accepted) {
    const batch = batches.find(
      (others) =>
        others.length < maxExamples &&
        others.every((other) => areIndependent(name, other, place)) &&
        isPossible(undisturbed([...others, name]), place),
    );
    if (batch === undefined) batches.push([name]);
    else batch.push(name);
  }
  return batches.map(undisturbed);
}

/** Whether neither example touches what the other changes or needs, apart from what both need. */
function areIndependent(first: string, second: string, place: Place): boolean {
  const [a, b] = [exampleNamed(first, place), exampleNamed(second, place)];
  const isWithin = (path: string, other: string) => `${path}.`.startsWith(`${other}.`);
  const others = pathsOf(b, a);
  return pathsOf(a, b).every((path) =>
    others.every((other) => !isWithin(path, other) && !isWithin(other, path)),
  );
}

function pathsOf({ change, needs }: Example, other: Example): string[] {
  // A group without members would hide the changes of its other settings.
  if (change["groups.web.count"] === 0) return ["groups.web"];
  const isShared = (path: string) =>
    path in other.needs && isDeepStrictEqual(needs[path], other.needs[path]);
  return [...Object.keys(change), ...Object.keys(needs).filter((path) => !isShared(path))];
}
