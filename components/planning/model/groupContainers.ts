import type * as pulumi from "@pulumi/pulumi";
import type { Engine } from "../../../lib/docker/engine.ts";

export interface GroupContainer {
  readonly resource: pulumi.Resource;
  readonly engine: Pick<Engine, "name">;
}

/** The containers of apps and workloads, by group. Each depends on those in its `after`, so a destroy takes the reverse order. */
export class GroupContainers {
  readonly #groups = new Map<string, PromiseWithResolvers<readonly GroupContainer[]>>();

  set(group: string, containers: readonly GroupContainer[]): void {
    this.#of(group).resolve(containers);
  }

  /** Only those on one engine, so that a lost engine can be dropped from the state without the containers of the others. */
  async on({ name }: Pick<Engine, "name">, groups: readonly string[]): Promise<pulumi.Resource[]> {
    const containers = await Promise.all(groups.map((group) => this.#of(group).promise));
    return containers
      .flat()
      .flatMap(({ resource, engine }) => (engine.name === name ? resource : []));
  }

  /** A group may be asked for before it is declared. */
  #of(group: string): PromiseWithResolvers<readonly GroupContainer[]> {
    if (!this.#groups.has(group)) this.#groups.set(group, Promise.withResolvers());
    return this.#groups.get(group)!;
  }
}
