import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { namePart } from "../../lib/naming/names.ts";
import { containerType, unknownText } from "../../lib/naming/resourceTypes.ts";
import type { RegistryLogin } from "../../lib/docker/images/logins.ts";
import { offlineEngine } from "../../lib/cluster/preflight/offline.ts";
import { clusterLabel, ownResources } from "../../lib/cluster/state/ownResources.ts";
import { configurationOf, secretArguments, inputAt } from "../../lib/settings/arguments.ts";
import type { App } from "../../lib/settings/apps/app.ts";
import { configuredEngine, configuredEngines } from "../../lib/settings/settings.ts";
import { claim, type Cluster } from "../stack/cluster.ts";
import { readResources } from "../stack/identity.ts";
import { unknown, valueOf } from "../stack/outputValues.ts";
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
  const resources = await readResources();
  // Each would remove the members of the other.
  if (claim(`the name ${part}`, name) !== undefined) {
    throw new pulumi.RunError(
      `another cluster of this program is called ${part} on the engine as well; rename one of them.`,
    );
  }
  await valueOf(resource.urn);
  refuseOptions(options);
  await refuseMoved(resource, name, resources);
  const { values: known, sources } = await knownArgs(args);
  const inherited = resource.getProvider(containerType) as docker.Provider | undefined;
  // What must exist before the cluster, and be destroyed after it: also the provider, since the engine may be on a machine
  // that the same program creates.
  const named = (await valueOf(options.dependsOn)) as
    pulumi.Resource | pulumi.Resource[] | undefined;
  const others = [named ?? [], inherited ?? []].flat();
  await Promise.all(others.map(({ urn }) => valueOf(urn)));
  const needed = [...others, ...sources];
  // Pulumi itself lets only the component wait for what it depends on, not the resources within.
  const afterwards: pulumi.ResourceTransform = ({ custom, props, opts }) =>
    custom ? { props, opts: pulumi.mergeOptions(opts, { dependsOn: [...needed] }) } : undefined;
  const faults: string[] = [];
  const { gossipKey } = known;
  const own = {
    ...known,
    gossipKey: gossipKey === unknownText ? undefined : gossipKey,
    ...(known["secrets"] !== undefined && { secrets: namedSecrets(known) }),
  };
  const given = configurationOf(own, (fault) => faults.push(fault));
  // These arguments precede Pulumi's options, which a cluster may have inherited.
  const isNamed = Boolean(given["dockerHost"]) || configuredEngines(given).length > 0;
  const values = { ...(isNamed ? {} : await engineOf(inherited)), ...given };
  const provider = isNamed ? undefined : inherited;
  return {
    project: namePart(pulumi.getProject()),
    stack: clusterLabel(pulumi.getStack(), name),
    resourcePrefix: `${name}-`,
    mayHaveProcess: false,
    options: {
      parent: resource,
      // What is protected can neither be replaced nor taken out; see `protection.ts`.
      protect: false,
      ...(needed.length > 0 && { transforms: [afterwards] }),
    },
    provider,
    ...(provider && (await clientSettings(provider))),
    // What is inherited from its parents is there as well. Missing in the SDK's types.
    isProtected: (resource as unknown as { readonly __protect?: boolean }).__protect ?? false,
    ownResources: (all) => ownResources(all, name, part),
    gossipKey: args.gossipKey === undefined ? undefined : pulumi.output(args.gossipKey),
    configuration: { values, isSecret: (key) => secretArguments.includes(key), faults },
    engine: configuredEngine(values),
  };
}

/** The docker client gets the logins from us, but reads how to use SSH only from the user's settings. */
async function clientSettings(
  provider: docker.Provider,
): Promise<Pick<Cluster, "logins" | "adviceOnEngine">> {
  // Both are JSON, and missing in the SDK's types.
  const { registryAuth, sshOpts } = provider as unknown as Readonly<Record<string, unknown>>;
  const [auth, ssh] = await Promise.all([registryAuth, sshOpts].map(valueOf));
  const logins = (typeof auth === "string" ? JSON.parse(auth) : []) as Partial<RegistryLogin>[];
  const hasOptions = typeof ssh === "string" && ssh !== "[]";
  return {
    logins: logins.filter((one): one is RegistryLogin => Boolean(one.username && one.password)),
    adviceOnEngine: hasOptions
      ? `The provider's sshOpts are ${ssh}; the docker client, which builds the images, does not get them, so put the ` +
        "same into ~/.ssh/config."
      : undefined,
  };
}

interface SecretArgs {
  readonly secrets?: Readonly<Record<string, unknown>>;
  readonly groups?: Readonly<Record<string, { readonly app?: Partial<App> }>>;
  readonly balancer?: { readonly tls?: { readonly certificate?: string } };
}

