import * as pulumi from "@pulumi/pulumi";
import { hasMocks, pulumiCommand } from "./pulumiInternals.ts";

/**
 * Whether this is a unit test of a program with Pulumi's mocks, as in
 * https://www.pulumi.com/docs/iac/guides/testing/unit: there is no engine and no state, and no command prints anything.
 */
export function isUnitTest(): boolean {
  return hasMocks();
}

/** Whether the program must have no side effects, which is true for everything but an `up`. */
export function isReadOnlyRun(): boolean {
  return pulumi.runtime.isDryRun() || isUnitTest() || isRefreshOrDestroy();
}

/** Whether the program runs for a refresh or a destroy, which apply nothing that it declares. */
export function isRefreshOrDestroy(): boolean {
  return pulumiCommand().operation !== undefined;
}
