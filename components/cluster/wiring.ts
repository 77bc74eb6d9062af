/** Derives the arguments and options of the cluster's simple components from the plan. */
import * as pulumi from "@pulumi/pulumi";
import { usedKeys } from "../../lib/cluster/preflight/retiredKeys.ts";
import type { StoredTeardownInput } from "../../lib/cluster/teardown/teardown.ts";
import { storedEngines } from "../../lib/docker/storedEngines.ts";
import { noKey } from "../../lib/serf/keyring.ts";
import { noticeType } from "../../lib/naming/resourceTypes.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { qualifiedStackName } from "../runtime/runMode.ts";
import { settingsToRecord } from "../planning/review.ts";
import { runScript } from "../runtime/runScript.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";
import type { ClusterNetworkArgs } from "./clusterNetwork.ts";
import { ClusterSecrets } from "./clusterSecrets.ts";
import { Ownership } from "./ownership.ts";
import { Protection } from "./protection.ts";

export function declareSecrets({ cluster, settings, nameOf, recorded }: StackPlan): ClusterSecrets {
  const args = {
    keyRotation: settings.keyRotation,
    gossipKey: settings.encryptGossip ? (cluster.gossipKey ?? settings.gossipKey) : noKey,
    usedKeys: usedKeys(recorded),
  };
  // Without the engine's options: another address would change the commands' environment, and so generate new secrets.
  return new ClusterSecrets(nameOf("secrets"), args, cluster.options);
}

export function declareOwnership(plan: StackPlan): Ownership {
  const { nameOf, names, labels, generations, ownership: record } = plan;
  const args = {
    record,
    volume: names.lease,
    generation: generations.ofVolume(names.lease),
    labels,
  };
  return new Ownership(nameOf("lease"), args, plan.link);
}

export function networkArgs(plan: StackPlan): ClusterNetworkArgs {
  const { names, settings, extension, labels, generations } = plan;
  return {
    networkName: names.network,
    subnet: settings.subnet,
    isOverlay: hasEngineList(settings),
    otherNetworks: extension.networks,
    labels,
    generationOf: (network) => generations.ofNetwork(network),
  };
}

/** @param parts all other parts of the cluster. */
export function declareProtection(
  plan: StackPlan,
  parts: readonly (pulumi.Resource | undefined)[],
): Protection {
  const { cluster, nameOf, settings, recorded } = plan;
  const protect = settings.protect || cluster.isProtected;
  // The `up` that lifts the protection could not delete it.
  const hasNotice = protect || recorded.resources.some(({ type }) => type === noticeType);
  const args = {
    teardown: teardownInput(plan),
    commandName: nameOf("packages"),
    noticeName: hasNotice ? nameOf("to-destroy-set-protect-false-and-run-up") : undefined,
    settings: settingsToRecord(plan),
  };
  return new Protection(nameOf("protection"), args, { ...optionsAfter(plan, ...parts), protect });
}

/** Declares the last step of a destroy, which removes what a killed `up` has created but not recorded. */
export function declareCleanup(plan: StackPlan): pulumi.Resource {
  const run = { delete: "cleanup", input: teardownInput(plan) };
  const transforms = plan.link.transforms ?? [];
  return runScript(plan.nameOf("cleanup"), run, { ...plan.cluster.options, transforms });
}

function teardownInput({ labels, engines, settings }: StackPlan): StoredTeardownInput {
  const pulumiStack = qualifiedStackName();
  return { labels, engines: storedEngines(engines), retainData: settings.retainData, pulumiStack };
}
