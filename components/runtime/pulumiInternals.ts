/**
 * What the program reads or patches beyond Pulumi's documented interface. `SerfCluster` runs with the SDK of its user, so each
 * function fails with a clear error if its part has changed: a guess could give a wrong plan. test/live/quick/pulumiInternals.test.ts
 * is the contract. Not here are the gate by `waitTimeout` in components/cluster/member.ts, the URNs that
 * components/planning/checks/exclusions.ts predicts, lib/pulumi/sdkPatches.mjs, the plans that cli/start/planSecrets.ts edits,
 * the steps that lib/review/observedSteps.ts infers, and the unknown values of `foldsInput` in components/runtime/runScript.ts.
 */
import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { once } from "node:events";
import { writeSync } from "node:fs";
import { resolve } from "node:path";
import type { RegistryLogin } from "../../lib/docker/images/logins.ts";
import { findAncestor } from "../../lib/system/ancestors.ts";
import { isMap, parseJson } from "../../lib/system/json.ts";
import { isPulumiProgram, isStartedByPulumi } from "../../lib/pulumi/packageFolder.ts";
import { retry } from "../../lib/system/poll.ts";
import {
  parsePulumiArguments,
  type PulumiCommand,
  variableOf,
} from "../../lib/pulumi/pulumiCommand.ts";
import type { RecordedResource } from "../../lib/naming/resourceTypes.ts";

function unsupported(part: string): pulumi.RunError {
  return new pulumi.RunError(
    `This version of Pulumi has changed ${part}, which serf-cluster needs. Update serf-cluster, or go back to the previous ` +
      "versions of Pulumi, @pulumi/pulumi and @pulumi/docker.",
  );
}

/** Reads a property that is missing in the SDK's types. */
function internal<T>(owner: object, key: string, isExpected: (value: unknown) => value is T): T {
  // An output answers for any property that it lacks, with another output.
  if (key in owner) {
    const value: unknown = Reflect.get(owner, key);
    if (isExpected(value)) return value;
  }
  throw unsupported(`the property ${key} of its SDK`);
}

const isFlag = (value: unknown) =>
  value === undefined || value === null || typeof value === "boolean";
const isString = (value: unknown) => typeof value === "string";
const isOutput = (value: unknown) => pulumi.Output.isInstance<unknown>(value);
const isResource = (value: unknown) => pulumi.Resource.isInstance(value);
const isPromise = (value: unknown) => value instanceof Promise;
const isMethod = (value: unknown): value is (...args: unknown[]) => unknown =>
  typeof value === "function";

/** Unlike the option `protect`, this includes what a cluster inherits from a parent, which must stop its destroy too. */
export function isProtected(resource: pulumi.Resource): boolean {
  return internal(resource, "__protect", isFlag) ?? false;
}

/**
 * The options of a cluster, to which `retainOnDelete` is added when the cluster inherits it from a parent. Only
 * Pulumi's engine knows the inherited value, and passes it to transforms.
 */
export function withInheritedOptions(
  type: string,
  options: pulumi.ComponentResourceOptions = {},
): pulumi.ComponentResourceOptions {
  // A transform is called for each resource in the cluster as well.
  if (options.parent === undefined) return options;
  const merged = { ...options };
  const inherit: pulumi.ResourceTransform = (resource) => {
    if (resource.type === type && resource.opts.retainOnDelete) merged.retainOnDelete = true;
    return undefined;
  };
  merged.transforms = [...(options.transforms ?? []), inherit];
  return merged;
}

/** The URNs of a resource's own aliases, without which a moved cluster would be created beside its running members. */
export async function aliasesOf(resource: pulumi.Resource): Promise<string[]> {
  const aliases: unknown[] = internal(resource, "__aliases", Array.isArray);
  const urns = await Promise.all(aliases.map((alias) => partlyKnownValue(pulumi.output(alias))));
  const knownUrns = urns.filter((urn) => !pulumi.isUnknown(urn));
  if (knownUrns.every(isString)) return knownUrns;
  throw unsupported("the items of __aliases in its SDK");
}

/** Whether an `apply` of the output runs. Otherwise the rollout would wait forever for a resource that Pulumi skips. */
export async function isKnown(output: pulumi.Output<unknown>): Promise<boolean> {
  const result: unknown = await internal(output, "isKnown", isPromise);
  if (typeof result === "boolean") return result;
  throw unsupported("the result of isKnown in its SDK");
}

/** The resources on which an argument of a cluster depends, which a destroy must delete after the cluster. */
export async function resourcesOf(output: pulumi.Output<unknown>): Promise<pulumi.Resource[]> {
  const result = await internal(output, "allResources", isMethod).call(output);
  const resources = result instanceof Set ? [...(result as Set<unknown>)] : undefined;
  if (resources?.every(isResource)) return resources;
  throw unsupported("the result of allResources in its SDK");
}

