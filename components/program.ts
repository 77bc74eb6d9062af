/** The Pulumi program around `index.ts`: it plans a cluster, chooses its topology, and declares it. */
import * as pulumi from "@pulumi/pulumi";
import { destroyVariable } from "../lib/cluster/preflight/offline.ts";
import { UserError } from "../lib/system/errors.ts";
import { patchLoadedSdk } from "../lib/pulumi/sdkPatches.mjs";
import { configSizeWarning } from "../lib/settings/configSize.ts";
import type { Settings } from "../lib/settings/types.ts";
import { checkParent } from "./cluster/resourceOptions.ts";
import {
  containerTopology,
  type DeclaredMembers,
  type DeclareOnContainers,
} from "./cluster/topology.ts";
import { allOrNothing } from "./rollout/allOrNothing.ts";
import { type Cluster, stackCluster, withTransformation } from "./runtime/cluster.ts";
import { withExclusionCheck } from "./planning/checks/exclusions.ts";
import { reconcileForDestroy } from "./planning/destroy.ts";
import { runError } from "./runtime/inputError.ts";
import type { LayerFactory } from "./planning/model/layer.ts";
import type { DeclaredCluster, StackOutputs } from "./runtime/outputs.ts";
import { PlainReview } from "./planning/plainReview.ts";
import { planStack } from "./planning/plan.ts";
import { withProviderEngine } from "./planning/engine/providerEngine.ts";
import type { StackPlan } from "./planning/model/stackPlan.ts";
import type { Topology } from "./planning/model/topology.ts";
import { UpLock } from "./rollout/upLock.ts";
import { watchResources, withUserTasks } from "./rollout/userResources.ts";
import { ResourceRecord } from "./runtime/resourceRecord.ts";
import { type DeclareOnServices, serviceTopology } from "./swarm/topology.ts";
import { volumesToRecord } from "./planning/checks/dataChecks.ts";

/** What is built on top of the cluster. */
interface LayerProgram<Plan> {
  readonly create: LayerFactory<Plan>;
  readonly declareOnContainers: DeclareOnContainers<Plan>;
  readonly declareOnServices: DeclareOnServices<Plan>;
}

/** Plans a cluster and declares it. */
type DeclareCluster<Plan> = (
  cluster: Cluster,
) => Promise<DeclaredCluster & { readonly plan: Plan }>;

export interface Program<Plan> {
  /** Pulumi calls this for a stack that is one cluster. A stack that is being destroyed has no outputs. */
  (): Promise<Partial<StackOutputs>>;
  /** For a cluster in another program. */
  readonly declare: DeclareCluster<Plan>;
}

/** @param declareMembers is not called if the members are the services of a Swarm. */
export function stackProgram<Plan extends StackPlan>(
  layer: LayerProgram<Plan>,
  declareMembers: (plan: StackPlan) => DeclaredMembers,
): Program<Plan> {
  const chooseTopology = (settings: Settings) =>
    settings.swarm === "services"
      ? serviceTopology(layer.declareOnServices)
      : containerTopology(settings, declareMembers, layer.declareOnContainers);
  const declare: DeclareCluster<Plan> = async (cluster) => {
    const [review, record] = [new PlainReview(), new ResourceRecord()];
    const checked = record.watch(review.watch(await withExclusionCheck(withUserTasks(cluster))));
    const atomic = allOrNothing(withTransformation(checked, checkParent));
    const lock = new UpLock();
    try {
      const { plan, topology } = await planStack(
        atomic.cluster,
        lock,
        layer.create,
        chooseTopology,
      );
      const { identities, ...declared } = atomic.declare(() => ({
        ...topology.declare(plan),
        identities: record.declare(plan.cluster, plan.recorded, volumesToRecord(plan)),
      }));
      const isDone = Promise.all([identities, declared.isDone]).then(([all]) =>
        review.print(plan, all),
      );
      return { ...declared, isDone, plan };
    } catch (error) {
      await lock.release();
      throw error;
    }
  };
  return Object.assign(() => runStack(declare, chooseTopology), { declare });
}

async function runStack(
  declare: DeclareCluster<StackPlan>,
  chooseTopology: (settings: Settings) => Topology,
): Promise<Partial<StackOutputs>> {
  if (!patchLoadedSdk(pulumi)) {
    void pulumi.log.warn(
      "With this version of @pulumi/pulumi, `--debug` and `--verbose` may print secrets. Do not share such output.",
    );
  }
  try {
    // Before the first `await`, or the resources at the top of `index.ts` would be under way unseen.
    watchResources();
    const cluster = await withProviderEngine(stackCluster());
    if (process.env[destroyVariable]) {
      await reconcileForDestroy(cluster, chooseTopology);
      return {};
    }
    const warning = configSizeWarning(pulumi.runtime.allConfig());
    if (warning !== undefined) void pulumi.log.warn(warning);
    const { outputs, isDone } = await declare(cluster);
    await isDone;
    return outputs;
  } catch (error) {
    const isForUser = pulumi.RunError.isInstance(error) || error instanceof UserError;
    throw isForUser ? runError(error.message) : error;
  }
}
