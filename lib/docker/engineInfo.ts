import { hostname, release } from "node:os";
import { UserError } from "../system/errors.ts";
import { realPath } from "../system/localFiles.ts";
import { netTable } from "../system/procNet.ts";
import { type EngineClient, EngineError, query } from "./api.ts";
import { answerTimeOf, type Engine } from "./engine.ts";
import { parseEngineHost } from "./host.ts";

export interface EngineInfo {
  readonly name: string;
  readonly kernel: string;
  /** For example `Docker Desktop`. */
  readonly system: string;
  /** Whether the engine runs rootless, in its own network namespace. */
  readonly isRootless: boolean;
  /** Whether the engine maps container users to other host users (`userns-remap`). */
  readonly remapsUsers: boolean;
  /** Whether the engine is Ubuntu's snap, confined by AppArmor. */
  readonly isConfinedSnap: boolean;
  readonly isSwarmNode: boolean;
  /** The known interface names of the engine's bridge networks. */
  readonly bridges: readonly string[];
}

/**
 * Why a process on this host does not reach the containers of an engine behind a unix socket, as the rest of a sentence
 * that begins with the engine. The socket may belong to an engine in a virtual machine (Docker Desktop), on another
 * machine (a forwarded socket), or in a network namespace of its own (rootless).
 *
 * @param host this host, and the names of the interfaces in this network namespace.
 * @param hasListener whether a process in this network namespace listens on the socket; undefined: unknown.
 */
export function remoteEngineReason(
  engine: EngineInfo,
  host: Pick<EngineInfo, "name" | "kernel"> & { readonly interfaces: readonly string[] },
  hasListener: boolean | undefined,
): string | undefined {
  if (engine.isRootless) return "runs rootless, in a network namespace of its own";
  if (engine.name !== host.name || engine.kernel !== host.kernel) {
    return `runs on another host, ${engine.name} (${engine.system}, kernel ${engine.kernel})`;
  }
  // A bridge named after its network's ID is unique; names such as docker0 exist in every namespace.
  const uniqueBridges = engine.bridges.filter((name) => /^br-[0-9a-f]{12}$/.test(name));
  const bridges = uniqueBridges.length > 0 ? uniqueBridges : engine.bridges;
  const hasBridge = bridges.some((name) => host.interfaces.includes(name));
  const isHere = hasListener !== false && (hasBridge || bridges.length === 0);
  return isHere ? undefined : "runs in another network namespace";
}

const detailsByClient = new WeakMap<EngineClient, ReturnType<typeof fetchDetails>>();

/** Information about the engine's host, cached per engine. Throws like {@link EngineClient.request}. */
export async function engineInfo(engine: Engine): Promise<EngineInfo> {
  return (await cachedDetails(engine)).facts;
}

/** Milliseconds by which an engine's clock is ahead of this machine's, and when that was measured. */
const clockOffsets = new WeakMap<EngineClient, { readonly offset: number; readonly at: number }>();

/** Milliseconds for which a measurement serves. Docker Desktop answers from a cache while its virtual machine is stopped. */
const maxOffsetAge = 5000;

/** The time on the engine's host in milliseconds. Its clock may differ from this machine's. */
export async function engineTime(engine: Engine): Promise<number> {
  const known = clockOffsets.get(engine.client);
  if (known && Date.now() - known.at < maxOffsetAge) return Date.now() + known.offset;
  const time = Date.parse(((await get(engine, "/info")) as Info).SystemTime);
  clockOffsets.set(engine.client, { offset: time - Date.now(), at: Date.now() });
  return time;
}

function get(engine: Engine, path: string): Promise<unknown> {
  return engine.client.request({ method: "GET", path, timeout: answerTimeOf(engine, 6000) });
}

/**
 * Whether an engine ignores a limit, as a rootless one without cgroups does.
 *
 * @param limit a field of the engine's `/info`, such as `PidsLimit`.
 */
