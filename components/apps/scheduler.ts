import * as pulumi from "@pulumi/pulumi";
import { planSupportImage } from "../../lib/apps/plan/images.ts";
import { defaultSocket } from "../../lib/docker/host.ts";
import { engineSocket } from "../../lib/docker/socket.ts";
import { jobRole, roleLabel, schedulerRole } from "../../lib/naming/labels.ts";
import { perEngineName, schedulerId } from "../../lib/naming/names.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import type { StackEngine } from "../cluster/engines.ts";
import { declareAppImage } from "./appImages.ts";
import type { AppsPlan } from "./layer.ts";
import { declareSupportContainer } from "./supportContainer.ts";

export interface SchedulerArgs {
  readonly plan: AppsPlan;
  /** The engines that get a scheduler. */
  readonly engines: readonly StackEngine[];
}

/**
 * Starts jobs on their schedule, and with `startAfterPowerLoss` the containers that Docker has left stopped. It finds
 * them by their labels, so no change of a job replaces it. Its program is in `docker/scheduler`.
 */
export class Scheduler extends pulumi.ComponentResource {
  /** The IDs of the containers. */
  readonly containers: readonly pulumi.Output<string>[];

  constructor(name: string, args: SchedulerArgs, opts?: pulumi.ComponentResourceOptions) {
    super("serf:cluster:Clock", name, {}, opts);

    const { plan, engines } = args;
    const imagePlan = planSupportImage(plan, schedulerId, "scheduler");
    const image = declareAppImage(`${name}-image`, imagePlan, engines, this);
    const label = Object.entries(plan.labels).map((entry) => entry.join("="));
    const filters = {
      SERF_JOBS: { label: [...label, `${roleLabel}=${jobRole}`] },
      ...(plan.settings.startAfterPowerLoss && { SERF_STRANDED: { label, status: ["exited"] } }),
    };
    // Only a Docker engine knows the path of its socket. Without one, the path in the state is kept.
    const { isOffline } = plan.generations;
    this.containers = engines.map((engine) => {
      const socket = pulumi.output(isOffline ? undefined : engineSocket(engine));
      const source = socket.apply((path) => path ?? defaultSocket);
      return declareSupportContainer(
        plan,
        perEngineName(engine, schedulerId),
        {
          engine,
          role: schedulerRole,
          group: schedulerId,
          limits: { memory: 64, cpus: 0.5 },
          image: image.idOn(engine.name),
          envs: Object.entries(filters).map(([name, filter]) =>
            orUnknown(`${name}=${JSON.stringify(filter)}`),
          ),
          mounts: [{ type: "bind", source, target: defaultSocket, readOnly: true }],
          networkMode: "none",
        },
        { parent: this, ignoreChanges: isOffline ? ["mounts"] : [] },
      ).id;
    });
    this.registerOutputs();
  }
}
