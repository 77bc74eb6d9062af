/** Turns the transitions of one mode into tests. docs/contributing/tests.md describes them. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { walkSteps } from "../support/walks.ts";
import { type Mode, modes, samplePlace } from "./baseStack.ts";
import { drawTransitions } from "./draw.ts";
import { Deployment, type Setup } from "./modes/deployment.ts";
import { sweepTransitions } from "./sweep.ts";
import { nameOf, type Transition, transitionNamed } from "./transition.ts";
import { Walk } from "./walk.ts";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withLock } from "../../../lib/system/lock.mjs";

/** The transitions in `SERF_TRANSITIONS`, or else those of `SERF_RANDOM_SEED`. */
export function chosenTransitions(mode: Mode): Transition[] {
  const { SERF_TRANSITIONS: names, SERF_RANDOM_SEED: seed = "1" } = process.env;
  if (names === "every-setting") return sweepTransitions(samplePlace(mode));
  if (names !== undefined) return names.trim().split(/\s+/).map(transitionNamed);
  // Each mode draws other examples.
  return drawTransitions(
    Number(seed) * modes.length + modes.indexOf(mode),
    walkSteps(25),
    samplePlace(mode),
  );
}

/** @param setUp runs after the hooks that were registered before this call. */
export function testTransitions(
  mode: Mode,
  transitions: readonly Transition[],
  setUp: () => Promise<Setup>,
): void {
  let deployment: Deployment | undefined;
  let walk: Walk;

  // The files of one mode have the same names and ports.
  const ended: PromiseWithResolvers<void> = Promise.withResolvers();
  const awaitTurn = () =>
    new Promise((resolve, reject) => {
      const hold = () => {
        resolve(undefined);
        return ended.promise;
      };
      withLock(join(tmpdir(), `serf-transitions-${mode}.lock`), hold).catch(reject);
    });

  beforeAll(async () => {
    await awaitTurn();
    deployment = new Deployment(await setUp());
    await deployment.open();
    walk = new Walk(deployment);
  }, 60 * 60_000);
  afterAll(async () => {
    try {
      await deployment?.removeObjects();
    } finally {
      ended.resolve();
    }
  });

  test.for(transitions.map((transition) => [nameOf(transition), transition] as const))(
    "%s",
    // It may include two new stacks.
    { timeout: 30 * 60_000 },
    async ([name, transition]) => {
      const findings = await walk.take(transition).catch((error: unknown) => [String(error)]);
      const names = walk.history.at(-1) === name ? walk.history : [...walk.history, name];
      const command = `SERF_TRANSITIONS='${names.join(" ")}' npm run test:soak -- transitions/${mode}`;
      expect(
        findings,
        `To repeat this:\n${command}\nThe commands' output is in ${deployment!.logFile}.\n`,
      ).toEqual([]);
    },
  );
}
