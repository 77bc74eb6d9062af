/** Starts the host agent as a process, or applies a change to the running agent. */
import { existsSync } from "node:fs";
import { readFile, writeFile, mkdir, readlink, rename, rm, symlink } from "node:fs/promises";
import { basename, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { getFiles } from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { parseJson } from "../../system/json.ts";
import { tryReadFile } from "../../system/optionalFiles.ts";
import { atMostEvery, poll } from "../../system/poll.ts";
import { type AgentOptions, differsOnlyInReloadable, groupConfig } from "../../serf/config.ts";
import { keyringFile, noKey, parseKeyring } from "../../serf/keyring.ts";
import {
  agentFiles,
  readRunningAgent,
  logTail,
  runningHostAgent,
  startAgent,
  stopAgent,
  binaryName,
} from "../../serf/process.ts";
import {
  isForeignAgentInClone,
  stopStackAgent,
  agentIn,
  removeAgentFolder,
} from "../../serf/stackAgent.ts";
import { type AgentStart, startArguments, gossipEndpoint } from "../../serf/start.ts";
import type { StopMode } from "../../serf/stop.ts";
import { type Labels, roleLabel } from "../../naming/labels.ts";
import type { Member } from "../../serf/members.ts";
import { failIfSeedKeepsExiting, logsOfExited, removeContainers } from "../containers/lifecycle.ts";
import { listContainers, listOwnContainers } from "../../docker/inventory.ts";
import { withContainer } from "../../docker/temporary.ts";
import { printNote } from "../../output/printable.ts";
import type { Secrets } from "../configuration/configurations.ts";
import { recordDeclaredTags, reloadHostAgent } from "../membership/hostReload.ts";
import { ownAddressAdvice } from "../membership/peers.ts";
import { withAgent, type HostView, membersSeenBy } from "../membership/views.ts";
import type { Loaded } from "../results/relay.ts";

export interface HostAgentInput
  extends
    Required<Omit<AgentStart, "options" | "advertised">>,
    Pick<AgentStart, "options" | "advertised">,
    Secrets {
  /** The `options` with those that a reload applies. Default: none. */
  readonly agent?: AgentOptions;
  /** The folder of the agent's files, relative to the working directory. */
  readonly dir: string;
  readonly tags: Readonly<Record<string, string>>;
  /** The image from which the Serf binary is copied. */
  readonly image: string;
  /** `host:port` of the gossip port of a member, reachable from the host. */
  readonly join: string;
  /** Whether the agent starts before every other member. */
  readonly isFirst: boolean;
  /** The loopback port of the agent's RPC. */
  readonly rpcPort: number;
  /** The labels of temporary objects on the engine. */
  readonly labels: Labels;
  /** Seconds until the agent must have joined. */
  readonly timeout: number;
  /** Recorded with the process. A new generation restarts the agent. */
  readonly generation: string;
}

/**
 * Reloads a running agent if that is enough to apply the change, and otherwise restarts the agent, even if it runs in
 * another clone. Returns when the agent sees another live member, or itself if it is the first member.
 */
export async function startHostAgent(engine: Engine, input: HostAgentInput): Promise<void> {
  const files = agentFiles(resolve(input.dir));
  const config = configOf(input);
  const startup = { ...input, args: startArguments(input) };
  const view: HostView = { kind: "host", name: input.name, dir: files.dir, rpcPort: input.rpcPort };
  const previousConfig = await readFile(files.config, "utf8").catch(() => "{}");
  // If no container ran when the key changed, no rotation has brought it to this agent.
  const keys = parseKeyring(await readFile(files.keyring, "utf8").catch(() => undefined));
  if (
    (keys[0] ?? noKey) === input.gossipKey &&
    runningHostAgent(files.dir)?.isAsStarted(startup) &&
    differsOnlyInReloadable(previousConfig, config)
  ) {
    await reloadHostAgent(view, config);
  } else {
    await stopExistingAgents(engine, input);
    await provideBinary(engine, input.image, files.dir, input.labels);
    // Not written after a reload: a running agent updates its keyring itself when the key rotates.
    await writeFile(files.keyring, keyringFile([input.gossipKey]), { mode: 0o600 });
    await writeFile(files.token, input.rpcToken, { mode: 0o600 });
    await recordDeclaredTags(files.dir, input.tags);
    await startAgent(files, config, startup);
  }
  await writeFile(files.client, clientScript(input.rpcPort), { mode: 0o700 });
  await awaitJoin(engine, input, view);
}

function configOf({
  tags,
  agent = {},
  join,
  rpcPort,
  gossipKey,
  rpcToken,
}: HostAgentInput): string {
  const keyringPath = gossipKey === noKey ? "" : basename(agentFiles(".").keyring);
  return groupConfig({ tags, join: [join], agent }, rpcToken, { rpcPort, keyringPath });
}

/** What the host agent has been given; undefined unless it runs in this folder. */
export function loadedByHostAgent(dir: string): Loaded | undefined {
  if (readRunningAgent(dir) === undefined) return undefined;
  const files = agentFiles(dir);
  const read = (file: string) =>
    (parseJson(tryReadFile(file) ?? "") ?? {}) as Record<string, string>;
  const LogLevel = read(files.config)["log_level"] ?? "";
  return {
    Tags: read(files.declaredTags),
    EventHandlers: [],
    LogLevel,
    Edition: "",
    Templates: null,
  };
}

/** Whether the running agent is as {@link startHostAgent} leaves it for this input. */
export function runsAsDeclared(dir: string, input: HostAgentInput): boolean {
  const config = parseJson(tryReadFile(agentFiles(dir).config) ?? "") as object | undefined;
  // The file has the member's own tags too.
  const found = { ...config, tags: loadedByHostAgent(dir)?.Tags };
  const isAsStarted = runningHostAgent(dir)?.isAsStarted({ ...input, args: startArguments(input) });
  return isAsStarted === true && isDeepStrictEqual(found, JSON.parse(configOf(input)));
}

/** Stops the stack's agent wherever it runs. */
async function stopExistingAgents(engine: Engine, input: HostAgentInput): Promise<void> {
  const agents = await stopStackAgent({ ...input, token: () => input.rpcToken });
  const foreign = agents.find(isForeignAgentInClone);
  if (foreign !== undefined) {
    const { name, pid } = foreign;
    throw new Error(
      `The folder ${input.dir} is in use by ${name}, process ${pid}, which has the RPC token of another stack with this name, ` +
        `in another state. Stop that stack first; if its state is lost, end the agent with \`kill ${pid}\`.`,
    );
  }
  for (const { name, dir = "another folder", belonging, isHere, isAbandoned } of agents) {
    if (belonging !== "own" || isHere || isAbandoned) continue;
    printNote(
      `${name} ran in ${dir}, and now runs in this clone. If both clones bring this stack up, set hostAgentIn to ` +
        "container, and it stays where it is.",
    );
  }
  const containers = await listOwnContainers(engine, input.labels);
  await removeContainers(
    engine,
    containers.filter(({ labels }) => labels[roleLabel] === "host"),
  );
}

/** A Serf CLI wrapper for users that sets this agent's RPC address and token. */
const clientScript = (rpcPort: number) => `#!/bin/sh
dir=$(dirname "$0")
SERF_RPC_ADDR=127.0.0.1:${rpcPort}
SERF_RPC_AUTH=$(cat "$dir/rpc-token")
export SERF_RPC_ADDR SERF_RPC_AUTH
exec "$dir/serf-binary" "$@"
`;

/** Milliseconds between two attempts to join; the agent itself uses the same interval. */
const joinInterval = 1000;

async function awaitJoin(engine: Engine, input: HostAgentInput, view: HostView): Promise<void> {
  const { dir } = view;
  const ownName = input.advertised?.memberName ?? input.name;
  // The first member is in the cluster by itself.
  const provesJoin = ({ name, status }: Member) =>
    status === "alive" && (input.isFirst || name !== ownName);
  const hasJoined = async () => {
    if ((await membersSeenBy(view, 2000).catch(() => [])).some(provesJoin)) return true;
    if (readRunningAgent(dir) !== undefined) return false;
    throw new Error(`The host agent has exited. Its log ends:\n${await logTail(dir)}`);
  };
  // An agent only tries to join at startup. If all other members have been recreated since, the agent must be told
  // to join again.
  const join = async () => {
    await failIfSeedKeepsExiting(engine, input.labels).catch(async (error: unknown) => {
      await stopAgent(dir);
      throw error;
    });
    await withAgent(view, (agent) => agent.join([input.join], false, 5000)).catch(() => undefined);
  };
  const between = atMostEvery(joinInterval, join);
  if (
    await poll(hasJoined, { until: Boolean, timeout: input.timeout * 1000, interval: 50, between })
  )
    return;
  const log = await logTail(dir);
  await stopAgent(dir);
  const seeds = await listContainers(engine, { ...input.labels, [roleLabel]: "seed" });
  throw new Error(
    `The host agent did not join through ${input.join} within ${input.timeout} s. Its log ends:\n${log}` +
      (await logsOfExited(
        engine,
        seeds.map(({ name }) => name),
      )) +
      (input.advertised ? `\n${ownAddressAdvice(input.advertised.address)}` : ""),
  );
}

/** Identifies a stack's agent on this host, and proves that the agent belongs to the stack. */
export type HostAgentIdentity = Pick<
  HostAgentInput,
  "dir" | "name" | "address" | "port" | "rpcToken"
>;

/** Stops the agent, in whichever clone it runs, and removes its files. By default it leaves the cluster first. */
export async function stopHostAgent(
  engine: Engine,
  input: HostAgentIdentity | Pick<HostAgentInput, "dir">,
  mode?: StopMode,
): Promise<void> {
  // When a container replaces the process, only the folder is known.
  const hasIdentity = "rpcToken" in input;
  const agents = await stopStackAgent(
    hasIdentity ? { ...input, token: () => input.rpcToken } : agentIn(engine, input.dir),
    mode,
  );
  if (!agents.some(isForeignAgentInClone)) await removeAgentFolder(input.dir);
  const endpoint = hasIdentity ? `-bind=${gossipEndpoint(input)}` : "";
  for (const { name, pid, belonging, args } of agents) {
    if (belonging !== "unknown" || !args.includes(endpoint)) continue;
    printNote(
      `An agent named ${name}, process ${pid}, keeps running, since nothing shows that it belongs to this stack. ` +
        `If it does, end it with \`kill ${pid}\`, as its user or as root.`,
    );
  }
}

/** Copies the Serf binary from an image into an agent's folder if it is missing, and removes the previous binary. */
export async function provideBinary(
  engine: Engine,
  image: string,
  dir: string,
  labels: Labels,
): Promise<void> {
  const { binary } = agentFiles(dir);
  const fileName = binaryName(image);
  await mkdir(dir, { recursive: true, mode: 0o700 });
  if (!existsSync(resolve(dir, fileName)))
    await copyBinary(engine, image, resolve(dir, fileName), labels);
  const previousTarget = await readlink(binary).catch(() => undefined);
  if (previousTarget === fileName) return;
  await rm(binary, { force: true });
  await symlink(fileName, binary);
  if (previousTarget !== undefined) await rm(resolve(dir, previousTarget), { force: true });
}

async function copyBinary(
  engine: Engine,
  image: string,
  path: string,
  labels: Labels,
): Promise<void> {
  const [binary] = await withContainer(engine, { Image: image, Labels: labels }, (container) =>
    getFiles(engine, container, "/usr/local/libexec/serf"),
  );
  if (binary === undefined) throw new Error(`The image ${image} has no Serf for the host agent.`);
  await writeFile(`${path}.new`, binary.content, { mode: 0o755 });
  await rename(`${path}.new`, path);
}
