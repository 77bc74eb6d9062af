import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { groupVariable } from "../../lib/cluster/configuration/configurationVariables.ts";
import { replacedMembers } from "../../lib/cluster/rollout/plan.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { storedVariables } from "../../lib/docker/storedEngines.ts";
import { generationLabel, labelList } from "../../lib/naming/labels.ts";
import { perEngineName, type VolumeNames, volumesOn } from "../../lib/naming/names.ts";
import { storageType } from "../../lib/naming/resourceTypes.ts";
import { privateVolumeOf } from "../../lib/naming/volumes.ts";
import { type GroupConfig, type GroupSettings, withJoinAddress } from "../../lib/serf/config.ts";
import type { SealedPart } from "../../lib/serf/keyring.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { identify } from "../runtime/resourceRecord.ts";
import { runScript, toJson } from "../runtime/runScript.ts";
import type { ClusterSecrets } from "./clusterSecrets.ts";

export interface StorageArgs {
  readonly plan: StackPlan;
  readonly engine: Engine;
  /** The image of the temporary container through which files are written. */
  readonly image: string;
  /** The keys that are written beside the configurations. */
  readonly secrets: ClusterSecrets;
  /** The resources, such as the image, that writing files depends on. The volumes do not wait for them. */
  readonly needed: readonly pulumi.Resource[];
}

interface JoinConfig {
  readonly part: SealedPart;
  readonly groups: readonly GroupSettings[];
  readonly joinAddress: pulumi.Input<string>;
}

interface WrittenConfig extends Omit<GroupConfig, "join"> {
  readonly join: pulumi.Input<readonly string[]>;
}

/** An engine's volumes for agents: their configurations with the keys, and their data, a folder for each. */
export class Storage extends pulumi.ComponentResource {
  /** The volume for files that only one member may read, if a member on this engine has such files. */
  readonly privateVolumes: readonly docker.Volume[];
  /** Where configuration files are written; available once the keys have been written. */
  readonly files: {
    /** The image of the temporary container through which they are written. */
    readonly image: string;
    readonly volumes: pulumi.Output<VolumeNames>;
    /** Changes whenever the shared configurations or keys have to be repaired. */
    readonly generation: pulumi.Output<string>;
  };
  /**
   * Writes the configuration files of some groups, once their join address is known; only the agents' user can read them.
   * The files are not part of a container and name no individual agent, so changing a tag, handler or join address
   * recreates no container, and adding a member reloads none.
   */
  readonly write: (name: string, config: JoinConfig, parent: pulumi.Resource) => pulumi.Resource;

  constructor(name: string, args: StorageArgs, opts?: pulumi.ComponentResourceOptions) {
    const { plan, engine, image, secrets, needed } = args;
    const { agents, generations, labels, settings } = plan;
    const names = volumesOn(plan.names.volumes, engine.name);
    super(storageType, name, { names }, opts);

    const volume = (kind: keyof VolumeNames | "private", volumeName: string) => {
      // Undefined for a volume that the stack did not create.
      const generation = generations.ofVolume(volumeName);
      return new docker.Volume(
        `${name}-${kind}`,
        {
          name: volumeName,
          ...(generation !== undefined && {
            labels: labelList({ ...labels, [generationLabel]: generation }),
          }),
        },
        {
          parent: this,
          // The new volume has the same name as the old one.
          deleteBeforeReplace: true,
          retainOnDelete: kind === "data" && settings.retainData,
          // The engine never changes the labels and driver of an existing volume.
          ignoreChanges: generation === undefined ? ["labels", "driver", "driverOpts"] : [],
        },
      );
    };
    const volumes = pulumi.output({
      config: volume("config", names.config).name,
      data: identify(volume("data", names.data), { role: "agentData" }).name,
    });
    const hasPrivateVolume = agents.joiners.some(
      (member) => member.container.hasPrivateVolume && member.engine === engine.name,
    );
    this.privateVolumes = hasPrivateVolume ? [volume("private", privateVolumeOf(names))] : [];
    const { gossipKey, rpcToken } = secrets;
    const input = pulumi.secret({ gossipKey, rpcToken });
    const generation = pulumi.unsecret(
      input.apply((keys) => generations.ofCluster(agents.expected, keys, replacedMembers(plan))),
    );
    this.files = { image, volumes, generation };
    const scriptFor = (
      part: SealedPart,
      groups: readonly WrittenConfig[],
      variables: Readonly<Record<string, pulumi.Input<string>>> = {},
    ) => {
      // Separate from the secrets, so that a preview shows what changes.
      const environment = {
        ...variables,
        SERF_CONFIGURATIONS: toJson({ part, image, labels, volumes, generation }),
        ...Object.fromEntries(groups.flatMap(variablesOf)),
      };
      return { create: "configurations", environment, input };
    };
    const dependsOn = [...needed, ...this.privateVolumes];
    // The other parts wait for the first, which writes and removes the editions of the handlers.
    const roster = { SERF_ROSTER: toJson({ roster: agents.roster }) };
    const first = runScript(name, scriptFor("members", [agents.seedConfig], roster), {
      parent: this,
      dependsOn,
    });
    this.write = (name, { part, groups, joinAddress }, parent) => {
      const address = pulumi.output(joinAddress);
      // Only `join` waits for the address, which a preview may not know.
      const configs = groups.map((group) => ({
        ...withJoinAddress(group, ""),
        join: address.apply((known) => withJoinAddress(group, known).join),
      }));
      const run = scriptFor(part, configs, storedVariables(engine));
      const identity = { role: "configuration", engine: engine.name } as const;
      return runScript(
        perEngineName(engine, name),
        { ...run, identity },
        {
          parent,
          dependsOn: [...dependsOn, first],
        },
      );
    };
    this.registerOutputs({ generation });
  }
}

function variablesOf(config: WrittenConfig): [name: string, json: pulumi.Output<string>][] {
  return Object.entries(config)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => [groupVariable(config.group, key), toJson(value)]);
}
