import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { BuiltImagePlan } from "../../lib/apps/plan/images.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { defaultSocket } from "../../lib/docker/host.ts";
import { jobRole, roleLabel, schedulerRole } from "../../lib/naming/labels.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { schedulerId } from "../../lib/naming/names.ts";
import { declareAppImage } from "./appImages.ts";
import { supportArgs, type SupportContainer } from "./supportContainer.ts";

export interface SchedulerArgs {
  /** One container for each engine that needs a scheduler. */
  readonly containers: readonly SupportContainer[];
  /** The image of the Go program in `docker/scheduler`. */
  readonly image: BuiltImagePlan;
  /** Whether the scheduler also starts the containers that Docker has left stopped after a power loss. */
  readonly startsAfterPowerLoss: boolean;
  /** Returns the path of an engine's socket on its host. Default: keep the path in the state. */
  readonly findSocket?: ((engine: Engine) => Promise<string | undefined>) | undefined;
}

/** Starts jobs on their schedule. It finds them by their labels, so no change of a job replaces it. */
export class Scheduler extends pulumi.ComponentResource {
  /** The IDs of the containers. */
  readonly containers: readonly pulumi.Output<string>[];

  constructor(name: string, args: SchedulerArgs, opts?: pulumi.ComponentResourceOptions) {
    const { containers, startsAfterPowerLoss, findSocket } = args;
    super("serf:cluster:Clock", name, {}, opts);

    const engines = containers.map(({ engine }) => engine);
    const image = declareAppImage(`${name}-image`, args.image, engines, this);
    this.containers = containers.map((container) => {
      const { engine } = container;
      const stackLabels = Object.entries(container.labels).map((label) => label.join("="));
      const filters = {
        SERF_JOBS: { label: [...stackLabels, `${roleLabel}=${jobRole}`] },
        ...(startsAfterPowerLoss && { SERF_STRANDED: { label: stackLabels, status: ["exited"] } }),
      };
      const source = pulumi.output(findSocket?.(engine)).apply((path) => path ?? defaultSocket);
      return new docker.Container(
        container.resource,
        {
          ...supportArgs(container, schedulerRole, schedulerId, { memory: 64, cpus: 0.5 }),
          image: image.idOn(engine.name),
          envs: Object.entries(filters).map(([name, filter]) =>
            orUnknown(`${name}=${JSON.stringify(filter)}`),
          ),
          mounts: [{ type: "bind", source, target: defaultSocket, readOnly: true }],
          networkMode: "none",
        },
        {
          parent: this,
          provider: engine.link.providers.docker,
          deleteBeforeReplace: true,
          ignoreChanges: findSocket ? [] : ["mounts"],
        },
      ).id;
    });
    this.registerOutputs();
  }
}
