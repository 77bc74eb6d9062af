import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";

export interface MountedVolume {
  readonly path: string;
  readonly name: pulumi.Output<string>;
  /** Default: another group declares the volume. */
  readonly resource?: docker.Volume;
}

/**
 * Passes shared volumes from the groups that declare them to the groups that mount them. Two groups may mount each
 * other's volumes, so no order of declaration would do.
 */
export class SharedVolumes {
  readonly #deferred = new Map<string, DeferredName>();

  /** The volume's name as an output of its resource, whether or not that is declared yet. */
  get(name: string): pulumi.Output<string> {
    return this.#entry(name)[0];
  }

  set(name: string, output: pulumi.Output<string>): void {
    this.#entry(name)[1](output);
  }

  #entry(name: string): DeferredName {
    const entry = this.#deferred.get(name) ?? pulumi.deferredOutput<string>();
    this.#deferred.set(name, entry);
    return entry;
  }
}

type DeferredName = [pulumi.Output<string>, resolve: (source: pulumi.Output<string>) => void];