/** SDKs of other languages make one output of all, of which a preview knows no names: then those that are asked for. */
function namedSecrets({ secrets = {}, groups = {}, balancer }: SecretArgs) {
  if (!Object.hasOwn(secrets, unknownText)) return secrets;
  const names = Object.values(groups).flatMap(({ app }) => [
    ...(app?.secrets ?? []),
    ...Object.values(app?.secretEnvironment ?? {}),
  ]);
  const all = [...names, balancer?.tls?.certificate ?? []].flat();
  return Object.fromEntries(all.map((name) => [name, unknownText]));
}

/** The settings of the engine that Pulumi's options or the program's configuration name, as for any Docker resource. */
async function engineOf(provider: docker.Provider | undefined): Promise<Record<string, string>> {
  if (provider === undefined) {
    const config = new pulumi.Config("docker");
    return engineSettings(config.get("host"), config.get("certPath"));
  }
  const [host, certPath] = await Promise.all([valueOf(provider.host), valueOf(provider.certPath)]);
  if (host !== unknown) return engineSettings(host, certPath);
  // To a preview, what is not set is unknown as well. The state tells the two apart.
  const own = await valueOf(provider.urn);
  const recorded = (await readResources()).find(({ urn }) => urn === own);
  const { host: former, certPath: path } = recorded?.outputs ?? {};
  return engineSettings(recorded ? former : offlineEngine, path);
}

function engineSettings(host: unknown, certPath?: unknown): Record<string, string> {
  return {
    ...(typeof host === "string" && { dockerHost: host }),
    ...(typeof certPath === "string" && { dockerCertPath: certPath }),
  };
}

/**
 * Waits for the outputs among the arguments, and returns the resources that they came from as well. What a preview does
 * not know yet is {@link unknownText}, which Pulumi shows as unknown wherever it ends up.
 *
 * @throws pulumi.RunError for an output that must be a plain value, and for a secret that would not stay one.
 */
export async function knownArgs(args: Readonly<Record<string, unknown>>) {
  const sources = new Set<pulumi.Resource>();
  const values = (await known(args, [])) as Readonly<Record<string, unknown>>;
  return { values, sources: [...sources] };

  async function known(value: unknown, path: readonly string[]): Promise<unknown> {
    if (pulumi.isUnknown(value)) return unknownValues[inputAt(path) ?? "string"];
    if (pulumi.Output.isInstance(value) || value instanceof Promise) {
      const output = pulumi.output(value) as Internals;
      await refuse(output, path);
      for (const resource of await output.allResources()) sources.add(resource);
      return await known(await output.promise(true), path);
    }
    if (pulumi.Resource.isInstance(value)) {
      throw new pulumi.RunError(`${path.join(".")} is a resource, allowed is one of its outputs.`);
    }
    if (typeof value !== "object" || value === null) return value;
    const parts = Object.entries(value).map(
      async ([key, part]) => [key, await known(part, [...path, key])] as const,
    );
    const all = await Promise.all(parts);
    return Array.isArray(value) ? all.map(([, part]) => part) : Object.fromEntries(all);
  }
}

const unknownValues = {
  string: unknownText,
  array: [unknownText],
  object: { [unknownText]: unknownText },
};

/** Missing in the SDK's types. */
type Internals = pulumi.Output<unknown> & {
  readonly allResources: () => Promise<Set<pulumi.Resource>>;
  readonly promise: (withUnknowns: boolean) => Promise<unknown>;
};

async function refuse(output: pulumi.Output<unknown>, path: readonly string[]): Promise<void> {
  const name = path.join(".");
  if (inputAt(path) === undefined) {
    throw new pulumi.RunError(
      `${name} is an output of a resource, allowed is a plain value, since it decides which resources exist; outputs may ` +
        "be gossipKey, registryPassword, secrets, tags, and the image, command and environment of an app.",
    );
  }
  if (!secretArguments.includes(path[0]!) && (await pulumi.isSecret(output))) {
    throw new pulumi.RunError(
      `${name} is a secret, but it would be in plain text on the engine; put it into secrets, which apps get as files, ` +
        "or pass it through pulumi.unsecret.",
    );
  }
}

/** The oldest that has what this package uses; docs/programs.md names it as well. */
const oldest = [22, 12] as const;

/** @throws pulumi.RunError if a program runs with an older Node.js, of which npm only warns. */
export function refuseOldNode(version = process.versions.node): void {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  if (major > oldest[0] || (major === oldest[0] && minor >= oldest[1])) return;
  throw new pulumi.RunError(
    `serf-cluster needs Node.js ${oldest.join(".")} or newer, but the program runs with ${version}. Install a newer one, ` +
      "or put it first on the PATH.",
  );
}
