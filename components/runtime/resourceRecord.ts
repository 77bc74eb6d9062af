/** Records in the state what each resource of a cluster is; `lib/cluster/state/resources.ts` reads that. */
import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { RecordedState } from "../../lib/cluster/state/recorded.ts";
import {
  type Identities,
  isComponentType,
  labelledIdentity,
  type ResourceIdentity,
} from "../../lib/naming/identity.ts";
import {
  protectionType,
  resourceRecordType,
  type unknownString,
} from "../../lib/naming/resourceTypes.ts";
import { recordFact } from "../../lib/review/facts.ts";
import { type Cluster, withTransformation } from "./cluster.ts";
import { knownValue } from "./outputValues.ts";
import type { VolumeRecord } from "../../lib/cluster/data/usedVolumes.ts";
import { promised } from "./pulumiInternals.ts";

export type GivenIdentity = Partial<Omit<ResourceIdentity, "cluster">>;

const given = new WeakMap<pulumi.Resource, GivenIdentity>();

/** Says what a resource is. It has the rest of its identity from its labels, its provider and its parent. */
export function identify<T extends pulumi.Resource>(resource: T, identity: GivenIdentity): T {
  given.set(resource, identity);
  return resource;
}

type Volumes = VolumeRecord | typeof unknownString | undefined;

interface Entry {
  readonly urn: pulumi.Output<string>;
  readonly identity: GivenIdentity;
}

class RecordComponent extends pulumi.ComponentResource {
  /** A command that runs nothing. A dependency on a component is one on its children, so without any it has no effect. */
  readonly anchor: pulumi.Resource;

  constructor(
    { resourcePrefix, options }: Cluster,
    identities: Promise<Identities>,
    volumes: Volumes,
  ) {
    const opts = { ...options, hideDiffs: ["identities", "volumes"] };
    super(resourceRecordType, `${resourcePrefix}resource-record`, {}, opts);
    this.anchor = new local.Command(`${resourcePrefix}resource-record`, {}, { parent: this });
    this.registerOutputs({ identities, volumes });
  }
}

export class ResourceRecord {
  /** Parents and providers come before the resources that use them. */
  readonly #declared: pulumi.ResourceTransformationArgs[] = [];

  readonly #anchors = Promise.withResolvers<readonly pulumi.Resource[]>();

  /** @returns the cluster, whose resources this record covers. */
  watch(cluster: Cluster): Cluster {
    return withTransformation(cluster, (args) => {
      this.#declared.push(args);
      if (args.type !== protectionType) return undefined;
      // Otherwise a destroy that its first step refuses would delete the record all the same.
      const dependsOn = [promised(this.#anchors.promise)];
      return { props: args.props, opts: pulumi.mergeOptions(args.opts, { dependsOn }) };
    });
  }

  /**
   * Call it when everything is declared. As the outputs of a component, the record is no change of a resource, and Pulumi
   * writes it at the start of any `up`, even a partial one. So it keeps the resources that this `up` may fail to delete.
   */
  declare(cluster: Cluster, recorded: RecordedState, volumes?: Volumes): Promise<Identities> {
    const written = Promise.withResolvers<Identities>();
    this.#anchors.resolve([new RecordComponent(cluster, written.promise, volumes).anchor]);
    const kept = recorded.resources.flatMap(({ urn, identity }) =>
      identity ? [[urn, identity] as const] : [],
    );
    const declared = this.#entries(cluster)
      .filter(({ identity }) => identity.role !== undefined)
      .map(
        async ({ urn, identity }) =>
          [await knownValue(urn), { cluster: cluster.stack, ...identity }] as const,
      );
    written.resolve(
      Promise.all(declared).then((entries) => {
        const identities = Object.fromEntries([...kept, ...entries]) as Identities;
        if (pulumi.runtime.isDryRun()) recordFact(recorded, { kind: "identities", identities });
        return identities;
      }),
    );
    return written.promise;
  }

  #entries({ options }: Cluster): Entry[] {
    const entries = new Map<pulumi.Resource | undefined, Entry>();
    for (const { resource, type, name, props, opts } of this.#declared) {
      const parent = entries.get(opts.parent);
      const { provider } = opts as pulumi.CustomResourceOptions;
      const { engine = parent?.identity.engine } = entries.get(provider)?.identity ?? {};
      const identity = {
        ...parent?.identity,
        engine,
        ...(isComponentType(type) ? { role: type } : parent && labelledIdentity(props["labels"])),
        ...given.get(resource),
      };
      // The resource's own URN resolves only when Pulumi has created it.
      const urn = pulumi.createUrn(name, type, parent?.urn ?? options.parent);
      entries.set(resource, { urn, identity });
    }
    return [...entries.values()];
  }
}
