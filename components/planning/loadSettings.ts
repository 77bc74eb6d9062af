import * as pulumi from "@pulumi/pulumi";
import { join } from "node:path";
import { recordedVariables } from "../../lib/cluster/containers/userContainer.ts";
import type { RecordedState } from "../../lib/cluster/state/recorded.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { engineInfo, whyEngineIsRemote } from "../../lib/docker/engineInfo.ts";
import { githubRunner } from "../../lib/system/githubRunner.ts";
import { buildContext } from "../../lib/serf/image.ts";
import { advertiseWarnings } from "../../lib/settings/advertiseRules.ts";
import { type Allocation, auto, type UsedAddresses } from "../../lib/settings/allocate.ts";
import { withAutoPorts } from "../../lib/settings/autoPorts.ts";
import { findHandlers } from "../../lib/settings/handlers.ts";
import {
  localFileFacts,
  localFileWarnings,
  secretMountWarnings,
} from "../../lib/settings/localSources.ts";
import { memberListWarnings } from "../../lib/settings/memberLists.ts";
import { hostAgentWarnings } from "../../lib/settings/rules.ts";
import { parseSettings, readConfigured, SettingsError } from "../../lib/settings/settings.ts";
import type { DeploymentFacts, Settings } from "../../lib/settings/types.ts";
import type { Cluster } from "../runtime/cluster.ts";
import { isEngineReachable } from "./observe.ts";
import { isUnitTest } from "../runtime/runMode.ts";

const allocated = ["subnet", "gossipPort", "rpcPort"] as const satisfies (keyof Allocation)[];

/** A stack's configuration, with the facts about this machine and the engines that its validation needs. */
export interface SettingsSource {
  readonly isReachable: boolean;
  /** Whether the subnet or a port is still to be chosen, and the engine can say which are in use. */
  readonly needsAddresses: boolean;
  /** @throws pulumi.RunError with every error of the configuration. */
  readonly parse: (used?: UsedAddresses) => Settings;
  readonly warningsAbout: (settings: Settings) => string[];
}

export async function loadSettings(
  cluster: Cluster,
  recorded: RecordedState,
): Promise<SettingsSource> {
  const { values, locate = (error: string) => error } = cluster.configuration;
  const { isReachable, facts } = await readFacts(cluster, recorded);
  const { allocation } = recorded;
  const { autoPorts } = withAutoPorts(readConfigured(values), cluster.stack);
  const hasUnallocated =
    allocated.some((key) => (values[key] || auto) === auto && allocation[key] === undefined) ||
    Object.keys(autoPorts).some((key) => allocation.autoPorts?.[key] === undefined);
  const parse = (taken?: UsedAddresses) => {
    try {
      return parseSettings(values, { ...facts, taken });
    } catch (error) {
      if (!(error instanceof SettingsError)) throw error;
      // Pulumi prints a `RunError` without a stack trace.
      throw new pulumi.RunError(new SettingsError(error.errors.map(locate)).message);
    }
  };
  const warningsAbout = (settings: Settings) => [
    ...advertiseWarnings(settings),
    ...hostAgentWarnings(settings),
    ...localFileWarnings(settings),
    ...secretMountWarnings(settings, cluster.engines, facts.secretFileIn),
    ...memberListWarnings(settings),
  ];
  return { isReachable, needsAddresses: hasUnallocated && isReachable, parse, warningsAbout };
}

async function readFacts(cluster: Cluster, recorded: RecordedState) {
  const { values, isSecret, fileErrors } = cluster.configuration;
  const { engines } = cluster;
  const isReachable = !isUnitTest() && (await areEnginesReachable(cluster));
  const tlsKeys = engines.flatMap(({ address: { certPath } }) =>
    certPath ? [join(certPath, "key.pem")] : [],
  );
  const builtIn = join(buildContext, "handlers");
  const scripts = findHandlers(builtIn, values["handlerFolder"]);
  const facts: DeploymentFacts = {
    stack: cluster.stack,
    platform: process.platform,
    handlerFiles: scripts.files,
    fileErrors: [...fileErrors, ...scripts.errors],
    engine: engines[0].address,
    ...(isReachable
      ? {
          elsewhere: await whyEngineIsRemote(engines[0]),
          needsHostProcess:
            recorded.hostAgentIn === "process" || (await engineInfo(engines[0])).remapsUsers,
        }
      : { recordedHostAgentIn: recorded.hostAgentIn }),
    killsProcesses: githubRunner(process.env) === "self-hosted",
    recorded: recorded.allocation,
    isSecret,
    deployedVariables: new Set(
      recorded.resources.flatMap(({ outputs }) => recordedVariables(outputs)),
    ),
    hasUnknownKey: cluster.gossipKey !== undefined && values["gossipKey"] === undefined,
    autonaming: pulumi.runtime.allConfig()["pulumi:autonaming"],
    ...localFileFacts(tlsKeys),
  };
  return { isReachable, facts };
}

async function areEnginesReachable(cluster: Cluster): Promise<boolean> {
  const answers = cluster.engines.map((engine) =>
    isEngineReachable(engine, adviceOn(engine, cluster)),
  );
  return (await Promise.all(answers)).every(Boolean);
}

function adviceOn(
  { name }: Engine,
  { configuration, adviceOnEngine }: Cluster,
): string | undefined {
  if (name !== undefined)
    return "Start that engine, or, if it is lost permanently, remove it from engines.";
  const isSwarm = configuration.values["swarm"] === "services";
  return isSwarm ? "If the Swarm has another manager, name it in dockerHost." : adviceOnEngine;
}
