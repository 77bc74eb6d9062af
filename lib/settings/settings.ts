import { type EngineHost, isLocalEngine } from "../docker/host.ts";
import { byUsage } from "../host/advice.ts";
import { allocate, auto, noUsedAddresses, together, type UsedAddresses } from "./allocate.ts";
import { balancedApps, balancerGroup, maxInstances } from "./apps/groups.ts";
import { wantedPorts } from "./apps/ports.ts";
import type { Engine } from "./engines.ts";
import { plainGroup } from "./groups.ts";
import { parseHandlers } from "./handlers.ts";
import { contradictions } from "./rules.ts";
import { table } from "./table.ts";
import { topologyErrors } from "./topologyRules.ts";
import type { Configured, DeploymentFacts, Settings } from "./types.ts";
import { readAll } from "./values/kinds.ts";
import { SettingsReader } from "./values/reader.ts";

/** The configuration is invalid. The message contains every fault. */
export class SettingsError extends Error {
  override readonly name = "SettingsError";
  readonly faults: readonly string[];

  constructor(faults: readonly string[]) {
    const subject = byUsage("The configuration has", "The arguments have");
    super(
      faults.length === 1
        ? `${subject} an error: ${String(faults[0])}`
        : `${subject} ${faults.length} errors:\n${faults.map((fault) => `  - ${fault}`).join("\n")}`,
    );
    this.faults = faults;
  }
}

/**
 * @param values by key, without the project's namespace. Unset keys are absent.
 * @throws SettingsError with every fault: the key, the value received and what is allowed.
 */
export function parseSettings(
  values: Readonly<Record<string, string>>,
  place: DeploymentFacts,
): Settings {
  const reader = new SettingsReader(values);
  const configured = readAll(table, reader);
  reader.refuseOthers(Object.keys(table));
  const folder = reader.textOf("handlerFolder");
  const handlers = parseHandlers(configured.handlers, place.handlerFiles, reader.report, folder);
  const isHere = isEngineHere(configured, place);
  const settings = { ...settle(configured, place, isHere), handlers };
  const faults = [
    ...(place.fileErrors ?? []),
    ...reader.faults,
    ...contradictions(settings, place, isHere).filter(
      (fault) => !followsFrom(reader.faults, fault),
    ),
    ...topologyErrors(settings, values, place.isSecret),
  ];
  if (faults.length > 0) throw new SettingsError(faults);
  return settings;
}

/**
 * Whether a contradiction may only be due to a refused setting, which has its default instead: it names that setting, or
 * what that setting is a part of.
 */
function followsFrom(refusals: readonly string[], contradiction: string): boolean {
  const named = contradiction.split(" ").filter((word) => word.includes("."));
  const refused = refusals.map((fault) => fault.slice(0, fault.indexOf(" ")));
  return refused.some((key) => named.some((name) => key === name || key.startsWith(`${name}.`)));
}

function isEngineHere({ dockerHost }: Configured, place: DeploymentFacts): boolean {
  const { platform, engine, elsewhere, recordedHostAgentIn } = place;
  if (recordedHostAgentIn !== undefined) return recordedHostAgentIn === "process";
  const isLocal = isLocalEngine(dockerHost ?? engine?.host);
  return platform === "linux" && isLocal && elsewhere === undefined;
}

/** Resolves the settings that depend on other settings or on where the engine is. */
function settle(
  configured: Configured,
  place: DeploymentFacts,
  isHere: boolean,
): Omit<Settings, "handlers"> {
  const { groups, hostAgentIn, maxUnavailable } = configured;
  const joiners = configured.joiners ?? (groups.length > 0 ? 0 : 3);
  const automatic = isHere ? "process" : "container";
  const plain = { tags: {}, image: {}, on: {} };
  const all = [
    { ...plain, name: plainGroup, count: joiners },
    ...groups,
    ...(configured.balancer
      ? [{ ...plain, name: balancerGroup, count: configured.balancer.count ?? 1 }]
      : []),
  ];
  const { stack, recorded = {}, taken } = place;
  return {
    ...configured,
    ...allocate(configured, {
      stack,
      joiners: all.reduce((sum, { count }) => sum + count, configured.engines.length),
      instances: maxInstances(groups),
      recorded,
      taken: withOwnPorts(configured, taken),
    }),
    groups: all,
    hostAgentIn: hostAgentIn === "auto" ? automatic : hostAgentIn,
    maxUnavailable: maxUnavailable === "all" ? undefined : maxUnavailable,
  };
}

/** Adds the configured ports, so that no other port of the stack is chosen to be the same. */
function withOwnPorts(
  configured: Configured,
  taken: UsedAddresses = noUsedAddresses,
): UsedAddresses {
  const { gossipPort, rpcPort, hostAgentPort, balancer, groups } = configured;
  const balanced = balancer ? wantedPorts(balancer, balancedApps(groups)) : [];
  const ports = [gossipPort, rpcPort, hostAgentPort, ...balanced.map(({ port }) => port)];
  return together(taken, { subnets: [], ports: new Set(ports.filter((port) => port !== auto)) });
}

/** The several engines in a stack's configuration, as far as they are valid. */
export function configuredEngines(values: Readonly<Record<string, string>>): readonly Engine[] {
  return readAll(table, new SettingsReader(values)).engines;
}

/** The engine in a stack's configuration, if it is valid. It is needed before the configuration is validated. */
export function configuredEngine(values: Readonly<Record<string, string>>): EngineHost | undefined {
  const all = readAll(table, new SettingsReader(values));
  const { engines, dockerHost: host, dockerCertPath: certPath } = all;
  return engines[0] ?? (host === undefined ? undefined : { host, certPath });
}
