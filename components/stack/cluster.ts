import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../lib/naming/resourceTypes.ts";
import type { EngineHost } from "../../lib/docker/host.ts";
import { configFile } from "../../lib/host/projectFiles.ts";
import type { RegistryLogin } from "../../lib/docker/images/logins.ts";
import { configuredEngine } from "../../lib/settings/settings.ts";
import { stackFileErrors } from "../../lib/settings/stackFile.ts";

/** Names, labels, resources, settings, state and engine follow from it alone, so that a stack can have several. */
export interface Cluster {
  /** The first two parts of its names on the engine, and the values of the labels `serf.project` and `serf.stack`. */
  readonly project: string;
  readonly stack: string;
  /** What the names of its resources in the Pulumi stack begin with. */
  readonly resourcePrefix: string;
  /** Whether the host's agent may be a process, or have been one. */
  readonly mayHaveProcess: boolean;
  readonly options: {
    readonly parent?: pulumi.Resource;
    readonly protect?: boolean;
    readonly transforms?: pulumi.ResourceTransform[];
  };
  /** The provider that the program has chosen for its resources. Default: one of its own. */
  readonly provider?: docker.Provider | undefined;
  /** The logins to registries that this provider has. Default: none; the docker client's are used. */
  readonly logins?: readonly RegistryLogin[] | undefined;
  /** What to do if the engine does not answer, as a sentence. Default: nothing in particular. */
  readonly adviceOnEngine?: string | undefined;
  readonly isProtected: boolean;
  /** The gossip key, if another resource may provide it. Default: that of the configuration. */
  readonly gossipKey?: pulumi.Output<string> | undefined;
  /** What has been set, not validated yet. */
  readonly configuration: {
    /** By key, in the form in which Pulumi passes them to a program. Unset keys are absent. */
    readonly values: Readonly<Record<string, string>>;
    readonly isSecret: (key: string) => boolean;
    /** What is wrong with it as a whole, as sentences. */
    readonly faults: readonly string[];
  };
  /** Picks its resources from those of the Pulumi stack, and gives them their names without the prefix. */
  readonly ownResources: (resources: readonly RecordedResource[]) => readonly RecordedResource[];
  /** The engine that its settings name; of several, the first. Default: the docker client's. */
  readonly engine: EngineHost | undefined;
}

/** The cluster of the stand-alone program, whose settings are the stack's. */
export function stackCluster(): Cluster {
  const [project, stack] = [pulumi.getProject(), pulumi.getStack()];
  const namespace = `${project}:`;
  const values = Object.fromEntries(
    Object.entries(pulumi.runtime.allConfig())
      .filter(([key]) => key.startsWith(namespace))
      .map(([key, value]) => [key.slice(namespace.length), value]),
  );
  // The SDK does not expose which keys are secret; its language host passes them in this variable.
  const secretKeys = JSON.parse(process.env["PULUMI_CONFIG_SECRET_KEYS"] ?? "[]") as string[];
  return {
    project,
    stack,
    resourcePrefix: "",
    mayHaveProcess: true,
    options: {},
    isProtected: false,
    ownResources: (resources) => resources,
    configuration: {
      values,
      isSecret: (key) => secretKeys.includes(`${namespace}${key}`),
      faults: stackFileErrors(configFile(stack)),
    },
    engine: configuredEngine(values),
  };
}

const claims = new WeakMap<object, Map<string, string>>();

/** Claims what only one cluster in a run of a program can have, or returns who has it already. */
export function claim(
  what: string,
  owner: string,
  run: object | undefined = pulumi.runtime.getStackResource(),
): string | undefined {
  if (run === undefined) return undefined;
  const known = claims.get(run) ?? new Map<string, string>();
  claims.set(run, known);
  const other = known.get(what);
  if (other === undefined) known.set(what, owner);
  return other;
}
