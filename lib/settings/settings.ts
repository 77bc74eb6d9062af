import { clientEngine, engineAt, type Engines } from "../docker/engine.ts";
import { isLocalEngine } from "../docker/host.ts";
import { listedEngine } from "../docker/storedEngines.ts";
import { byUsage } from "../output/advice.ts";
import { advertiseErrors, withAdvertisedDefaults } from "./advertiseRules.ts";
import {
  allocate,
  auto,
  noUsedAddresses,
  mergeUsedAddresses,
  type UsedAddresses,
} from "./allocate.ts";
import { withAutoPorts } from "./autoPorts.ts";
import { unknownGroupErrors } from "./memberLists.ts";
import { withEnvFiles } from "./program/envFiles.ts";
import { balancerGroup, maxInstances } from "./apps/groups.ts";
import { defaultGroup } from "./groups.ts";
import { unhandledEventErrors } from "./groupEvents.ts";
import { groupHandlerErrors, parseHandlers } from "./handlers.ts";
import { contradictions, groupContradictions, servicePorts, workloadErrors } from "./rules.ts";
import { withoutFollowUps } from "./stackFile.ts";
import { table } from "./table.ts";
import { withTemplateTexts } from "./program/templates.ts";
import { topologyErrors } from "./topologyRules.ts";
import type { Configured, DeploymentFacts, HostAgentKind, Settings } from "./types.ts";
import { readAll } from "./values/kinds.ts";
import { SettingsReader } from "./values/reader.ts";
import { unexpandedErrors } from "./program/unexpanded.ts";

/** The configuration is invalid. The message lists every error. */
export class SettingsError extends Error {
  override readonly name = "SettingsError";
  readonly errors: readonly string[];

  constructor(errors: readonly string[]) {
    const subject = byUsage("The configuration has", "The arguments have");
    super(
      errors.length === 1
        ? `${subject} an error: ${String(errors[0])}`
        : `${subject} ${errors.length} errors:\n${errors.map((error) => `  - ${error}`).join("\n")}`,
    );
    this.errors = errors;
  }
}

/**
 * @param values by key, without the project's namespace. Unset keys are absent.
 * @throws SettingsError with every error: the key, the value received and what is allowed.
 */
export function parseSettings(
  values: Readonly<Record<string, string>>,
  facts: DeploymentFacts,
): Settings {
  const reader = new SettingsReader(values);
  const written = withAdvertisedDefaults(readAll(table, reader));
  const { readText = () => "" } = facts;
  const groups = withEnvFiles(written, readText, reader.report, facts.deployedVariables);
  const configured = { ...written, groups: withTemplateTexts(groups, readText, reader.report) };
  reader.refuseOthers(Object.keys(table), undefined, adviceOnUnknownKey());
  const folder = reader.textOf("handlerFolder");
  const handlers = parseHandlers(configured.handlers, facts.handlerFiles, reader.report, folder);
  const isLocal = isEngineOnThisHost(configured, facts);
  const settings = { ...resolveSettings(configured, facts, isLocal), handlers };
  const isRejected = (...keys: (keyof typeof table)[]) =>
    reader.errors.length > 0 && !keys.every((key) => isValid(values, key));
  const errors = [
    ...(facts.fileErrors ?? []),
    ...reader.errors,
    ...configured.groups.flatMap((group) =>
      groupHandlerErrors(group, group.workload !== undefined, facts.handlerFiles, folder),
    ),
    ...contradictions(settings, facts, isLocal),
    // A rejected setting falls back to its default, so its rules would report errors that the user has not made.
    ...(isRejected("groups", "balancer", "secrets") ? [] : groupContradictions(settings, facts)),
    ...(isRejected("advertise") ? [] : advertiseErrors(settings, facts.hasUnknownKey)),
    ...(isRejected("groups", "advertise", "guests") ? [] : unknownGroupErrors(settings)),
    ...(reader.errors.length > 0
      ? []
      : [
          ...unhandledEventErrors(settings),
          ...unexpandedErrors(values["groups"], settings.groups),
        ]),
    ...workloadErrors(settings, facts),
    ...topologyErrors(settings, values, facts.isSecret),
  ];
  if (errors.length > 0) throw new SettingsError(withoutFollowUps(errors));
  return settings;
}

