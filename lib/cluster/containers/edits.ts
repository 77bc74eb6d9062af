/** Compares a running container with its description, in what people can change without recreating it. */
import { engine } from "../../docker/api.ts";
import type { FoundContainer, InspectedContainer } from "../../docker/found.ts";
import { requestIfExists } from "../../docker/requests.ts";
import { onEngine } from "../../docker/scope.ts";
import { forEachParallel } from "../../host/run.ts";
import type { ContainerInputs } from "./args.ts";
import { isAgentVariable, processLimit } from "./description.ts";

export interface Edit {
  readonly what: string;
  readonly made: string;
  readonly found: string;
}

export function editsOf(
  made: ContainerInputs,
  { Config, HostConfig, Mounts, NetworkSettings }: InspectedContainer,
): Edit[] {
  const networks: readonly { readonly name: string; readonly ipv4Address?: string }[] =
    made.networksAdvanced ?? [{ name: made.networkMode }];
  // Where it is not given an address, the engine chooses one.
  const hasAnyAddress = (wanted: string) =>
    networks.some(({ name, ipv4Address }) => name === wanted && !ipv4Address);
  const bindings = Object.entries(HostConfig.PortBindings ?? {});
  const facts: [what: string, made: string, found: string][] = [
    ["image", made.image, Config.Image],
    ["command", made.command.join(" "), (Config.Cmd ?? []).join(" ")],
    // The image sets other variables.
    ["environment", list(made.envs), list((Config.Env ?? []).filter(isAgentVariable))],
    ["memory", `${made.memory} MiB`, memoryText(HostConfig.Memory)],
    ["memory with swap", `${made.memorySwap} MiB`, memoryText(HostConfig.MemorySwap)],
    ["memory reservation", "none", memoryText(HostConfig.MemoryReservation)],
    ["processors", String(made.cpuQuota / made.cpuPeriod), processorsText(HostConfig)],
    ["CPU shares", "none", String(HostConfig.CpuShares || "none")],
    ["CPU set", "any", HostConfig.CpusetCpus || "any"],
    ["block I/O weight", "none", String(HostConfig.BlkioWeight || "none")],
    ["processes", String(processLimit), processesText(HostConfig)],
    ["restart policy", made.restart, HostConfig.RestartPolicy.Name || "no"],
    [
      "privileges",
      "none",
      list([
        ...(HostConfig.Privileged ? ["privileged"] : []),
        ...(HostConfig.ReadonlyRootfs ? [] : ["a writable root file system"]),
        ...(HostConfig.CapDrop?.includes("ALL") ? [] : ["capabilities"]),
        ...(HostConfig.CapAdd ?? []),
      ]),
    ],
    [
      "networks",
      list(networks.map(({ name, ipv4Address = "" }) => `${name} ${ipv4Address}`.trim())),
      list(
        Object.entries(NetworkSettings.Networks ?? {}).map(([name, { IPAddress, IPAMConfig }]) =>
          hasAnyAddress(name) ? name : `${name} ${IPAMConfig?.IPv4Address || IPAddress}`.trim(),
        ),
      ),
    ],
    [
      "ports",
      list(
        // A state can be without a port that the engine chooses.
        (made.ports ?? []).map(({ protocol, internal, ip, external }) =>
          portText(ip, external || 0, `${internal}/${protocol}`),
        ),
      ),
      list(
        bindings.flatMap(([inside, places]) =>
          (places ?? []).map(({ HostIp, HostPort }) => portText(HostIp, HostPort, inside)),
        ),
      ),
    ],
    [
      "volumes",
      list(
        made.volumes.map(({ volumeName, containerPath, readOnly = false }) =>
          mountText(volumeName, containerPath, readOnly),
        ),
      ),
      list(
        Mounts.filter(({ Type }) => Type !== "tmpfs").map(({ Name, Source, Destination, RW }) =>
          mountText(Name ?? Source, Destination, !RW),
        ),
      ),
    ],
  ];
  return facts.flatMap(([what, made, found]) => (made === found ? [] : [{ what, made, found }]));
}

/** The limits that an engine ignores if its kernel does not support them, by the field of the engine's `/info`. */
const optionalLimits: Readonly<Record<string, readonly string[]>> = {
  MemoryLimit: ["memory", "memory with swap"],
  SwapLimit: ["memory with swap"],
  CpuCfsQuota: ["processors"],
  PidsLimit: ["processes"],
};

function list(texts: readonly string[]): string {
  return [...texts].sort().join(", ") || "none";
}

function portText(address: string, port: number | string, inside: string): string {
  return `${address}:${Number(port) === 0 ? "auto" : port} to ${inside}`;
}

function mountText(volume: string, path: string, isReadOnly: boolean): string {
  return `${volume} at ${path}${isReadOnly ? ", read-only" : ""}`;
}

function memoryText(bytes: number): string {
  if (bytes === 0) return "none";
  return bytes < 0 ? "unlimited" : `${Math.round((bytes / 2 ** 20) * 100) / 100} MiB`;
}

function processorsText({ NanoCpus, CpuPeriod, CpuQuota }: InspectedContainer["HostConfig"]) {
  if (NanoCpus > 0) return String(NanoCpus / 1e9);
  // The engine's default period.
  return CpuQuota > 0 ? String(CpuQuota / (CpuPeriod || 100_000)) : "any number";
}

function processesText({ PidsLimit }: InspectedContainer["HostConfig"]): string {
  return PidsLimit !== null && PidsLimit > 0 ? String(PidsLimit) : "any number";
}

const atOnce = 16;

/** @param expectedFor returns the inputs of a container; one for which it is undefined is skipped. */
export async function editedContainers(
  containers: readonly FoundContainer[],
  expectedFor: (found: FoundContainer) => ContainerInputs | undefined,
): Promise<Map<string, Edit[]>> {
  const known = containers.flatMap((found) => {
    const made = expectedFor(found);
    return made === undefined ? [] : [{ ...found, made }];
  });
  const byEngine = Map.groupBy(known, ({ engine }) => engine?.name);
  const parts = await Promise.all(
    [...byEngine.values()].map((some) => onEngine(some[0]!.engine, () => editedHere(some))),
  );
  return new Map(parts.flat());
}

async function editedHere(
  known: readonly { id: string; name: string; made: ContainerInputs }[],
): Promise<(readonly [name: string, edits: Edit[]])[]> {
  const inspected = new Map<string, InspectedContainer>();
  await forEachParallel(known, atOnce, async ({ id }) => {
    // One that is just being removed is left out.
    const found = await requestIfExists({ method: "GET", path: `/containers/${id}/json` });
    if (found !== undefined) inspected.set(id, found as InspectedContainer);
  });
  const edited = known.flatMap(({ id, name, made }) => {
    const found = inspected.get(id);
    const edits = found === undefined ? [] : editsOf(made, found);
    return edits.length === 0 ? [] : [[name, edits] as const];
  });
  if (edited.length === 0) return [];
  const info = (await engine({ method: "GET", path: "/info" })) as Record<string, unknown>;
  const dropped = Object.entries(optionalLimits).flatMap(([key, limits]) =>
    info[key] === false ? limits : [],
  );
  return edited
    .map(([name, edits]) => [name, edits.filter(({ what }) => !dropped.includes(what))] as const)
    .filter(([, edits]) => edits.length > 0);
}
