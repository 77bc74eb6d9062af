/**
 * Everything that the program takes from Pulumi beyond its documented interface. `SerfCluster` runs with the SDK of its
 * user, so each function fails with a clear error if its part has changed: a guess could give a wrong plan.
 * test/live/quick/pulumiInternals.test.ts is the contract.
 */
import * as pulumi from "@pulumi/pulumi";
import { resolve } from "node:path";
import { findAncestor } from "../../lib/host/ancestors.ts";
import { isMap } from "../../lib/host/json.ts";
import { isStartedByPulumi } from "../../lib/host/packageFolder.ts";
import { retry } from "../../lib/host/poll.ts";
import {
  parsePulumiArguments,
  planVariable,
  type PulumiCommand,
} from "../../lib/host/pulumiCommand.ts";
import type { RecordedResource } from "../../lib/naming/resourceTypes.ts";

function unsupported(part: string): pulumi.RunError {
  return new pulumi.RunError(
    `This version of Pulumi has changed ${part}, which serf-cluster needs. Update serf-cluster, or go back to the previous ` +
      "version of Pulumi and of @pulumi/pulumi.",
  );
}

/** Reads a property that is missing in the SDK's types. */
function internal<T>(owner: object, key: string, isExpected: (value: unknown) => value is T): T {
  const value: unknown = Reflect.get(owner, key);
  // An output answers for any property that it lacks, with another output.
  if (key in owner && isExpected(value)) return value;
  throw unsupported(`the property ${key} of its SDK`);
}

const isFlag = (value: unknown) => value === undefined || typeof value === "boolean";
const isPromise = (value: unknown) => value instanceof Promise;
const isMethod = (value: unknown): value is (...args: unknown[]) => unknown =>
  typeof value === "function";

/** Unlike the option `protect`, this includes the value that the resource inherits from its parents. */
export function isProtected(resource: pulumi.Resource): boolean {
  return internal(resource, "__protect", isFlag) ?? false;
}

/** The URNs of a resource's aliases as inputs, including those that it inherits. */
export function aliasesOf(resource: pulumi.Resource): readonly unknown[] {
  return internal(resource, "__aliases", Array.isArray);
}

/** Whether an `apply` of the output runs. */
export async function isKnown(output: pulumi.Output<unknown>): Promise<boolean> {
  return Boolean(await internal(output, "isKnown", isPromise));
}

/** The resources on which an output depends. */
export async function resourcesOf(output: pulumi.Output<unknown>): Promise<Set<pulumi.Resource>> {
  const resources = await internal(output, "allResources", isMethod).call(output);
  if (resources instanceof Set) return resources as Set<pulumi.Resource>;
  throw unsupported("the result of allResources in its SDK");
}

/** The value of an output, in which `pulumi.isUnknown` finds the parts that a preview does not know. */
export async function partlyKnownValue(output: pulumi.Output<unknown>): Promise<unknown> {
  return await internal(output, "promise", isMethod).call(output, true);
}

/**
 * An entry for `dependsOn` that stands for the resources from which an input comes.
 *
 * Do not return resources from an `apply` instead. The SDK searches the value of every output for unknowns, and each
 * resource refers to all others, so 100 such outputs take half a minute.
 */
export function sourcesOf(input: pulumi.Input<string>): pulumi.Input<pulumi.Resource> {
  // The SDK flattens nested lists, and adds an output's own dependencies. Only its types do not allow it.
  return pulumi.output(input).apply(() => []) as unknown as pulumi.Output<pulumi.Resource>;
}

/** Whether the program runs on `pulumi.runtime.setMocks`. */
export function hasMocks(): boolean {
  return "mocks" in (pulumi.runtime.getMonitor() ?? {});
}

/** The configuration keys whose values are secrets, with their namespaces. The language host passes them. */
export function secretConfigKeys(): readonly string[] {
  return JSON.parse(process.env["PULUMI_CONFIG_SECRET_KEYS"] ?? "[]") as string[];
}

/**
 * Reads the resources in a stack's state, with their outputs. Retries, because Pulumi rewrites the state while it
 * creates the program's other resources, and a file backend is briefly incomplete.
 *
 * Source: https://github.com/pulumi/pulumi/blob/v3.259.0/pkg/resource/deploy/builtins.go
 */
export async function readStackResources(stackName: string): Promise<RecordedResource[]> {
  const token = "pulumi:pulumi:readStackResourceOutputs";
  const result: unknown = await retry(() => pulumi.runtime.invoke(token, { stackName }), {
    attempts: 50,
    interval: 100,
    isTransient: (error) => /checkpoint/.test((error as Error).message),
  });
  const resources = isMap(result) ? result["outputs"] : undefined;
  const isResource = (value: unknown) =>
    isMap(value) && typeof value["type"] === "string" && isMap(value["outputs"]);
  if (!isMap(resources) || !Object.values(resources).every(isResource)) {
    throw unsupported(`the result of ${token}`);
  }
  return Object.entries(resources).map(([urn, resource]) => ({
    urn,
    ...(resource as Omit<RecordedResource, "urn">),
  }));
}

/** The language host is between Pulumi and the program, and so may be the shim of a version manager. */
const maxAncestors = 4;

let command: PulumiCommand | undefined;

/**
 * The command line of the Pulumi process that runs this program. Pulumi tells a program only whether it is a preview,
 * although it also runs the program for `refresh --run-program` and `destroy --run-program`, and can enforce a saved
 * plan. If the command line cannot be read, as on Windows or in an inline program, the program assumes a plain `up`,
 * which has the most checks.
 */
export function pulumiCommand(): PulumiCommand {
  if (command !== undefined) return command;
  const { args = [], folder = "." } =
    (isStartedByPulumi() && findAncestor("pulumi", maxAncestors)) || {};
  const { operation, planFile = process.env[planVariable] } = parsePulumiArguments(args);
  return (command = { operation, planFile: planFile ? resolve(folder, planFile) : undefined });
}
