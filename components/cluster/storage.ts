import type { local } from "@pulumi/command";
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type {
  ConfigurationsInput,
  Secrets,
} from "../../lib/cluster/configuration/configurations.ts";
import { groupConfigsKey } from "../../lib/cluster/configuration/configurationVariables.ts";
import { generationLabel, labelList, type Labels } from "../../lib/naming/labels.ts";
import type { VolumeNames } from "../../lib/naming/names.ts";
import { storageType } from "../../lib/naming/resourceTypes.ts";
import type { GroupConfig } from "../../lib/serf/config.ts";
import { type ProgramArgs, runScript, toJson } from "../runtime/runScript.ts";
import { privateVolumeOf } from "../../lib/naming/volumes.ts";
import type { ClusterSecrets } from "./clusterSecrets.ts";

export interface StorageArgs {
  /** The names of the volumes on the engine. */
  readonly names: VolumeNames;
  /** Whether a member on this engine has files that the others must not read. Default: false. */
  readonly hasPrivateVolume?: boolean;
  /** Whether the volume with the agents' data outlives the stack. */
  readonly retainData: boolean;
  /** The image of the temporary container through which files are written. */
  readonly image: string;
  /** The keys that are written beside the configurations. */
  readonly secrets: Pick<ClusterSecrets, "gossipKey" | "rpcToken">;
  /** The seed's configuration, which needs no output of another member. */
  readonly seedConfig: GroupConfig;
  /** The resources, such as the image, that writing files depends on. The volumes do not wait for them. */
  readonly needed: readonly pulumi.Resource[];
  /** The stack's labels. */
  readonly labels: Labels;
  /** Returns a volume's generation; undefined for one that the stack did not create. */
  readonly volumeGeneration: (volume: string) => string | undefined;
  /** Returns the generation of the files; a new one writes them again. */
  readonly filesGeneration: (secrets: Secrets) => string;
}

/** An engine's volumes for agents: their configurations with the keys, and their data, a folder for each. */
export class Storage extends pulumi.ComponentResource {
  /** The volume for such files, if there is one. */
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
   * Writes the configuration file of each group of agents in containers; only the agents' user can read them. The files
   * are not part of a container and name no individual agent, so changing a tag, handler or join address recreates no
   * container, and adding a member reloads none.
   */
  readonly write: (name: string, files: WrittenFiles, parent: pulumi.Resource) => local.Command;

  constructor(name: string, args: StorageArgs, opts?: pulumi.ComponentResourceOptions) {
    const { names, retainData, image, secrets, seedConfig, needed, labels } = args;
    super(storageType, name, { names }, opts);

    const volume = (kind: keyof VolumeNames | "private", volumeName: string) => {
      const generation = args.volumeGeneration(volumeName);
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
          retainOnDelete: kind === "data" && retainData,
          // The engine never changes the labels and driver of an existing volume.
          ignoreChanges: generation === undefined ? ["labels", "driver", "driverOpts"] : [],
        },
      );
    };
    const volumes = pulumi.output({
      config: volume("config", names.config).name,
      data: volume("data", names.data).name,
    });
    this.privateVolumes = args.hasPrivateVolume ? [volume("private", privateVolumeOf(names))] : [];
    const { gossipKey, rpcToken } = secrets;
    const input = pulumi.secret({ gossipKey, rpcToken });
    const generation = pulumi.unsecret(input.apply(args.filesGeneration));
    this.files = { image, volumes, generation };
    // The other parts wait for the first, which writes and removes the editions of the handlers.
    const dependsOn = [...needed, ...this.privateVolumes];
    this.write = (name, { part, groupConfigs, environment: engine }, parent) => {
      // Separate from the secrets, so that a preview shows what changes. It prints the whole of a variable that does.
      const environment = {
        ...engine,
        SERF_CONFIGURATIONS: toJson({ part, image, labels, volumes, generation }),
        SERF_GROUPS: toJson({ [groupConfigsKey]: groupConfigs }),
      };
      const run = { create: "configurations", environment, input };
      return runScript(name, run, { parent, dependsOn: [...dependsOn] });
    };
    dependsOn.push(this.write(name, { part: "members", groupConfigs: [seedConfig] }, this));
    this.registerOutputs({ generation });
  }
}

interface WrittenFiles extends Pick<ConfigurationsInput, "part">, Pick<ProgramArgs, "environment"> {
  readonly groupConfigs: pulumi.Input<ConfigurationsInput["groupConfigs"]>;
}
