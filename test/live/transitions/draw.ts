/** How a seed chooses transitions. */
import { randomNumbers } from "../../support/random.ts";
import type { Place } from "./baseStack.ts";
import { disturbancesIn } from "./disturbances.ts";
import { everyday } from "./examples.ts";
import { exampleNames, isPossible, settingsOf, type Transition } from "./transition.ts";

type Change = Pick<Transition, "examples" | "direction" | "pace">;

/**
 * A new stack costs as much as a transition. So a change that is completed is followed by its reverse, and the changes that
 * begin with the same settings follow each other.
 */
export function drawTransitions(seed: number, count: number, place: Place): Transition[] {
  const dice = new Dice(seed, place);
  const rounds: Transition[][] = [];
  while (rounds.flat().length < count) {
    const change = dice.change();
    const forward = dice.disturb(change, 0.35);
    if (forward === undefined) continue;
    const isCompleted = forward.ending === "complete";
    const back = isCompleted ? dice.disturb({ ...change, direction: "back" }, 0.85) : undefined;
    rounds.push(back ? [forward, back] : [forward]);
  }
  const byStart = Map.groupBy(rounds, ([first]) => JSON.stringify(settingsOf(first!, place).from));
  return [...byStart.values()].flat(2).slice(0, count);
}

class Dice {
  readonly #random: () => number;
  readonly #place: Place;
  /** The examples that have not been drawn yet. */
  #unused: string[] = [];

  constructor(seed: number, place: Place) {
    this.#random = randomNumbers(seed);
    this.#place = place;
  }

  change(): Change {
    const first = this.#random() < 0.3 ? this.#pick(everyday) : this.#nextExample();
    // A new payload reaches every member, so it meets whatever else changes.
    const second = this.#random() < 0.5 ? "events" : this.#pick(everyday);
    const examples = this.#random() < 0.4 && second !== first ? [first, second] : [first];
    return { examples, direction: "forward", pace: this.#pick(["rolling", "default"]) };
  }

  /** @returns undefined if the mode does not accept the change, or not with the disturbances that were tried. */
  disturb(change: Change, shareCompleted: number): Transition | undefined {
    for (let attempt = 0; attempt < 3; attempt++) {
      const disturbance = this.#pick(this.#pick(disturbancesIn(this.#place.mode)));
      const ending = this.#random() < shareCompleted ? "complete" : "revert";
      const transition = { ...change, disturbance, ending } as const;
      if (isPossible(transition, this.#place)) return transition;
    }
    return undefined;
  }

  #nextExample(): string {
    if (this.#unused.length === 0) this.#unused = exampleNames(this.#place);
    const example = this.#pick(this.#unused);
    this.#unused = this.#unused.filter((other) => other !== example);
    return example;
  }

  #pick<const T>(choices: readonly T[]): T {
    return choices[Math.floor(this.#random() * choices.length)]!;
  }
}
