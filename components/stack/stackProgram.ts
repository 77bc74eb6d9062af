import * as pulumi from "@pulumi/pulumi";
import { withMainEngine, removedFrom } from "../../lib/docker/scope.ts";
import { destroyVariable } from "../../lib/cluster/preflight/offline.ts";
import { adaptSdk } from "./adaptSdk.ts";
import { stackCluster, type Cluster } from "./cluster.ts";
import { engineToName, linkEngine } from "./engineLink.ts";
import { ownerOf, readState } from "./identity.ts";
import { runError } from "./inputError.ts";
import { loadSettings } from "./loadSettings.ts";
import type { DeclaredCluster, StackOutputs } from "./outputs.ts";
import { ownInventory } from "./ownInventory.ts";
import { planStack, type StackPlan } from "./plan.ts";

type Declare = (plan: StackPlan) => DeclaredCluster;

/** The function that Pulumi calls for a stack that is one cluster. Its `declare` serves those who plan one themselves. */
export function stackProgram(declare: Declare) {
  return Object.assign(() => runStack(declare), { declare });
}

/** Declares the cluster of the stack, or prepares the end of one that is being destroyed, which has no outputs. */
async function runStack(declare: Declare): Promise<Partial<StackOutputs>> {
  adaptSdk();
  const cluster = stackCluster();
  try {
    return await withMainEngine(cluster.engine, async () => {
      if (!process.env[destroyVariable]) {
        const { outputs, isDone } = declare(await planStack(cluster));
        await isDone;
        return outputs;
      }
      await clearUnrecorded(cluster);
      return {};
    });
  } catch (error) {
    throw pulumi.RunError.isInstance(error) ? runError(error.message) : error;
  }
}

/** Removes what an interrupted `up` has made but not recorded, before the rest of the stack is destroyed. */
async function clearUnrecorded(cluster: Cluster): Promise<void> {
  const recorded = await readState(cluster);
  const { settings } = await loadSettings(cluster, recorded);
  const { providers } = linkEngine(cluster, cluster.engine ?? engineToName(), false);
  const owner = await ownerOf(cluster, providers.docker, recorded);
  await ownInventory(owner, settings, removedFrom(recorded.engineHosts, settings.engines), true);
}
