/** Starts the host's agent as a process, or applies a change to the one that runs. */
import { existsSync } from "node:fs";
import { readFile, writeFile, mkdir, readlink, rename, rm, symlink } from "node:fs/promises";
import { basename, resolve } from "node:path";
import {
  differsOnlyInReloadable,
  groupConfig,
  type AgentStart,
  startArguments,
  gossipEndpoint,
} from "../../serf/config.ts";
import { keyringFile } from "../../serf/keyring.ts";
import {
  agentFiles,
  livingAgent,
  logTail,
  rereadConfig,
  runningHostAgent,
  startAgent,
  stopAgent,
  binaryName,
} from "../../serf/process.ts";
import { isForeignHere, stopStackAgent, agentIn, removeFiles } from "../../serf/stackAgent.ts";
import { type Labels, roleLabel } from "../../naming/labels.ts";
import type { Member } from "../../serf/members.ts";
import { logsOfExited, removeContainers } from "../containers/lifecycle.ts";
import { listContainers, listOwnContainers } from "../../docker/inventory.ts";
import { tell } from "../../host/printable.ts";
import { pause, docker } from "../../host/run.ts";
import type { Secrets } from "../membership/configurations.ts";
import { ask, type HostView, membersSeenBy } from "../membership/views.ts";

export interface HostAgentInput extends Required<AgentStart>, Secrets {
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
 * Reloads a running agent if that is enough to apply the change, and otherwise restarts it, also one that runs in another
 * clone. Returns when the agent sees another live member, or itself if it is the first member.
 */
export async function startHostAgent(input: HostAgentInput): Promise<void> {
  const files = agentFiles(resolve(input.dir));
  const place = { rpcPort: input.rpcPort, keyringPath: basename(files.keyring) };
  const config = groupConfig({ tags: input.tags, join: [input.join] }, input.rpcToken, place);
  const startup = { ...input, args: startArguments(input) };
  const former = await readFile(files.config, "utf8").catch(() => "{}");
  if (
    runningHostAgent(files.dir)?.isAsStarted(startup) &&
    differsOnlyInReloadable(former, config)
  ) {
    await writeFile(files.config, config, { mode: 0o600 });
    rereadConfig(files.dir);
  } else {
    await clearPlace(input);
    await provideBinary(input.image, files.dir, input.labels);
    // Not written after a reload: a running agent updates its keyring itself when the key rotates.
    await writeFile(files.keyring, keyringFile([input.gossipKey]), { mode: 0o600 });
    await writeFile(files.token, input.rpcToken, { mode: 0o600 });
    await startAgent(files, config, startup);
  }
  await writeFile(files.client, clientScript(input.rpcPort), { mode: 0o700 });
  await awaitJoin(input, files.dir);
}

/** Stops the stack's agent wherever it runs. */
async function clearPlace(input: HostAgentInput): Promise<void> {
  const agents = await stopStackAgent({ ...input, token: () => input.rpcToken });
  const foreign = agents.find(isForeignHere);
  if (foreign !== undefined) {
    const { name, pid } = foreign;
    throw new Error(
      `The folder ${input.dir} is in use by ${name}, process ${pid}, which has the RPC token of another stack with this name, ` +
        `in another state. Stop that stack first; if its state is lost, end the agent with \`kill ${pid}\`.`,
    );
  }
  for (const { name, dir = "another folder", belonging, isHere, isAbandoned } of agents) {
    if (belonging !== "own" || isHere || isAbandoned) continue;
    tell(
      `${name} ran in ${dir}, and now runs in this clone. If both clones bring this stack up, set hostAgentIn to ` +
        "container, and it stays where it is.",
    );
  }
  const containers = await listOwnContainers(input.labels);
  await removeContainers(containers.filter(({ labels }) => labels[roleLabel] === "host"));
}

/** Serf's command line for users, with the address and the token of this agent's RPC. */
const clientScript = (rpcPort: number) => `#!/bin/sh
dir=$(dirname "$0")
SERF_RPC_ADDR=127.0.0.1:${rpcPort}
SERF_RPC_AUTH=$(cat "$dir/rpc-token")
export SERF_RPC_ADDR SERF_RPC_AUTH
exec "$dir/serf-binary" "$@"
`;

/** Milliseconds between two attempts to join; the agent itself uses the same interval. */
const joinInterval = 1000;

/** @param dir the absolute folder of the agent's files. */
async function awaitJoin(input: HostAgentInput, dir: string): Promise<void> {
  const view: HostView = { kind: "host", name: input.name, dir, rpcPort: input.rpcPort };
  // The first member is in the cluster by itself.
  const isCompany = ({ name, status }: Member) =>
    status === "alive" && (input.isFirst || name !== input.name);
  const deadline = Date.now() + input.timeout * 1000;
  let again = Date.now() + joinInterval;
  for (;;) {
    const members = await membersSeenBy(view, 2000).catch(() => []);
    if (members.some(isCompany)) return;
    if (Date.now() > again) {
      // An agent tries to join at its start only. If all other members have been recreated since then, it has to
      // be told to join again.
      await ask(view, (agent) => agent.join([input.join], 5000)).catch(() => undefined);
      again = Date.now() + joinInterval;
    }
    if (livingAgent(dir) === undefined) {
      throw new Error(`The host's agent has exited. Its log ends:\n${await logTail(dir)}`);
    }
    if (Date.now() > deadline) {
      const log = await logTail(dir);
      await stopAgent(dir);
      const seeds = await listContainers({ ...input.labels, [roleLabel]: "seed" });
      throw new Error(
        `The host's agent did not join through ${input.join} within ${input.timeout} s. Its log ends:\n${log}` +
          (await logsOfExited(seeds.map(({ name }) => name))),
      );
    }
    await pause(50);
  }
}

/** What finds a stack's agent on this host, and proves that it is the stack's. */
export type HostAgentIdentity = Pick<
  HostAgentInput,
  "dir" | "name" | "address" | "port" | "rpcToken"
>;

/** Lets the agent leave the cluster, in whichever clone it runs, and removes its files. */
export async function stopHostAgent(
  input: HostAgentIdentity | Pick<HostAgentInput, "dir">,
): Promise<void> {
  // A container that takes the agent's place knows only the folder.
  const isKnown = "rpcToken" in input;
  const agents = await stopStackAgent(
    isKnown ? { ...input, token: () => input.rpcToken } : agentIn(input.dir),
  );
  if (!agents.some(isForeignHere)) await removeFiles(input.dir);
  const endpoint = isKnown ? `-bind=${gossipEndpoint(input)}` : "";
  for (const { name, pid, belonging, args } of agents) {
    if (belonging !== "unknown" || !args.includes(endpoint)) continue;
    tell(
      `An agent named ${name}, process ${pid}, keeps running, since nothing shows that it belongs to this stack. ` +
        `If it does, end it with \`kill ${pid}\`, as its user or as root.`,
    );
  }
}

/** Milliseconds for an engine that is creating a hundred containers at the same time. */
const busyTimeout = 120_000;

/** Copies Serf's binary out of an image into an agent's folder, unless it is there, and removes that of the previous image. */
export async function provideBinary(image: string, dir: string, labels: Labels): Promise<void> {
  const { binary } = agentFiles(dir);
  const copy = binaryName(image);
  await mkdir(dir, { recursive: true, mode: 0o700 });
  if (!existsSync(resolve(dir, copy))) await copyBinary(image, resolve(dir, copy), labels);
  const old = await readlink(binary).catch(() => undefined);
  if (old === copy) return;
  await rm(binary, { force: true });
  await symlink(copy, binary);
  if (old !== undefined) await rm(resolve(dir, old), { force: true });
}

async function copyBinary(image: string, path: string, labels: Labels): Promise<void> {
  const ownLabels = Object.entries({ ...labels, [roleLabel]: "writer" });
  const options = ownLabels.flatMap(([key, value]) => ["--label", `${key}=${value}`]);
  const create = ["create", "--network=none", ...options, image];
  const container = (await docker(create, busyTimeout)).trim();
  try {
    await docker(["cp", `${container}:/usr/local/libexec/serf`, `${path}.new`], busyTimeout);
    await rename(`${path}.new`, path);
  } finally {
    await docker(["rm", container], busyTimeout);
  }
}
