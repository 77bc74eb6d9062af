import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { resourcesOfCluster } from "../../lib/cluster/state/resources.ts";
import { maxDepth, nestingError } from "../../lib/system/json.ts";
import { clusterLabel, namePart } from "../../lib/naming/names.ts";
import { containerType, unknownString } from "../../lib/naming/resourceTypes.ts";
import { deployedEngine } from "../../lib/cluster/state/recorded.ts";
import { recordFact } from "../../lib/review/facts.ts";
import { configurationOf, secretArguments, inputAt } from "../../lib/settings/arguments.ts";
import type { App } from "../../lib/settings/apps/app.ts";
import { readConfigured, selectEngines } from "../../lib/settings/settings.ts";
import type { Workload } from "../../lib/settings/program/workload.ts";
import { claim, type Cluster } from "../runtime/cluster.ts";
import { readResources } from "../runtime/identity.ts";
import { valueOf } from "../runtime/outputValues.ts";
import {
  isProtected,
  partlyKnownValue,
  providerSettings,
  resourcesOf,
} from "../runtime/pulumiInternals.ts";
import { programEngine } from "./programEngine.ts";
import { refuseMoved, refuseOptions } from "./programOptions.ts";

interface ProgramArgs {
  readonly gossipKey?: pulumi.Input<string>;
  readonly [key: string]: unknown;
}

export async function programCluster(
  resource: pulumi.ComponentResource,
  name: string,
  options: pulumi.ComponentResourceOptions,
  args: ProgramArgs,
): Promise<Cluster> {
  const part = namePart(name);
  const label = clusterLabel(pulumi.getStack(), name);
  const resources = await readResources();
  // Two clusters with the same name would remove each other's members.
  if (claim(`the name ${part}`, name) !== undefined) {
    throw new pulumi.RunError(
      `another cluster of this program is called ${part} on the engine as well; rename one of them.`,
    );
  }
  await valueOf(resource.urn);
  refuseOptions(options);
  await refuseMoved(resource, name, resources);
  const { values: known, sources } = await resolveArgs(args);
  const inherited = resource.getProvider(containerType) as docker.Provider | undefined;
  // The cluster's dependencies include the provider, because the same program may create the Docker engine's machine.
  const explicitDependencies = (await valueOf(options.dependsOn)) as
    pulumi.Resource | pulumi.Resource[] | undefined;
  const others = [explicitDependencies ?? [], inherited ?? []].flat();
  await Promise.all(others.map(({ urn }) => valueOf(urn)));
  const needed = [...others, ...sources];
  // Pulumi applies `dependsOn` only to the component, not to its children.
  const addDependencies: pulumi.ResourceTransform = ({ custom, props, opts }) =>
    custom ? { props, opts: pulumi.mergeOptions(opts, { dependsOn: [...needed] }) } : undefined;
  const fileErrors: string[] = [];
  const { gossipKey } = known;
  const clusterArgs = {
    ...known,
    gossipKey: gossipKey === unknownString ? undefined : gossipKey,
    ...(known["secrets"] !== undefined && { secrets: namedSecrets(known) }),
  };
  const configured = configurationOf(clusterArgs, (error) => fileErrors.push(error));
  // These arguments take precedence over Pulumi's options, which a cluster may have inherited.
  const isNamed =
    Boolean(configured["dockerHost"]) || readConfigured(configured).engines.length > 0;
  const deployed = deployedEngine(resourcesOfCluster(resources, label));
  const values = { ...(isNamed ? {} : await programEngine(inherited, deployed)), ...configured };
  const provider = isNamed ? undefined : inherited;
  const engines = selectEngines(values);
  recordFact(resource, { kind: "engine", cluster: label, address: engines[0].address });
  return {
    project: namePart(pulumi.getProject()),
    stack: label,
    resourcePrefix: `${name}-`,
    mayHaveProcess: false,
    options: {
      parent: resource,
      // Protected resources can be neither replaced nor deleted; see `components/cluster/protection.ts`.
      protect: false,
      ...(needed.length > 0 && { transforms: [addDependencies] }),
    },
    provider,
    ...(provider && (await clientSettings(provider))),
    isProtected: isProtected(resource),
    ownResources: (all) => resourcesOfCluster(all, label),
    gossipKey: args.gossipKey === undefined ? undefined : pulumi.output(args.gossipKey),
    configuration: { values, isSecret: (key) => secretArguments.includes(key), fileErrors },
    engines,
  };
}