/** The value of an output, with `pulumi.isUnknown` parts. So a preview can check and plan a cluster with such arguments. */
export async function partlyKnownValue(output: pulumi.Output<unknown>): Promise<unknown> {
  // The unknown result of an `apply` is undefined, until `pulumi.output` marks it.
  const marked: pulumi.Output<unknown> = pulumi.output(output);
  const value = await internal(marked, "promise", isMethod).call(marked, true);
  // Without a mark, an unknown value would pass for one that is not set.
  if ((await isKnown(marked)) || pulumi.containsUnknowns(value)) return value;
  throw unsupported("the form of unknown values in its SDK");
}

/** The logins and SSH options of a user's Docker provider, for the pulls that it does not make. An unknown list is empty. */
export async function providerSettings(
  provider: docker.Provider,
): Promise<{ logins: RegistryLogin[]; sshOptions: string[] }> {
  const isEntry = (value: unknown): value is Partial<RegistryLogin> =>
    isMap(value) && isString(value["address"]);
  const entries = await providerList(provider, "registryAuth", isEntry);
  return {
    // The other entries name a file of the docker client, or turn authentication off.
    logins: entries.filter((entry): entry is RegistryLogin =>
      Boolean(entry.username && entry.password),
    ),
    sshOptions: await providerList(provider, "sshOpts", isString),
  };
}

