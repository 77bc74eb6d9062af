/**
 * Detects drift between a running container and its description, in settings that users can change in place. All others
 * take a new container, which the state does not have: an `up` removes it, and `drift` reports it as a whole.
 */
import { lacksLimit } from "../../docker/engineInfo.ts";
import type { FoundContainer, InspectedContainer } from "../../docker/found.ts";
import { inspectIfExists } from "../../docker/requests.ts";
import { mapParallel } from "../../system/run.ts";
import type { ContainerInputs } from "./args.ts";
import { processLimit } from "./description.ts";

export interface Edit {
  readonly what: string;
  readonly expected: string;
  readonly found: string;
}

export interface ExpectedContainer extends ContainerInputs {
  /** Only a transform sets it. */
  readonly memoryReservation?: number | undefined;
}

/**
 * What a container should look like, including a user's transforms. The program does not see those, so it takes their
 * effects from the outputs in the state: a transform that raises `memory` must not count as drift.
 *
 * After a refresh, the outputs also have edits that were made by hand. Pulumi undoes those itself, but only for inputs that
 * are declared. So a limit that the plan does not set is not taken from the state, and still counts as drift.
 */
export function asRecorded(
  planned: ContainerInputs,
  outputs: Partial<ExpectedContainer> = {},
): ExpectedContainer {
  const values = (["memory", "memorySwap", "cpuPeriod", "cpuQuota", "restart"] as const)
    .filter((input) => input in planned && input in outputs)
    .map((input) => [input, outputs[input]] as const);
  const networks = planned.networksAdvanced;
  const added = (outputs.networksAdvanced ?? []).filter(
    ({ name }) => !networks?.some((own) => own.name === name),
  );
  return {
    ...planned,
    ...Object.fromEntries(values),
    ...(networks && { networksAdvanced: [...networks, ...added] }),
    // If a transform's values counted as drift, every `up` would recreate every member. Planned ones are `containerOptions`,
    // whose edits Pulumi does not undo.
    memoryReservation: outputs.memoryReservation,
    cpuShares: planned.cpuShares ?? outputs.cpuShares,
    cpuSet: planned.cpuSet ?? outputs.cpuSet,
  };
}

export function findContainerDrift(
  inputs: ExpectedContainer,
  { HostConfig, NetworkSettings }: InspectedContainer,
): Edit[] {
  const networks: readonly { readonly name: string; readonly ipv4Address?: string }[] =
    inputs.networksAdvanced ?? [{ name: inputs.networkMode }];
  // The engine chooses an address on networks for which none is specified.
  const hasAnyAddress = (network: string) =>
    networks.some(({ name, ipv4Address }) => name === network && !ipv4Address);
  const hasWorkload = inputs.groupAdds !== undefined;
  const { memory = 0, memorySwap = 0, cpuQuota = 0, cpuPeriod = 0 } = inputs;
  const { NanoCpus, CpuQuota, CpuPeriod } = HostConfig;
  const cpus = NanoCpus > 0 ? cpusText(NanoCpus, 1e9) : cpusText(CpuQuota, CpuPeriod);
  const comparisons: [what: string, expected: string, actual: string][] = [
    ["memory", memoryText(memory * 2 ** 20), memoryText(HostConfig.Memory)],
    ["memory with swap", memoryText(memorySwap * 2 ** 20), memoryText(HostConfig.MemorySwap)],
    [
      "memory reservation",
      memoryText((inputs.memoryReservation ?? 0) * 2 ** 20),
      memoryText(HostConfig.MemoryReservation),
    ],
    ["processors", cpusText(cpuQuota, cpuPeriod), cpus],
    ["CPU shares", String(inputs.cpuShares || "none"), String(HostConfig.CpuShares || "none")],
    ["CPU set", inputs.cpuSet || "any", HostConfig.CpusetCpus || "any"],
    ["block I/O weight", "none", String(HostConfig.BlkioWeight || "none")],
    // A workload's limit is the engine's default.
    [
      "processes",
      hasWorkload ? processesText(HostConfig) : String(processLimit),
      processesText(HostConfig),
    ],
    ["restart policy", inputs.restart, HostConfig.RestartPolicy.Name || "no"],
    [
      "networks",
      sortedList(networks.map(({ name, ipv4Address = "" }) => `${name} ${ipv4Address}`.trim())),
      sortedList(
        Object.entries(NetworkSettings.Networks ?? {}).map(([name, { IPAddress, IPAMConfig }]) =>
          hasAnyAddress(name) ? name : `${name} ${IPAMConfig?.IPv4Address || IPAddress}`.trim(),
        ),
      ),
    ],
  ];
  return comparisons
    .filter(([, expected, actual]) => expected !== actual)
    .map(([what, expected, actual]) => ({ what, expected, found: actual }));
}

/** The limits that an engine may lack, with their names for {@link lacksLimit}. */
const optionalLimits: Readonly<Record<string, string>> = {
  memory: "MemoryLimit",
  "memory with swap": "SwapLimit",
  processors: "CpuCfsQuota",
  processes: "PidsLimit",
};

function sortedList(texts: readonly string[]): string {
  return [...texts].sort().join(", ") || "none";
}

function memoryText(bytes: number): string {
  if (bytes === 0) return "none";
  return bytes < 0 ? "unlimited" : `${Math.round((bytes / 2 ** 20) * 100) / 100} MiB`;
}

function cpusText(quota: number, period: number): string {
  // The engine's default period.
  return quota > 0 ? String(quota / (period || 100_000)) : "any number";
}

function processesText({ PidsLimit }: InspectedContainer["HostConfig"]): string {
  return PidsLimit !== null && PidsLimit > 0 ? String(PidsLimit) : "any number";
}

const maxParallelInspections = 16;

/** @param expectedFor returns a container's expected inputs, or undefined to skip the container. */
export async function findDriftedContainers(
  containers: readonly FoundContainer[],
  expectedFor: (container: FoundContainer) => ExpectedContainer | undefined,
): Promise<Map<string, Edit[]>> {
  const drifted = await mapParallel(containers, maxParallelInspections, async (container) => {
    const { id, name, engine } = container;
    const inputs = expectedFor(container);
    // Skips a container that is being removed.
    const details = inputs && (await inspectIfExists(engine, id));
    const edits: Edit[] = [];
    for (const edit of details ? findContainerDrift(inputs, details) : []) {
      const limit = optionalLimits[edit.what];
      if (limit === undefined || !(await lacksLimit(engine, limit))) edits.push(edit);
    }
    return [name, edits] as const;
  });
  return new Map(drifted.filter(([, edits]) => edits.length > 0));
}
