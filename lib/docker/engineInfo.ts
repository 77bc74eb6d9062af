import { readFileSync, realpathSync } from "node:fs";
import { hostname, release } from "node:os";
import { UserError } from "../host/errors.ts";
import { engine, EngineError, query } from "./api.ts";
import { chosenEngine } from "./context.ts";
import { defaultHost, parseEngineHost } from "./host.ts";

export interface EngineFacts {
  readonly name: string;
  readonly kernel: string;
  /** For example `Docker Desktop`. */
  readonly system: string;
  /** Whether it runs rootless, in a network namespace of its own. */
  readonly isRootless: boolean;
  /** Whether it maps the users in containers to other users on the host (`userns-remap`). */
  readonly remapsUsers: boolean;
  readonly isSwarmNode: boolean;
  /** The interface names of its bridge networks, as far as they are known. */
  readonly bridges: readonly string[];
}

/**
 * Why a process on this host does not reach the containers of an engine behind a unix socket, as the rest of a sentence
 * that begins with the engine. The socket may belong to an engine in a virtual machine (Docker Desktop), on another machine
 * (a forwarded socket), or in a network namespace of its own (rootless).
 *
 * @param host this host, and the names of the interfaces in this network namespace.
 * @param hasListener whether a process in this network namespace listens on the socket; undefined: unknown.
 */
export function whyElsewhere(
  engine: EngineFacts,
  host: Pick<EngineFacts, "name" | "kernel"> & { readonly interfaces: readonly string[] },
  hasListener: boolean | undefined,
): string | undefined {
  if (engine.isRootless) return "runs rootless, in a network namespace of its own";
  if (engine.name !== host.name || engine.kernel !== host.kernel) {
    return `runs on another host, ${engine.name} (${engine.system}, kernel ${engine.kernel})`;
  }
  // A bridge named after its network's ID is unique; names such as docker0 exist in every namespace.
  const unique = engine.bridges.filter((name) => /^br-[0-9a-f]{12}$/.test(name));
  const bridges = unique.length > 0 ? unique : engine.bridges;
  const hasBridge = bridges.some((name) => host.interfaces.includes(name));
  const isHere = hasListener !== false && (hasBridge || bridges.length === 0);
  return isHere ? undefined : "runs in another network namespace";
}

const answers = new Map<string, ReturnType<typeof askEngine>>();

/** The engine's facts about its host. Each engine is asked once. Errors as of {@link engine}. */
export async function engineFacts(): Promise<EngineFacts> {
  return (await askOnce()).facts;
}

/** The time on the engine's host in milliseconds. Its clock may differ from this machine's. */
export async function engineTime(): Promise<number> {
  const { clockOffset } = await askOnce();
  return Date.now() + clockOffset;
}

function askOnce() {
  const host = chosenEngine()?.host ?? defaultHost;
  const known = answers.get(host) ?? askEngine();
  answers.set(host, known);
  return known;
}

async function askEngine() {
  const before = readInterfaces();
  const filters = query({ filters: { driver: ["bridge"] } });
  const ask = (path: string) => engine({ method: "GET", path, timeout: 6000 });
  const [info, networks] = (await Promise.all([ask("/info"), ask(`/networks?${filters}`)])) as [
    Info,
    readonly Network[],
  ];
  const options = (info.SecurityOptions ?? []).map((option) => option.split(",")[0]);
  const facts: EngineFacts = {
    name: info.Name,
    kernel: info.KernelVersion,
    system: info.OperatingSystem,
    isRootless: options.includes("name=rootless"),
    remapsUsers: options.includes("name=userns"),
    isSwarmNode: !["inactive", ""].includes(info.Swarm?.LocalNodeState ?? ""),
    bridges: networks.map(
      ({ Id, Options }) => Options?.["com.docker.network.bridge.name"] ?? `br-${Id.slice(0, 12)}`,
    ),
  };
  const clockOffset = Date.parse(info.SystemTime) - Date.now();
  // Networks come and go meanwhile.
  return { facts, clockOffset, interfaces: [...before, ...readInterfaces()] };
}

interface Info {
  readonly Name: string;
  readonly KernelVersion: string;
  readonly OperatingSystem: string;
  readonly SystemTime: string;
  readonly SecurityOptions: readonly string[] | null;
  readonly Swarm?: { readonly LocalNodeState?: string };
}

interface Network {
  readonly Id: string;
  readonly Options: Readonly<Record<string, string>> | null;
}

/** The socket of the engine, if that may be on this host. */
function localSocket(): string | undefined {
  const address = parseEngineHost(chosenEngine()?.host ?? defaultHost);
  return process.platform === "linux" && address?.kind === "unix" ? address.path : undefined;
}

/** Why the engine is not on this host or not in its network namespace, as the rest of a sentence, if it answers. */
export async function engineElsewhere(): Promise<string | undefined> {
  try {
    const socket = localSocket();
    if (socket === undefined) return undefined;
    const { facts, interfaces } = await askOnce();
    const host = { name: hostname(), kernel: release(), interfaces };
    return whyElsewhere(facts, host, hasListener(socket));
  } catch (error) {
    if (error instanceof EngineError || error instanceof UserError) return undefined;
    throw error;
  }
}

/** Whether the engine is on this Linux host, in its network namespace. True if it does not answer but may be. */
export async function isEngineHere(): Promise<boolean> {
  return localSocket() !== undefined && (await engineElsewhere()) === undefined;
}

function readInterfaces(): string[] {
  return [...readProc("net/dev").matchAll(/^\s*([^\s:]+):/gm)].map(([, name]) => name!);
}

/** Whether a process in this network namespace listens on a socket; undefined if that cannot be found out. */
function hasListener(socket: string): boolean | undefined {
  // The flag 00010000 marks a listening socket.
  const lines = readProc("net/unix").matchAll(/^\S+: \S+ \S+ 00010000 \S+ \S+ +\d+ (\/.*)$/gm);
  const paths = [...lines].map(([, path]) => path!);
  if (paths.length === 0) return undefined;
  return paths.map(resolvedPath).includes(resolvedPath(socket));
}

function resolvedPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    // The file was removed, or is in another mount namespace.
    return path;
  }
}

function readProc(name: string): string {
  try {
    return readFileSync(`/proc/self/${name}`, "utf8");
  } catch {
    return "";
  }
}
