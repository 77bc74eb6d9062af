/** Loads a cluster of another program with its arguments and its Docker engine, whether or not it runs. */
import { join } from "node:path";
import { offlineEngine } from "../../lib/cluster/preflight/offline.ts";
import {
  deployedEngine,
  readRecordedState,
  recordedOwner,
} from "../../lib/cluster/state/recorded.ts";
import { resourcesOfCluster } from "../../lib/cluster/state/resources.ts";
import { clientEngine } from "../../lib/docker/engine.ts";
import type { EngineHost } from "../../lib/docker/host.ts";
import { listContainers } from "../../lib/docker/inventory.ts";
import { clusterLabel, project } from "../../lib/naming/names.ts";
import { clusterType, type RecordedResource } from "../../lib/naming/resourceTypes.ts";
import { partsOf } from "../../lib/naming/urn.ts";
import { factsOf, factsVariable, parseFacts } from "../../lib/review/facts.ts";
import { parsePreview, reasonOf } from "../../lib/review/preview.ts";
import { configurationOf, secretArguments } from "../../lib/settings/arguments.ts";
import { UserError } from "../../lib/system/errors.ts";
import { readText } from "../../lib/system/localFiles.ts";
import { CommandError } from "../../lib/system/run.ts";
import { withTemporaryFolder } from "../../lib/system/writtenFiles.ts";
import { runPulumi } from "../backend/runPulumi.ts";
import { isCalled, selectCluster } from "./clusters.ts";
import { enginesOf } from "./engineOfStack.ts";
import { stackSettings } from "./settings.ts";
import { currentProject } from "./owner.ts";
import { readSelectedState, type Stack } from "./state.ts";

interface DeclaredCluster {
  /** The value of its label `serf.stack`. */
  readonly label: string;
  /** Its name in the program. */
  readonly name: string;
  readonly args: Readonly<Record<string, unknown>>;
  /** Undefined if it is not known. */
  readonly address: EngineHost | undefined;
}

/**
 * Takes the cluster from the selected stack's state, or else from a preview, since a restore precedes the first `up`.
 *
 * @param named as for {@link selectCluster}.
 */
export async function loadDeclaredCluster(named: string | undefined): Promise<Stack> {
  const { resources: all } = await readSelectedState();
  const recorded = clustersIn(all, (label) => deployedEngine(resourcesOfCluster(all, label)));
  const deployed = recorded.filter(({ address }) => address !== undefined);
  const exists = deployed.some(({ label }) => isCalled(label, named));
  const cluster = choose(exists ? deployed : await previewClusters(), named);
  const { label: stack, name, args } = cluster;
  const resources = exists ? resourcesOfCluster(all, stack) : [];
  const plainArgs = Object.entries(args).filter(([key]) => !secretArguments.includes(key));
  // Its `up` reports any errors.
  const configured = configurationOf(Object.fromEntries(plainArgs), () => undefined);
  const values = Object.entries({ ...(await engineSettingsOf(cluster, resources)), ...configured });
  const settings = stackSettings(
    Object.fromEntries(values.map(([key, value]) => [`${project}:${key}`, { value }])),
  );
  const engines = await enginesOf(stack, settings);
  const resourcePrefix = `${name}-`;
  return { ...engines, stack, settings, resources, exists, resourcePrefix, env: process.env };
}

function clustersIn(
  all: readonly RecordedResource[],
  addressOf: (label: string) => EngineHost | undefined,
): DeclaredCluster[] {
  return all
    .filter(({ type }) => type === clusterType)
    .map(({ urn, inputs = {} }) => {
      const { stack, name } = partsOf(urn);
      const label = clusterLabel(stack, name);
      return { label, name, args: inputs, address: addressOf(label) };
    });
}

function choose(clusters: readonly DeclaredCluster[], named: string | undefined): DeclaredCluster {
  const labels = clusters.map(({ label }) => label);
  if (labels.some((label) => isCalled(label, named)))
    return clusters[labels.indexOf(selectCluster(labels, named))]!;
  const problem = named === undefined ? "no cluster" : `no cluster ${named}`;
  const others = labels.length > 0 ? `, but only ${labels.join(", ")}` : "";
  throw new UserError(
    `The selected stack has ${problem}${others}; select another stack with \`pulumi stack select\`.`,
  );
}

function previewClusters(): Promise<DeclaredCluster[]> {
  return withTemporaryFolder(async (folder) => {
    const file = join(folder, "facts");
    const env = { ...process.env, [factsVariable]: file };
    const args = ["preview", "--json", "--show-sames"];
    const text = await runPulumi(args, env, { timeout: 600_000 }).catch(explainFailedPreview);
    const declared = (parsePreview(text)?.steps ?? []).flatMap(({ urn, newState }) =>
      newState ? { ...newState, urn } : [],
    );
    const engines = factsOf({ facts: parseFacts(readText(file) ?? "") }, "engine");
    return clustersIn(
      declared,
      (label) => engines.find(({ cluster }) => cluster === label)?.address,
    );
  });
}

function explainFailedPreview(error: unknown): never {
  if (!(error instanceof CommandError)) throw error;
  const reason = reasonOf(parsePreview(error.stdout) ?? {}, error.stderr || error.message);
  throw new UserError(
    `The cluster is not up, so \`pulumi preview\` has to find it, but fails: ${reason}`,
  );
}

/** Empty for the docker client's engine, which may be the recorded one under another address. */
async function engineSettingsOf(
  { label, address }: DeclaredCluster,
  resources: readonly RecordedResource[],
): Promise<Record<string, string>> {
  if (address === undefined || address.host === offlineEngine) {
    throw new UserError(
      `The Docker engine of cluster ${label} is not known yet; first create its machine with \`pulumi up --target\`.`,
    );
  }
  const client = clientEngine();
  if (address.host === client.address.host) return {};
  const { labels } = recordedOwner(
    { project: currentProject(), stack: label },
    readRecordedState(resources),
  );
  const running = resources.length > 0 ? await listContainers(client, labels).catch(() => []) : [];
  if (running.length > 0) return {};
  return { dockerHost: address.host, dockerCertPath: address.certPath ?? "" };
}