function adviceOnUnknownKey(): string {
  return byUsage(
    'see docs/reference/settings.md, or declare a key of your own below `config:` in Pulumi.yaml, as `KEY: { default: "" }`',
    "see the type SerfClusterArgs",
  );
}

function isValid(values: Readonly<Record<string, string>>, key: keyof typeof table): boolean {
  const reader = new SettingsReader(values);
  table[key].read(reader, key);
  return reader.errors.length === 0;
}

function isEngineOnThisHost({ dockerHost }: Configured, facts: DeploymentFacts): boolean {
  const { platform, engine, elsewhere, recordedHostAgentIn } = facts;
  if (recordedHostAgentIn === "process") return true;
  const hasLocalAddress = isLocalEngine(dockerHost ?? engine?.host);
  return platform === "linux" && hasLocalAddress && elsewhere === undefined;
}

/** Resolves the settings that depend on other settings or on where the engine is. */
function resolveSettings(
  configured: Configured,
  facts: DeploymentFacts,
  isLocal: boolean,
): Omit<Settings, "handlers"> {
  const { stack, recorded = {} } = facts;
  const taken = withConfiguredPorts(configured, facts.taken);
  const { groups, ...published } = withAutoPorts(
    configured,
    stack,
    recorded.autoPorts,
    taken.ports,
  );
  const { hostAgentIn } = configured;
  const joiners = configured.joiners ?? (groups.length > 0 ? 0 : 3);
  const groupDefaults = { tags: {}, image: {}, on: {} };
  const allGroups = [
    { ...groupDefaults, name: defaultGroup, count: joiners },
    ...groups,
    ...(configured.balancer
      ? [{ ...groupDefaults, name: balancerGroup, count: configured.balancer.count ?? 1 }]
      : []),
  ];
  return {
    ...configured,
    ...published,
    ...allocate(configured, {
      stack,
      joiners: allGroups.reduce((sum, { count }) => sum + count, configured.engines.length),
      instances: maxInstances(groups),
      recorded,
      taken,
    }),
    joiners,
    groups: allGroups,
    hostAgentIn:
      hostAgentIn === "auto" ? defaultHostAgentKind(configured, facts, isLocal) : hostAgentIn,
  };
}

/** Nothing restarts a process after a reboot, and a failed member blocks key rotations on every machine of its cluster. */
function defaultHostAgentKind(
  { advertise }: Configured,
  { recordedHostAgentIn, needsHostProcess = false, killsProcesses = false }: DeploymentFacts,
  isLocal: boolean,
): HostAgentKind {
  const prefersContainer = advertise !== undefined || killsProcesses;
  const isProcess = isLocal && (!prefersContainer || needsHostProcess);
  return recordedHostAgentIn ?? (isProcess ? "process" : "container");
}

/** Adds the configured ports to the used ones, so that no automatically chosen port collides with them. */
function withConfiguredPorts(
  configured: Configured,
  taken: UsedAddresses = noUsedAddresses,
): UsedAddresses {
  const { gossipPort, rpcPort, hostAgentPort } = configured;
  const published = servicePorts(configured).map(({ port }) => port);
  const ports = [gossipPort, rpcPort, hostAgentPort, ...published];
  return mergeUsedAddresses(taken, {
    subnets: [],
    ports: new Set(ports.filter((port) => port !== auto)),
  });
}

/** The settings before they are validated. An invalid one has its default. */
export function readConfigured(values: Readonly<Record<string, unknown>>): Configured {
  return readAll(table, new SettingsReader(values));
}

/**
 * The engines that a configuration selects. They are needed before it is validated, so invalid settings are ignored.
 *
 * @throws UserError if it selects none, and the docker client's is invalid.
 */
export function selectEngines(values: Readonly<Record<string, string>>): Engines {
  const { engines, dockerHost: host, dockerCertPath: certPath } = readConfigured(values);
  const [first, ...others] = engines.map(listedEngine);
  if (first !== undefined) return [first, ...others];
  return [host === undefined ? clientEngine() : engineAt({ host, certPath }, "dockerHost")];
}