/** Reads the provider's logins, which are passed to the docker client. The client uses only the user's SSH settings. */
async function clientSettings(
  provider: docker.Provider,
): Promise<Pick<Cluster, "logins" | "adviceOnEngine">> {
  const { logins, sshOptions } = await providerSettings(provider);
  return {
    logins,
    adviceOnEngine:
      sshOptions.length > 0
        ? `The provider's sshOpts are ${JSON.stringify(sshOptions)}; the docker client, which builds the images, does not get them, so put the ` +
          "same into ~/.ssh/config."
        : undefined,
  };
}

interface SecretArgs {
  readonly secrets?: Readonly<Record<string, unknown>>;
  readonly groups?: Readonly<
    Record<string, { readonly app?: Partial<App>; readonly workload?: Partial<Workload> }>
  >;
  readonly balancer?: { readonly tls?: { readonly certificate?: string } };
}

/**
 * SDKs of other languages pass all secrets as one output, whose keys a preview does not know. In that case, returns the
 * secrets that the apps, the workloads and the balancer refer to.
 */
function namedSecrets({ secrets = {}, groups = {}, balancer }: SecretArgs) {
  if (!Object.hasOwn(secrets, unknownString)) return secrets;
  const names = Object.values(groups).flatMap(({ app, workload }) => [
    ...((app ?? workload)?.secrets ?? []),
    ...((app ?? workload)?.build?.secrets ?? []),
    ...Object.values((app ?? workload)?.secretEnvironment ?? {}),
  ]);
  const all = [...names, balancer?.tls?.certificate ?? []].flat();
  return Object.fromEntries(all.map((name) => [name, unknownString]));
}

/**
 * Resolves the outputs among the arguments, and also returns the resources that they came from. Values that a preview
 * does not know yet become {@link unknownString}, which Pulumi shows as unknown wherever it is used.
 *
 * @throws pulumi.RunError for an output that must be a plain value, and for a secret that would be stored in plain
 *   text.
 */
export async function resolveArgs(args: Readonly<Record<string, unknown>>) {
  const sources = new Set<pulumi.Resource>();
  const values = (await resolveValue(args, [])) as Readonly<Record<string, unknown>>;
  return { values, sources: [...sources] };

  async function resolveValue(value: unknown, path: readonly string[]): Promise<unknown> {
    if (pulumi.isUnknown(value)) return unknownValues[inputAt(path) ?? "string"];
    if (pulumi.Output.isInstance(value) || value instanceof Promise) {
      const output: pulumi.Output<unknown> = pulumi.output(value);
      await validateOutput(output, path);
      for (const resource of await resourcesOf(output)) sources.add(resource);
      return await resolveValue(await partlyKnownValue(output), path);
    }
    if (pulumi.Resource.isInstance(value)) {
      throw new pulumi.RunError(
        `${path.join(".")} must be an output of a resource, but is the resource itself.`,
      );
    }
    if (typeof value !== "object" || value === null) return value;
    if (path.length > maxDepth) throw new pulumi.RunError(`${nestingError(path[0]!)}.`);
    const parts = Object.entries(value).map(
      async ([key, part]) => [key, await resolveValue(part, [...path, key])] as const,
    );
    const all = await Promise.all(parts);
    return Array.isArray(value) ? all.map(([, part]) => part) : Object.fromEntries(all);
  }
}

const unknownValues = {
  string: unknownString,
  array: [unknownString],
  object: { [unknownString]: unknownString },
};

async function validateOutput(
  output: pulumi.Output<unknown>,
  path: readonly string[],
): Promise<void> {
  const name = path.join(".");
  if (inputAt(path) === undefined) {
    throw new pulumi.RunError(
      `${name} must be a plain value, since it decides which resources exist, but is an output of a resource; outputs may ` +
        "be gossipKey, peers, registryPassword, secrets, tags, and the image, command and environment of an app or a workload.",
    );
  }
  if (!secretArguments.includes(path[0]!) && (await pulumi.isSecret(output))) {
    throw new pulumi.RunError(
      `${name} is a secret, but it would be in plain text on the engine; put it into secrets and name it in secretEnvironment, ` +
        "or pass it through pulumi.unsecret.",
    );
  }
}

/** The minimum Node.js version for the component, which is compiled. The commands need a newer one. */
const minNodeVersion = "22.12";

/** @throws pulumi.RunError if a program runs with an older Node.js, which npm only warns about. */
export function refuseOldNode(version = process.versions.node): void {
  if (version.localeCompare(minNodeVersion, "en", { numeric: true }) >= 0) return;
  throw new pulumi.RunError(
    `serf-cluster needs Node.js ${minNodeVersion} or newer, but the program runs with ${version}. Install a newer one, ` +
      "or put it first on the PATH.",
  );
}
