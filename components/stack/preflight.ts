import * as pulumi from "@pulumi/pulumi";
import type { FallbackImages } from "../../lib/serf/image.ts";
import { specLabel } from "../../lib/naming/labels.ts";
import { dockerProviderType } from "../../lib/naming/resourceTypes.ts";
import { containerArgs } from "../../lib/cluster/containers/args.ts";
import { describeContainer } from "../../lib/cluster/containers/description.ts";
import { startStranded, strandedAmong } from "../../lib/cluster/containers/lifecycle.ts";
import { isFormed } from "../../lib/cluster/swarm/convergence.ts";
import { recreationReasons } from "../../lib/cluster/observe/generations.ts";
import { observeCluster } from "../../lib/cluster/observe/observe.ts";
import { describeEdits, recreationNote, type ObservedCluster } from "../../lib/cluster/observe/observedCluster.ts";
import { EngineError, pingEngine } from "../../lib/docker/api.ts";
import { chosenEngine } from "../../lib/docker/context.ts";
import { engineFacts } from "../../lib/docker/engineInfo.ts";
import type { FoundContainer, FoundVolume, Inventory } from "../../lib/docker/found.ts";
import type { EngineHost } from "../../lib/docker/host.ts";
import { answerTime, listVolumes } from "../../lib/docker/inventory.ts";
import { type NamedEngine, onEach, onEngine, removedFrom } from "../../lib/docker/scope.ts";
import { forReader } from "../../lib/host/wording.ts";
import { hostView } from "../../lib/cluster/membership/views.ts";
import { checkNeighbourTable } from "../../lib/cluster/neighbourTable/check.ts";
import { containersOf, specOf } from "../../lib/cluster/plan/agents.ts";
import { dockerErrors } from "../../lib/apps/preflight.ts";
import {
  checkPreviousEngine,
  checkPreviousEngines,
  findSeveralEnginesErrors,
  findSwarmErrors,
} from "../../lib/cluster/preflight/severalEngines.ts";
import {
  describePreflightErrors,
  findSingleEngineErrors,
  type WantedStack,
} from "../../lib/cluster/preflight/singleEngine.ts";
import { offlineEngine, offlineVariable } from "../../lib/cluster/preflight/offline.ts";
import { engineProvider } from "../../lib/cluster/state/recorded.ts";
import type { Cluster } from "./cluster.ts";
import { readResources } from "./identity.ts";
import { ownInventory } from "./ownInventory.ts";
import { isReadOnlyRun, isRefreshOrDestroy } from "./runMode.ts";

export interface Wanted extends WantedStack {
  readonly cluster: Cluster;
  readonly fallbacks: FallbackImages;
}

/** Looks at the engines, the host and the cluster, and refuses with every obstacle what would fail halfway. */
export async function observeStack(wanted: Wanted): Promise<ObservedCluster> {
  const { swarm, engines } = wanted.settings;
  if (swarm === "services") return await lookAtServices(wanted);
  return engines.length > 0 ? await lookAtEngines(wanted) : await lookAtEngine(wanted);
}

/** Refuses what the docker client, or this kind of engine, would fail at halfway. */
export async function checkDocker(wanted: Wanted, buildsByClient: boolean): Promise<void> {
  if (!isRefreshOrDestroy()) refuse(await dockerErrors(wanted, buildsByClient));
}

function refuse(obstacles: readonly string[]): void {
  if (obstacles.length > 0) throw new pulumi.RunError(describePreflightErrors(obstacles));
}

function warn(warnings: readonly string[]): void {
  for (const warning of warnings) void pulumi.log.warn(forReader(warning));
}

/** @param advice a sentence that ends the message if the engine does not answer, with which an `up` fails. */
export async function reachesEngine(
  configured: EngineHost | undefined,
  advice?: string,
): Promise<boolean> {
  const isPreview = pulumi.runtime.isDryRun();
  if (isPreview && (process.env[offlineVariable] || configured?.host === offlineEngine))
    return false;
  try {
    await engineFacts();
    return true;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const { source, host } =
      configured === undefined
        ? (chosenEngine() ?? { source: "The Docker engine's default", host: "the local socket" })
        : { source: "dockerHost", host: configured.host };
    const reason =
      advice === undefined ? error.message : `${error.message.replace(/\.?$/, ".")} ${advice}`;
    const fault = `${source} is ${host}, but no Docker engine answers there: ${reason}`;
    if (!isPreview) throw new pulumi.RunError(fault);
    await pulumi.log.warn(
      `${fault}\nThe configuration is compared with the state alone; this preview does not show drift on the ` +
        "engine.",
    );
    return false;
  }
}

