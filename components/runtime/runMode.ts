import * as pulumi from "@pulumi/pulumi";
import { readSavedPlan } from "../../lib/docker/images/savedPlan.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import { isUnitTest, pulumiCommand } from "./pulumiInternals.ts";
import { commandStackVariable } from "../../lib/pulumi/organization.ts";

export { isUnitTest };

/** The name by which Pulumi finds this stack in its backend. A unit test has no organization. */
export function qualifiedStackName(): string {
  if (isUnitTest()) return pulumi.getStack();
  return [pulumi.getOrganization(), pulumi.getProject(), pulumi.getStack()].join("/");
}

/** The file from which Pulumi has read the stack's configuration. */
export function configFile(): string {
  return pulumiCommand().configFile ?? stackFileOf(pulumi.getStack());
}

/** That file, as the user knows it. The npm scripts may give Pulumi a copy. */
export function configFileName(): string {
  return commandStackVariable in process.env ? stackFileOf(pulumi.getStack()) : configFile();
}

/** Whether the program must have no side effects, which is true for everything but an `up`. */
export function isReadOnlyRun(): boolean {
  return pulumi.runtime.isDryRun() || isUnitTest() || isRefreshOrDestroy();
}

/** Whether the program runs for a refresh or a destroy, which apply nothing that it declares. */
export function isRefreshOrDestroy(): boolean {
  return pulumiCommand().operation !== undefined;
}

/** Whether the run may leave out some of what the program declares. */
export function isPartialRun(): boolean {
  return isRefreshOrDestroy() || pulumiCommand().isTargeted === true;
}

/** The content of the saved plan that this run applies; undefined without one. */
export function savedPlan(): unknown {
  const { planFile } = pulumiCommand();
  return planFile === undefined ? undefined : readSavedPlan(planFile);
}
