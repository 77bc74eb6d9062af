/** Refuses what would fail halfway, before any resource is declared. */
import * as pulumi from "@pulumi/pulumi";
import { retiredKeyErrors } from "../../../lib/cluster/preflight/retiredKeys.ts";
import type { ObservedCluster } from "../../../lib/cluster/observe/observedCluster.ts";
import { sharedClusterErrors } from "../../../lib/cluster/preflight/advertised.ts";
import { checkAdvertisingHost } from "../../../lib/cluster/preflight/advertisingHost.ts";
import { firstContactWarnings } from "../../../lib/cluster/preflight/firstContact.ts";
import { replacementError } from "../../../lib/cluster/preflight/replacements.ts";
import { serviceSubnetErrors } from "../../../lib/cluster/preflight/severalEngines.ts";
import { describePreflightErrors } from "../../../lib/cluster/preflight/singleEngine.ts";
import type { DesiredStack } from "../../../lib/cluster/desiredStack.ts";
import { providerOf, type RecordedState } from "../../../lib/cluster/state/recorded.ts";
import { select } from "../../../lib/cluster/state/resources.ts";
import { clientError } from "../../../lib/docker/client.ts";
import { answerTimeOf, type Engine, pingEngine } from "../../../lib/docker/engine.ts";
import { removedEngines, storedEngine } from "../../../lib/docker/storedEngines.ts";
import { byUsage, scriptLine } from "../../../lib/output/advice.ts";
import { emptyPassphraseError } from "../../../lib/pulumi/emptyPassphrase.ts";
import { withoutProject } from "../../../lib/pulumi/organization.ts";
import { printable } from "../../../lib/output/printable.ts";
import { matchesUrn } from "../../../lib/pulumi/pulumiCommand.ts";
import { commandType } from "../../../lib/naming/resourceTypes.ts";
import { newKey } from "../../../lib/serf/keyring.ts";
import { shellQuote } from "../../../lib/system/shellQuote.ts";
import type { Cluster } from "../../runtime/cluster.ts";
import type { Layer } from "../model/layer.ts";
import type { WantedStack } from "../model/stackPlan.ts";
import { knownValue } from "../../runtime/outputValues.ts";
import { pulumiCommand } from "../../runtime/pulumiInternals.ts";
import {
  configFile,
  isRefreshOrDestroy,
  isUnitTest,
  qualifiedStackName,
} from "../../runtime/runMode.ts";
import { unrollableErrors } from "../../../lib/migrations/busyboxMembers.ts";
import { undecidedPortErrors } from "../../../lib/migrations/publishedWorkloads.ts";

/** Refuses an empty passphrase on a CI runner, before any secret reaches the state or a plan. */
export function checkPassphrase(): void {
  if (isUnitTest() || isRefreshOrDestroy()) return;
  const error = emptyPassphraseError(configFile(), process.env);
  if (error !== undefined) throw new pulumi.RunError(error);
}

/** Refuses a `--replace` that would damage the cluster. No resource option forbids a replacement but allows a destroy. */
export async function checkReplacements(
  { provider }: Cluster,
  { resources }: RecordedState,
): Promise<void> {
  const { replaced } = pulumiCommand();
  if (replaced.length === 0 || isRefreshOrDestroy()) return;
  const isReplaced = (urn: string) => replaced.some((pattern) => matchesUrn(pattern, urn));
  const providerUrn = provider && (await knownValue(provider.urn));
  const isDeployed = resources.length > 0;
  const error = replacementError(
    resources.filter(({ urn }) => isReplaced(urn)),
    isDeployed && providerUrn !== undefined && isReplaced(providerUrn) ? providerUrn : undefined,
  );
  if (error !== undefined) throw new pulumi.RunError(error);
}

/**
 * Refuses what the state alone rules out: an upgrade that could not obey `maxUnavailable` or would close a port unasked, and
 * a new subnet for services.
 */