async function lookAtEngine(wanted: Wanted): Promise<ObservedCluster> {
  const { settings, owner, recorded } = wanted;
  const [inventory, table] = await Promise.all([
    ownInventory(owner, settings),
    checkNeighbourTable(settings, owner.labels),
  ]);
  const former = await checkPreviousEngine(recorded, inventory);
  refuse([...(await findSingleEngineErrors(wanted, inventory)), ...table.obstacles, ...former.obstacles]);
  warn([...table.warnings, ...former.warnings]);
  return { ...(await lookAtMembers(wanted, inventory)), table: table.generation };
}

async function lookAtMembers(
  { settings, names, agents }: Wanted,
  inventory: Inventory,
): Promise<ObservedCluster> {
  const wanted = containersOf(agents);
  const snapshot = await observeCluster(inventory, {
    host: hostView(names, settings.rpcPort),
    guests: settings.guests,
    // A container with another spec is replaced anyway.
    expectedFor: ({ name, labels }: FoundContainer) => {
      const container = wanted.get(name);
      const isAsWanted = container && specOf(container) === labels[specLabel];
      return isAsWanted ? containerArgs(name, describeContainer(container), {}) : undefined;
    },
  });
  const { drifted = [], host } = snapshot;
  const ofHost = host === undefined ? [] : [[host.name, host.faults] as const];
  for (const [name, edits] of [...drifted, ...ofHost]) {
    if (edits.length === 0) continue;
    const reasons = recreationReasons(edits);
    void pulumi.log.info(
      reasons.length > 0
        ? recreationNote(name, reasons)
        : `${name} gets its process limit back: ${describeEdits(edits)}`,
    );
  }
  return snapshot;
}

export async function volumesOn(engines: readonly NamedEngine[]): Promise<FoundVolume[]> {
  return engines.length === 0 ? [] : (await onEach(engines, () => listVolumes())).flat();
}

/** Also at those that have been taken out of the setting `engines`. */
async function lookAtEngines(wanted: Wanted): Promise<ObservedCluster> {
  const { cluster, settings, owner, recorded } = wanted;
  const former = removedFrom(recorded.engineHosts, settings.engines);
  const silent = await Promise.all(former.map((engine) => engineRemovalErrors(engine, cluster)));
  refuse(silent.flat());
  const found = await ownInventory(owner, settings, former);
  const { obstacles, warnings } = await checkPreviousEngines(settings, recorded, found.containers);
  refuse(obstacles);
  warn(warnings);
  const inventory = await withStranded(found);
  refuse(await findSeveralEnginesErrors(wanted, inventory));
  return await lookAtMembers(wanted, inventory);
}

/** Starts what its engine could not start, and takes it for running; a preview only says so. */
async function withStranded(inventory: Inventory): Promise<Inventory> {
  const stranded = await strandedAmong(inventory.containers);
  if (stranded.length === 0) return inventory;
  const isPreview = isReadOnlyRun();
  const names = stranded.map(({ name }) => name).join(", ");
  void pulumi.log.info(
    `Docker did not start these again when their host came back: ${names}. ` +
      (isPreview ? "The next `up` does." : "Doing that now."),
  );
  const started = isPreview ? stranded : await startStranded(stranded);
  return {
    ...inventory,
    containers: inventory.containers.map((one) =>
      started.includes(one) ? { ...one, isRunning: true, state: "running" } : one,
    ),
  };
}

async function engineRemovalErrors(
  engine: NamedEngine,
  { resourcePrefix }: Cluster,
): Promise<string[]> {
  try {
    await onEngine(engine, () => pingEngine(answerTime));
    return [];
  } catch (error) {
    const { name, host } = engine;
    const resource = `${dockerProviderType}::${resourcePrefix}${engineProvider}${name}`;
    const { urn: provider } = (await readResources()).find(({ urn }) => urn.endsWith(resource))!;
    return [
      `engines has no ${name} any more, but ${host} does not answer, so what the stack has there cannot be removed ` +
        `(${(error as Error).message}); start that engine, or, if it is lost for good, drop it from the state with ` +
        `\`npm run pulumi -- state delete --stack ${pulumi.getStack()} --yes --target-dependents ${provider}\`, and its node from ` +
        "the Swarm with `docker node rm --force`",
    ];
  }
}

async function lookAtServices(wanted: Wanted): Promise<ObservedCluster> {
  const { settings, owner, recorded } = wanted;
  const { formation } = recorded;
  const [inventory, hasFormed] = await Promise.all([
    ownInventory(owner, settings),
    formation && isFormed(formation),
  ]);
  refuse(await findSwarmErrors(wanted, inventory));
  return { inventory, hasFormed };
}
