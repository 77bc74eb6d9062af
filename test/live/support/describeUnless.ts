import { describe, type TestContext } from "vitest";

/** @throws Error in CI, where nobody would notice that tests are skipped. */
function refuseSkipInCi(skipReason: string): void {
  if (process.env["CI"]) throw new Error(`These tests cannot run, and CI is set. ${skipReason}`);
}

/**
 * As `describe`, but skips the tests where they cannot run, and says so. In CI they fail instead.
 *
 * @param skipReason why they cannot run here, as a sentence; undefined when they can.
 */
export function describeUnless(
  skipReason: string | undefined,
  name: string,
  tests: () => void,
): void {
  if (skipReason === undefined) {
    describe(name, tests);
    return;
  }
  refuseSkipInCi(skipReason);
  // The console of tests that have not failed is silent.
  process.stderr.write(`Skipped: ${name}. ${skipReason}\n`);
  describe.skip(`${name} (${skipReason})`, tests);
}

/** Like {@link describeUnless}, for the running test. */
export function skipFor({ skip }: Pick<TestContext, "skip">, skipReason: string | undefined): void {
  if (skipReason === undefined) return;
  refuseSkipInCi(skipReason);
  skip(skipReason);
}
