import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { KeptVolume } from "../../lib/apps/plan/volumes.ts";
import { labelList } from "../../lib/naming/labels.ts";
import { appType } from "../../lib/naming/resourceTypes.ts";
import type { StackEngines } from "../cluster/engines.ts";
import { retainVolumeOptions } from "./appVolumes.ts";

export interface KeptVolumesArgs {
  /** The volumes as recorded in the state. */
  readonly volumes: readonly KeptVolume[];
  /** The stack's Docker engines. */
  readonly engines: StackEngines;
}

/** The volumes of instances that have been removed. */
export class KeptVolumes extends pulumi.ComponentResource {
  constructor(name: string, args: KeptVolumesArgs, opts?: pulumi.ComponentResourceOptions) {
    // The type of an app is part of the URN of its volumes.
    super(appType, name, {}, opts);

    const { volumes, engines } = args;
    for (const { resource, name, labels, engine } of volumes) {
      const { link } = engines.find(({ name }) => name === engine) ?? engines[0];
      const options = { parent: this, provider: link.providers.docker, ...retainVolumeOptions };
      new docker.Volume(resource, { name, labels: labelList(Object.fromEntries(labels)) }, options);
    }
    this.registerOutputs();
  }
}
