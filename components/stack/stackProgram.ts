import * as pulumi from "@pulumi/pulumi";
import { destroyVariable } from "../../lib/cluster/preflight/offline.ts";
import type { Engines } from "../../lib/docker/engine.ts";
import { unlistedEngines } from "../../lib/docker/storedEngines.ts";
import { UserError } from "../../lib/host/errors.ts";
import { patchLoadedSdk } from "../../lib/host/sdkPatches.mjs";
import { type Cluster, stackCluster } from "./cluster.ts";
import { explicitAddress, linkEngine } from "./engineLink.ts";
import { ownerOf, readState } from "./identity.ts";
import { runError } from "./inputError.ts";
import type { LayerFactory } from "./layer.ts";
import { loadSettings } from "./loadSettings.ts";
import { readStackObjects } from "./observe.ts";
import type { DeclaredCluster, StackOutputs } from "./outputs.ts";
import { type Plans, planStack } from "./plan.ts";
import { removeUnrecordedObjects } from "./reconcile.ts";
import type { StackPlan } from "./stackPlan.ts";

/** Plans a cluster and declares it. */
type DeclareCluster<LayerPlan> = (
  cluster: Cluster,
) => Promise<DeclaredCluster & { readonly plans: Plans<LayerPlan> }>;

export interface StackProgram<LayerPlan> {
  /** Pulumi calls this for a stack that is one cluster. A stack that is being destroyed has no outputs. */
  (): Promise<Partial<StackOutputs>>;
  /** For a cluster in another program. */
  readonly declare: DeclareCluster<LayerPlan>;
}

export function stackProgram<LayerPlan>(
  createLayer: LayerFactory<LayerPlan>,
  declareResources: (plan: StackPlan, layerPlan: LayerPlan) => DeclaredCluster,
): StackProgram<LayerPlan> {
  const declare: DeclareCluster<LayerPlan> = async (cluster) => {
    const plans = await planStack(cluster, createLayer);
    return { ...declareResources(plans.cluster, plans.layer), plans };
  };
  return Object.assign(() => runStack(declare), { declare });
}

async function runStack(declare: DeclareCluster<unknown>): Promise<Partial<StackOutputs>> {
  patchLoadedSdk(pulumi);
  try {
    const cluster = stackCluster();
    if (process.env[destroyVariable]) {
      await reconcileForDestroy(cluster);
      return {};
    }
    const { outputs, isDone } = await declare(cluster);
    await isDone;
    return outputs;
  } catch (error) {
    const isForUser = pulumi.RunError.isInstance(error) || error instanceof UserError;
    throw isForUser ? runError(error.message) : error;
  }
}

/** Removes what an interrupted `up` has created but not recorded, before the rest of the stack is destroyed. */
async function reconcileForDestroy(cluster: Cluster): Promise<void> {
  const recorded = await readState(cluster);
  const settings = (await loadSettings(cluster, recorded)).parse();
  const { providers } = linkEngine(cluster, explicitAddress(cluster.engines[0]), false);
  const owner = await ownerOf(cluster, providers.docker, recorded);
  const engines: Engines = [
    ...cluster.engines,
    ...unlistedEngines(recorded.engineHosts, cluster.engines),
  ];
  const found = await readStackObjects(engines, { settings, owner });
  const mayChange = !pulumi.runtime.isDryRun();
  await removeUnrecordedObjects(owner, found, { mayChange, isDestroy: true });
}
