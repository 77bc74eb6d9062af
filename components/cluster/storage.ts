import type { local } from "@pulumi/command";
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { generationLabel, labelList } from "../../lib/naming/labels.ts";
import { nameOn, type VolumeNames, volumesOn } from "../../lib/naming/names.ts";
import { storageType } from "../../lib/naming/resourceTypes.ts";
import type { NamedEngine } from "../../lib/docker/scope.ts";
import type { ConfigurationsInput } from "../../lib/cluster/membership/configurations.ts";
import type { EngineLink } from "../stack/engineLink.ts";
import type { StackPlan } from "../stack/plan.ts";
import { type ProgramArgs, runProgram, toJson } from "../stack/runProgram.ts";
import type { ClusterSecrets } from "./clusterSecrets.ts";

interface StorageArgs extends Pick<Storage["files"], "image"> {
  readonly named: NamedEngine | undefined;
  readonly link: EngineLink;
  readonly secrets: ClusterSecrets;
  /** What must exist before files can be written, but not before the volumes: the image. */
  readonly needed: readonly pulumi.Resource[];
}

/** An engine's two volumes for agents: their configurations with the keys, and their data, a folder for each. */
export class Storage extends pulumi.ComponentResource {
  /** Where configuration files are written; available once the keys have been written. */
  readonly files: {
    /** The image of the temporary container through which they are written. */
    readonly image: string;
    readonly volumes: pulumi.Output<VolumeNames>;
    /** Changes whenever the shared configurations or keys have to be repaired. */
    readonly generation: pulumi.Output<string>;
  };
  /**
   * Writes the configuration file of each group of agents in containers; only the agents' user can read them. They are
   * no part of a container, and name no single agent: a changed tag, handler or join address recreates no container,
   * and another member changes no file.
   */
  readonly write: (name: string, files: WrittenFiles, parent: pulumi.Resource) => local.Command;

  constructor(plan: StackPlan, { named, link, image, secrets, needed }: StorageArgs) {
    const { labels, generations, agents, settings } = plan;
    const name = nameOn(named, plan.nameOf("storage"));
    const names = volumesOn(plan.names.volumes, named?.name);
    super(storageType, name, { names }, link);

    const volume = (kind: keyof VolumeNames) => {
      const generation = generations.ofVolume(names[kind]);
      return new docker.Volume(
        `${name}-${kind}`,
        {
          name: names[kind],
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
    const volumes = pulumi.output({ config: volume("config").name, data: volume("data").name });
    const { gossipKey, rpcToken } = secrets;
    const input = pulumi.secret({ gossipKey, rpcToken });
    const generation = pulumi.unsecret(
      input.apply((known) => generations.ofCluster(agents.expected, known)),
    );
    this.files = { image, volumes, generation };
    this.write = (name, { part, fleets, environment: engine }, parent) => {
      const configurations = toJson({ part, image, labels, fleets, volumes, generation });
      // Separate from the secrets, so that a preview shows what changes.
      const environment = { ...engine, SERF_CONFIGURATIONS: configurations };
      const run = { create: "configurations", environment, input };
      return runProgram(name, run, { parent, dependsOn: [...needed] });
    };
    this.write(name, { part: "members", fleets: [agents.seedConfig] }, this);
    this.registerOutputs({ generation });
  }
}

interface WrittenFiles extends Pick<ConfigurationsInput, "part">, Pick<ProgramArgs, "environment"> {
  readonly fleets: pulumi.Input<ConfigurationsInput["fleets"]>;
}