export async function lacksLimit(engine: Engine, limit: string): Promise<boolean> {
  return (await cachedDetails(engine)).info[limit] === false;
}

function cachedDetails(engine: Engine) {
  const details = detailsByClient.get(engine.client) ?? fetchDetails(engine);
  detailsByClient.set(engine.client, details);
  return details;
}

async function fetchDetails(engine: Engine) {
  const interfacesBefore = readInterfaces();
  const filters = query({ filters: { driver: ["bridge"] } });
  const requests = ["/info", `/networks?${filters}`].map((path) => get(engine, path));
  const [info, networks] = (await Promise.all(requests)) as [Info, readonly Network[]];
  const options = (info.SecurityOptions ?? []).map((option) => option.split(",")[0]);
  const isSnap = info.DockerRootDir?.startsWith("/var/snap/docker/") ?? false;
  const facts: EngineInfo = {
    name: info.Name,
    kernel: info.KernelVersion,
    system: info.OperatingSystem,
    isRootless: options.includes("name=rootless"),
    remapsUsers: options.includes("name=userns"),
    isConfinedSnap: isSnap && options.includes("name=apparmor"),
    isSwarmNode: !["inactive", ""].includes(info.Swarm?.LocalNodeState ?? ""),
    bridges: networks.map(
      ({ Id, Options }) => Options?.["com.docker.network.bridge.name"] ?? `br-${Id.slice(0, 12)}`,
    ),
  };
  // Networks can be created or removed during the requests.
  return { facts, info, interfaces: [...interfacesBefore, ...readInterfaces()] };
}

interface Info extends Readonly<Record<string, unknown>> {
  readonly Name: string;
  readonly KernelVersion: string;
  readonly OperatingSystem: string;
  readonly DockerRootDir?: string;
  readonly SystemTime: string;
  readonly SecurityOptions: readonly string[] | null;
  readonly Swarm?: { readonly LocalNodeState?: string };
}

interface Network {
  readonly Id: string;
  readonly Options: Readonly<Record<string, string>> | null;
}

/** The engine's socket, if the engine may be on this host. */
function localSocket(engine: Engine): string | undefined {
  const address = parseEngineHost(engine.address.host);
  return process.platform === "linux" && address?.kind === "unix" ? address.path : undefined;
}

/**
 * Why the engine is outside this host or its network namespace, as the rest of a sentence. Undefined if the engine is
 * local or does not respond.
 */
export async function whyEngineIsRemote(engine: Engine): Promise<string | undefined> {
  try {
    const socket = localSocket(engine);
    if (socket === undefined) return undefined;
    const { facts, interfaces } = await cachedDetails(engine);
    const host = { name: hostname(), kernel: release(), interfaces };
    return remoteEngineReason(facts, host, hasListener(socket));
  } catch (error) {
    if (error instanceof EngineError || error instanceof UserError) return undefined;
    throw error;
  }
}

/**
 * Whether the engine is on this Linux host, in its network namespace. Also true for an unresponsive engine behind a
 * local socket.
 */
export async function isEngineOnThisHost(engine: Engine): Promise<boolean> {
  return localSocket(engine) !== undefined && (await whyEngineIsRemote(engine)) === undefined;
}

function readInterfaces(): string[] {
  return [...netTable("dev").matchAll(/^\s*([^\s:]+):/gm)].map(([, name]) => name!);
}

/** Whether a process in this network namespace listens on a socket; undefined if unknown. */
function hasListener(socket: string): boolean | undefined {
  // The flag 00010000 marks a listening socket.
  const lines = netTable("unix").matchAll(/^\S+: \S+ \S+ 00010000 \S+ \S+ +\d+ (\/.*)$/gm);
  const paths = [...lines].map(([, path]) => path!);
  if (paths.length === 0) return undefined;
  // A file may have been removed, or be in another mount namespace.
  const resolved = (path: string) => realPath(path) ?? path;
  return paths.map(resolved).includes(resolved(socket));
}