export function checkAgainstState(wanted: DesiredStack): void {
  if (isRefreshOrDestroy()) return;
  const { settings, recorded, agents } = wanted;
  refuse([
    ...unrollableErrors(settings, recorded.resources, agents.seed.container.image),
    ...undecidedPortErrors(settings, recorded.declared),
    ...serviceSubnetErrors(wanted),
  ]);
}

/** Refuses what the docker client or the engines cannot do at all. It runs before `reconcile`, which needs both. */
export async function checkEngines(wanted: WantedStack, layer: Layer<unknown>): Promise<void> {
  const { builder, settings, engines, agents, recorded } = wanted;
  if (!isRefreshOrDestroy()) {
    const usesClient =
      builder === "client" ||
      (settings.handlerFolder !== undefined && settings.swarm === "services") ||
      wanted.workloadImages.size > 0 ||
      (settings.hostAgent && settings.hostAgentIn === "process") ||
      layer.needsDockerClient;
    const clientErrors = usesClient ? await Promise.all(engines.map(clientError)) : [];
    refuse([...new Set(clientErrors)].filter((error) => error !== undefined));
    refuse([...new Set(await layer.findCapabilityErrors(agents))]);
    const { errors, warnings } = await checkAdvertisingHost(engines[0], settings, recorded);
    refuse(errors);
    warn(warnings);
  }
  const removals = removedEngines(recorded.engineHosts, engines).map((engine) =>
    engineRemovalErrors(engine, recorded),
  );
  refuse((await Promise.all(removals)).flat());
}

/**
 * Refuses a retired key, and what would split a cluster that the stack shares with others. Warns of a first contact.
 *
 * @param observed undefined in an offline preview.
 */
export async function checkKeysAndPeers(
  wanted: WantedStack,
  observed: ObservedCluster | undefined,
): Promise<void> {
  if (isRefreshOrDestroy()) return;
  const { cluster, settings, recorded } = wanted;
  const generator = select(recorded.resources, { type: commandType, role: "gossipKey" }).at(0);
  const { triggers = [], stdout } = (generator?.outputs ?? {}) as {
    triggers?: unknown[];
    stdout?: string;
  };
  const [rotation = settings.keyRotation] = triggers;
  // Any new key gets the same answer as the one that this `up` would generate.
  const key = settings.gossipKey ?? (rotation === settings.keyRotation ? undefined : newKey());
  // The generated key stays in the state if the `up` that brings a configured key fails at a later step.
  const generated = settings.encryptGossip && cluster.gossipKey === undefined ? stdout : undefined;
  refuse(await retiredKeyErrors(key ?? generated, wanted, observed));
  if (observed === undefined) return;
  refuse(await sharedClusterErrors(settings, observed, key));
  warn(firstContactWarnings(settings, observed));
}

export function refuse(errors: readonly string[]): void {
  if (errors.length > 0) throw new pulumi.RunError(describePreflightErrors(errors));
}

export function warn(warnings: readonly string[]): void {
  for (const warning of warnings) void pulumi.log.warn(printable(warning));
}

async function engineRemovalErrors(
  engine: Engine,
  { resources }: RecordedState,
): Promise<string[]> {
  try {
    await pingEngine(engine, answerTimeOf(engine));
    return [];
  } catch (error) {
    const { name, host } = storedEngine(engine)!;
    const provider = providerOf(resources, name)!.urn;
    // The URN of a resource with a parent has a dollar sign.
    const argument = provider.includes("$") ? shellQuote(provider) : provider;
    return [
      `engines has no ${name} any more, but ${host} does not answer, so what the stack has there cannot be removed ` +
        `(${(error as Error).message}); start that engine, or, if it is lost permanently, drop it from the state with ` +
        `\`${byUsage(scriptLine("pulumi", "state"), "pulumi state")} delete --stack ${withoutProject(qualifiedStackName())} --yes --target-dependents ${argument}\`, and its node from ` +
        "the Swarm with `docker node rm --force`",
    ];
  }
}
