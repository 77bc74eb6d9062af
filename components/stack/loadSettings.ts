import { existsSync, statSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { join } from "node:path";
import { type Allocation, auto, type UsedAddresses, together } from "../../lib/settings/allocate.ts";
import { reserve, readUsedAddresses } from "../../lib/cluster/observe/taken.ts";
import { expandHome, buildContext, secretFileIn } from "../../lib/serf/image.ts";
import type { Owner } from "../../lib/naming/labels.ts";
import { chosenEngine } from "../../lib/docker/context.ts";
import { engineElsewhere } from "../../lib/docker/engineInfo.ts";
import { onEach } from "../../lib/docker/scope.ts";
import { UserError } from "../../lib/host/errors.ts";
import { forReader } from "../../lib/host/wording.ts";
import { type RecordedState, recordedOwner } from "../../lib/cluster/state/recorded.ts";
import { appNotes, appWarnings } from "../../lib/settings/apps/rules.ts";
import type { Engine } from "../../lib/settings/engines.ts";
import { findHandlers } from "../../lib/settings/handlers.ts";
import { configuredEngines, parseSettings, SettingsError } from "../../lib/settings/settings.ts";
import type { DeploymentFacts, Settings } from "../../lib/settings/types.ts";
import type { Cluster } from "./cluster.ts";
import { reachesEngine } from "./preflight.ts";
import { isUnitTest } from "./runMode.ts";

const allocated = ["subnet", "gossipPort", "rpcPort"] as const satisfies (keyof Allocation)[];

/** @throws pulumi.RunError, which Pulumi prints without a stack trace, with every fault of the configuration. */
export async function loadSettings(cluster: Cluster, recorded: RecordedState) {
  const { values, isSecret, faults } = cluster.configuration;
  try {
    const engine = chosenEngine();
    const engines = configuredEngines(values);
    const isReached = !isUnitTest() && (await reachesEngines(cluster, engines));
    // Where users keep the passphrase of the state and the keys to the engines, if they have chosen that themselves.
    const passphrase = process.env["PULUMI_CONFIG_PASSPHRASE_FILE"];
    const secretFiles = [
      ...(passphrase ? [passphrase] : []),
      ...[engine, cluster.engine, ...engines].flatMap((one) =>
        one?.certPath ? [join(one.certPath, "key.pem")] : [],
      ),
    ];
    const ownSecretFileIn = (folder: string, dockerfile?: string) =>
      secretFileIn(expandHome(folder), secretFiles, dockerfile);
    const builtIn = join(buildContext, "handlers");
    const scripts = findHandlers(builtIn, values["handlerFolder"], ownSecretFileIn);
    const place: DeploymentFacts = {
      stack: cluster.stack,
      platform: process.platform,
      handlerFiles: scripts.files,
      fileErrors: [...faults, ...scripts.faults],
      engine,
      ...(isReached
        ? { elsewhere: await engineElsewhere() }
        : { recordedHostAgentIn: recorded.hostAgentIn }),
      recorded: recorded.allocation,
      isSecret,
      autonaming: pulumi.runtime.allConfig()["pulumi:autonaming"],
      sizeOf: (path) => {
        const place = expandHome(path);
        if (!existsSync(place)) return undefined;
        const found = statSync(place);
        return found.isDirectory() ? "folder" : found.isFile() ? found.size : undefined;
      },
      secretFileIn: ownSecretFileIn,
    };
    const parse = (taken?: UsedAddresses) => parseSettings(values, { ...place, taken });
    const isLeftToUs = allocated.some(
      (key) => (values[key] || auto) === auto && recorded.allocation[key] === undefined,
    );
    const owner = recordedOwner(cluster, recorded);
    const settings = isLeftToUs && isReached ? await parseWithChoice(parse, owner) : parse();
    for (const warning of appWarnings(settings)) void pulumi.log.warn(forReader(warning));
    for (const note of appNotes(settings)) void pulumi.log.info(note);
    return { settings, isReached };
  } catch (error) {
    const isSentence = error instanceof SettingsError || error instanceof UserError;
    throw isSentence ? new pulumi.RunError(error.message) : error;
  }
}

async function reachesEngines(cluster: Cluster, engines: readonly Engine[]): Promise<boolean> {
  if (engines.length > 0) {
    const advice = "Start that engine, or, if it is lost for good, take it out of engines.";
    return (await onEach(engines, () => reachesEngine(undefined, advice))).every(Boolean);
  }
  const isSwarm = cluster.configuration.values["swarm"] === "services";
  const advice = isSwarm && "If the Swarm has another manager, name it in dockerHost.";
  return await reachesEngine(cluster.engine, advice || cluster.adviceOnEngine);
}

async function parseWithChoice(parse: (taken: UsedAddresses) => Settings, owner: Owner): Promise<Settings> {
  if (pulumi.runtime.isDryRun()) return parse(await readUsedAddresses(owner));
  // What was reserved first: a run that has ended since then has its network on the engine.
  return await reserve(async (reserved) => parse(together(reserved, await readUsedAddresses(owner))));
}
