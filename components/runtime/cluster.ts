import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { UserTasks } from "../../lib/cluster/rollout/userTasks.ts";
import type { Engines } from "../../lib/docker/engine.ts";
import type { RecordedResource } from "../../lib/naming/resourceTypes.ts";
import { adviseForStack, withoutProject } from "../../lib/pulumi/organization.ts";
import { declaredKeys, projectId } from "../../lib/pulumi/projectFiles.ts";
import type { RegistryLogin } from "../../lib/docker/images/logins.ts";
import { selectEngines } from "../../lib/settings/settings.ts";
import { partlyEncryptedErrors, stackFileErrors } from "../../lib/settings/stackFile.ts";
import { table } from "../../lib/settings/table.ts";
import { secretConfigKeys } from "./pulumiInternals.ts";
import { configFile, configFileName, qualifiedStackName } from "./runMode.ts";
import { withExtendedFile } from "../../lib/settings/writtenConfig.ts";

/**
 * One cluster of a program. It alone determines names, labels, resources, settings, state and Docker engine, so that a
 * stack can have several clusters.
 */
export interface Cluster {
  /** The first two parts of Docker object names, and the values of the labels `serf.project` and `serf.stack`. */
  readonly project: string;
  readonly stack: string;
  /** Tells the projects named `serf` apart. Default: none; another program has a name of its own. */
  readonly projectId?: string;
  /** The prefix of the cluster's Pulumi resource names. */
  readonly resourcePrefix: string;
  /** Whether the host agent may be a process, or have been one. */
  readonly mayHaveProcess: boolean;
  readonly options: {
    readonly parent?: pulumi.Resource;
    readonly protect?: boolean;
    readonly transforms?: pulumi.ResourceTransform[];
    readonly transformations?: pulumi.ResourceTransformation[];
  };
  /** The provider that the program has chosen for the cluster's resources. Default: the cluster declares its own. */
  readonly provider?: docker.Provider | undefined;
  /** The logins to registries that this provider has. Default: none; the docker client's are used. */
  readonly logins?: readonly RegistryLogin[] | undefined;
  /** A sentence of advice for when the Docker engine is unreachable. Default: none. */
  readonly adviceOnEngine?: string | undefined;
  readonly isProtected: boolean;
  /** The gossip key, if another resource may provide it. Default: that of the configuration. */
  readonly gossipKey?: pulumi.Output<string> | undefined;
  /** The raw configuration, not yet validated. */
  readonly configuration: {
    /** By key, in the form in which Pulumi passes them to a program. Unset keys are absent. */
    readonly values: Readonly<Record<string, string>>;
    /** The keys that a user has declared in `Pulumi.yaml`, in the same form. Default: none. */
    readonly ownValues?: Readonly<Record<string, string>>;
    /** Adds to a validation error which file has the value. Default: there is only one place. */
    readonly locate?: (error: string) => string;
    readonly isSecret: (key: string) => boolean;
    /** Validation errors about the configuration as a whole, as sentences. */
    readonly fileErrors: readonly string[];
  };
  /** Selects the cluster's resources from the Pulumi stack. */
  readonly ownResources: (resources: readonly RecordedResource[]) => readonly RecordedResource[];
  readonly engines: Engines;
  /** The other resources of the program. Default: the rollout does not wait for them. */
  readonly userTasks?: UserTasks;
}

/** The cluster of the stand-alone program, whose settings are the stack's. */
export function stackCluster(): Cluster {
  const [project, stack] = [pulumi.getProject(), pulumi.getStack()];
  adviseForStack(withoutProject(qualifiedStackName()));
  const namespace = `${project}:`;
  const isUsersOwn = (key: string) =>
    !Object.hasOwn(table, key) &&
    declaredKeys().some((declared) => [key, namespace + key].includes(declared));
  const entries = Object.entries(pulumi.runtime.allConfig())
    .filter(([key]) => key.startsWith(namespace))
    .map(([key, value]) => [key.slice(namespace.length), value] as const);
  const given = Object.fromEntries(entries.filter(([key]) => !isUsersOwn(key)));
  const { values, locate } = withExtendedFile(given, configFile(), configFileName());
  const secretKeys = secretConfigKeys();
  return {
    project,
    stack,
    projectId: projectId(),
    resourcePrefix: "",
    mayHaveProcess: true,
    options: {},
    isProtected: false,
    ownResources: (resources) => resources,
    configuration: {
      values,
      locate,
      ownValues: Object.fromEntries(entries.filter(([key]) => isUsersOwn(key))),
      isSecret: (key) => secretKeys.includes(`${namespace}${key}`),
      fileErrors: [...stackFileErrors(configFile()), ...partlyEncryptedErrors(configFile())],
    },
    engines: selectEngines(values),
  };
}

/** The cluster, with one more transformation for all of its resources. */
export function withTransformation(
  cluster: Cluster,
  added: pulumi.ResourceTransformation,
): Cluster {
  const transformations = [...(cluster.options.transformations ?? []), added];
  return { ...cluster, options: { ...cluster.options, transformations } };
}

const claims = new WeakMap<object, Map<string, string>>();

/** Claims something that only one cluster per program run can have. Returns the existing owner, if any. */
export function claim(key: string, owner: string): string | undefined {
  const run = pulumi.runtime.getStackResource();
  if (run === undefined) return undefined;
  const owners = claims.get(run) ?? new Map<string, string>();
  claims.set(run, owners);
  const existingOwner = owners.get(key);
  if (existingOwner === undefined) owners.set(key, owner);
  return existingOwner;
}