/** The SDK sends a provider's lists as JSON, and leaves their outputs out of its types. */
async function providerList<Item>(
  provider: docker.Provider,
  key: string,
  isItem: (value: unknown) => value is Item,
): Promise<Item[]> {
  const value = await partlyKnownValue(internal(provider, key, isOutput));
  if (value === undefined || pulumi.containsUnknowns(value)) return [];
  const list = isString(value) ? parseJson(value) : value;
  if (list === null) return [];
  if (Array.isArray(list) && list.every(isItem)) return list;
  throw unsupported(`the form of the Docker provider's ${key}`);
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

/**
 * An entry for `dependsOn` that stands for resources which are known later. If the whole option were a promise, the SDK
 * would turn it into an output, and search it as described for {@link sourcesOf}.
 */
export function promised(resources: Promise<readonly pulumi.Resource[]>): Promise<pulumi.Resource> {
  return resources as Promise<unknown> as Promise<pulumi.Resource>;
}

/** Whether the program runs on `pulumi.runtime.setMocks`: there is no engine and no state, and no command prints anything. */
export function isUnitTest(): boolean {
  const monitor = internal(pulumi.runtime, "getMonitor", isMethod)();
  if (monitor === undefined) return false;
  if (isMap(monitor) && "mocks" in monitor) return true;
  // A real monitor is a gRPC client. Mocks that passed for one would let a unit test change a Docker engine.
  if (isMap(monitor) && "getChannel" in monitor) return false;
  throw unsupported("the resource monitor of its SDK");
}

/** A resource whose inputs have all resolved. */
export interface Registration {
  readonly type: string;
  readonly name: string;
  /** Whether a provider works on it, as on a custom resource or on a component of another language. */
  readonly hasProvider: boolean;
}

/** gRPC's CANCELLED and UNAVAILABLE, on which the SDK disconnects. Pulumi answers so once a resource has failed. */
const shutdownCodes: readonly unknown[] = [1, 14];

/**
 * Lets a function choose when each resource goes to Pulumi, so that a user's cannot fail while a member is half replaced.
 * `register` resolves when Pulumi is done with it, whatever the result, and says whether Pulumi takes further resources.
 * A transform learns only of the beginning, and a resource hook would break a plain destroy.
 */
export function interceptRegistrations(
  intercept: (resource: Registration, register: () => Promise<boolean>) => Promise<void>,
): void {
  const monitor = internal(pulumi.runtime, "getMonitor", isMethod)();
  if (!isMap(monitor)) throw unsupported("the resource monitor of its SDK");
  const send = internal(monitor, "registerResource", isMethod);
  const intercepted = (request: object, respond: (...answer: unknown[]) => void) => {
    const read = (getter: string) => internal(request, getter, isMethod).call(request);
    const resource: Registration = {
      type: String(read("getType")),
      name: String(read("getName")),
      hasProvider: read("getCustom") === true || read("getRemote") === true,
    };
    const register = () =>
      new Promise<boolean>((done) =>
        send.call(monitor, request, (error: { code?: number } | null, answer: unknown) => {
          respond(error, answer);
          done(!shutdownCodes.includes(error?.code));
        }),
      );
    void intercept(resource, register);
  };
  Reflect.set(monitor, "registerResource", intercepted);
}

const secretKeysVariable = "PULUMI_CONFIG_SECRET_KEYS";

/** The configuration keys whose values are secrets, with their namespaces. A review must not show those. */
export function secretConfigKeys(): readonly string[] {
  const isFromLanguageHost = isStartedByPulumi();
  // The language host sets the variable even if there are no secrets.
  const keys = parseJson(process.env[secretKeysVariable] ?? (isFromLanguageHost ? "" : "[]"));
  const config = pulumi.runtime.allConfig();
  const isKey = (key: unknown): key is string =>
    isString(key) && (!isFromLanguageHost || Object.hasOwn(config, key));
  if (Array.isArray(keys) && keys.every(isKey)) return keys;
  throw unsupported(`the variable ${secretKeysVariable}`);
}

/**
 * Reads the resources in a stack's state, so that members keep their addresses and drift is repaired. Retries, because
 * Pulumi rewrites the state while it creates the program's other resources, and a file backend is briefly incomplete.
 *
 * Source: https://github.com/pulumi/pulumi/blob/v3.259.0/pkg/resource/deploy/builtins.go
 */
export async function readStackResources(stackName: string): Promise<RecordedResource[]> {
  const token = "pulumi:pulumi:readStackResourceOutputs";
  const result: unknown = await retry(() => pulumi.runtime.invoke(token, { stackName }), {
    attempts: 50,
    interval: 100,
    isTransient: (error) => /checkpoint/.test((error as Error).message),
  }).catch((error: unknown) => {
    const isMissing = (error as Error).message.includes("unrecognized function name");
    throw isMissing ? unsupported(`the function ${token}`) : error;
  });
  const resources = isMap(result) ? result["outputs"] : undefined;
  const isRecorded = ([urn, value]: [string, unknown]) =>
    urn.startsWith("urn:") &&
    isMap(value) &&
    typeof value["type"] === "string" &&
    isMap(value["outputs"]);
  if (!isMap(resources) || !Object.entries(resources).every(isRecorded)) {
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
 * plan. If the command line cannot be read, as in an inline program, the program assumes a plain `up`,
 * which has the most checks.
 */
export function pulumiCommand(): PulumiCommand {
  // The process of an inline program may have several runs, each with other variables.
  if (command !== undefined && isStartedByPulumi()) return command;
  const ancestor = isStartedByPulumi() && findAncestor("pulumi", maxAncestors);
  if (ancestor === undefined) {
    void pulumi.log.warn(
      "Pulumi's command line cannot be read, so this run counts as a plain `up` or preview. For `--replace`, `--plan`, " +
        `\`--target\` and \`--exclude\` to be checked, set variables such as ${variableOf("--replace")} instead, and do not use \`--run-program\`.`,
    );
  }
  const { args = [], folder = "." } = ancestor || {};
  const { planFile, configFile, ...others } = parsePulumiArguments(args, process.env);
  const pathOf = (file?: string) => (file ? resolve(folder, file) : undefined);
  return (command = { ...others, planFile: pathOf(planFile), configFile: pathOf(configFile) });
}

/**
 * Runs steps of which the last follow all resources of the program, right before Pulumi deletes those that are gone: members
 * must not leave before all else has succeeded. The SDK waits for what a `beforeExit` listener starts, and reports a
 * rejection as the program's failure. An inline program or a plugin does not learn of that moment, and goes on at once.
 *
 * @returns a promise that settles when the steps wait for that moment, which comes only after the program has returned.
 */
export function runToTheEnd(
  steps: (awaitOtherResources: () => Promise<void>) => Promise<void>,
): Promise<void> {
  if (!isPulumiProgram()) return steps(() => Promise.resolve());
  const waiting: PromiseWithResolvers<void> = Promise.withResolvers();
  const ended = steps(async () => {
    waiting.resolve();
    await once(process, "beforeExit");
    // Without a handler, so that the SDK sees a rejection.
    void ended.then();
  });
  return Promise.race([waiting.promise, ended]);
}

/** For the last steps of {@link runToTheEnd}. A failed resource is no error of the program: Pulumi just stops answering. */
export async function haveResourcesSucceeded(stackName: string): Promise<boolean> {
  if (!isPulumiProgram()) return true;
  if (process.exitCode || pulumi.log.hasErrors() || !pulumi.runtime.hasMonitor()) return false;
  const [{ status }] = await Promise.allSettled([readStackResources(stackName)]);
  return status === "fulfilled";
}

/**
 * On Ctrl-C, and when a resource fails, Pulumi answers no more and sends the program SIGINT. It still shows the program's
 * standard error among its diagnostics. The program may be a user's, whose end must stay as it is.
 *
 * @param describe returns the warning to show then, if there is one.
 * @returns a function that cancels this.
 */
export function warnIfEndedEarly(describe: () => string | undefined): () => void {
  const cancel = () => void process.off("SIGINT", onSignal).off("exit", warn);
  const warn = () => {
    const warning = describe();
    if (warning !== undefined) writeSync(process.stderr.fd, `warning: ${warning}\n`);
    // Not before: a second signal may be on its way.
    cancel();
  };
  const onSignal = () => {
    warn();
    // A listener turns off the signal's default, which is to end the process.
    if (process.listenerCount("SIGINT") === 0) process.kill(process.pid, "SIGINT");
  };
  process.prependListener("SIGINT", onSignal).on("exit", warn);
  return cancel;
}
