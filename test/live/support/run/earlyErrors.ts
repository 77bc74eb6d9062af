/**
 * A reporter for vitest. It prints each error when it occurs. vitest's own reporters print errors at the end, which can
 * be hours later, and a run that is killed at its time limit never gets there.
 */
import type { Reporter, TestCase, TestModule, TestSuite, Vitest } from "vitest/node";

export default class EarlyErrors implements Reporter {
  #vitest!: Vitest;

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  onTestCaseResult(test: TestCase): void {
    this.#print(`${test.module.relativeModuleId} > ${test.fullName}`, test.result().errors ?? []);
  }

  onTestSuiteResult(suite: TestSuite): void {
    this.#print(`${suite.module.relativeModuleId} > ${suite.fullName}`, suite.errors());
  }

  onTestModuleEnd(module: TestModule): void {
    this.#print(module.relativeModuleId, module.errors());
  }

  #print(place: string, errors: readonly unknown[]): void {
    const { logger } = this.#vitest;
    for (const error of errors) {
      logger.error(`Failed: ${place}`);
      logger.printError(error);
    }
  }
}
