/** Reads and sets the limits of this kernel's neighbour table, and the record of the claims. */
import { existsSync } from "node:fs";
import { access, constants, readFile, rm, writeFile } from "node:fs/promises";
import type { Engine } from "../../docker/engine.ts";
import type { Labels } from "../../naming/labels.ts";
import { isEngineOnThisHost } from "../../docker/engineInfo.ts";
import { listContainers } from "../../docker/inventory.ts";
import { withLock } from "../../system/lock.mjs";
import { replaceFile } from "../../system/writtenFiles.ts";
import { printNote } from "../../output/printable.ts";
import {
  type Demand,
  demandOf,
  sysctlPrefix,
  thresholdNames,
  type Thresholds,
  raiseLimitsFor,
  type ThresholdName,
  totalDemand,
} from "./demand.ts";

export interface NeighbourTableInput extends Claim {
  readonly labels: Labels;
}

const sysctlFolder = "/proc/sys/net/ipv4/neigh/default";

/** Shared by all clones on this host. A reboot empties the folder, or at least changes the boot ID. */
const ledgerFile = "/run/serf-cluster-neighbours.json";

/** The current limits; undefined if this is not Linux, or the network namespace lacks them. */
export async function readLimits(): Promise<Thresholds | undefined> {
  if (!existsSync(`${sysctlFolder}/gc_thresh3`)) return undefined;
  const entries = thresholdNames.map(async (name) => [
    name,
    Number(await readFile(`${sysctlFolder}/${name}`, "utf8")),
  ]);
  return Object.fromEntries(await Promise.all(entries)) as Thresholds;
}

export async function canSetLimits(): Promise<boolean> {
  const paths = [`${sysctlFolder}/gc_thresh3`, "/run"];
  const results = await Promise.allSettled(paths.map((path) => access(path, constants.W_OK)));
  return results.every(({ status }) => status === "fulfilled");
}

/** The claims since the last boot; undefined if there are none. */
export async function readLedger(): Promise<Ledger | undefined> {
  const text = await readFile(ledgerFile, "utf8").catch(() => undefined);
  if (text === undefined) return undefined;
  const ledger = JSON.parse(text) as Ledger;
  return ledger.boot === (await bootId()) ? ledger : undefined;
}

/** Records a claim, and raises the limits if they are too low. Fails if this user cannot do that. */
export async function claimEntries(engine: Engine, claimant: string, claim: Claim): Promise<void> {
  if (!(await canSetLimits())) {
    if (claim.entries <= (await requireLimits()).gc_thresh3) return;
    throw new Error(`Only root can change ${sysctlPrefix}gc_thresh3; run this as root.`);
  }
  await withLock(`${ledgerFile}.lock`, async () => {
    const current = await requireLimits();
    const request = { boot: await bootId(), claimant, claim };
    const running = demandOf(await listContainers(engine, {}));
    const { ledger, limits } = claimTable(await readLedger(), current, request, running);
    // The ledger comes first, so that an interrupted run leaves no unknown value behind.
    await writeLedger(ledger);
    await setLimits(limits, current);
  });
}

/** Undoes {@link claimEntries}, as far as the other claims allow. */
export async function releaseEntries(engine: Engine, claimant: string): Promise<void> {
  // A stack on another host's engine has no claim here, and most stacks have none at all.
  if (!(await isEngineOnThisHost(engine))) return;
  const ledger = await readLedger();
  if (ledger === undefined) return;
  if (!(await canSetLimits())) {
    if (ledger.claims[claimant] === undefined) return;
    throw new Error(`Only root can restore ${sysctlPrefix}gc_thresh3; run this as root.`);
  }
  await withLock(`${ledgerFile}.lock`, async () => {
    const ledger = await readLedger();
    if (ledger === undefined) return;
    const current = await requireLimits();
    const running = demandOf(await listContainers(engine, {}));
    const released = releaseTable(ledger, current, claimant, running);
    await setLimits(released.limits, current);
    await writeLedger(released.ledger);
    for (const name of released.foreign) {
      printNote(
        `${sysctlPrefix}${name} is ${current[name]}, which was not set by this project, so it is kept.`,
      );
    }
  });
}

async function requireLimits(): Promise<Thresholds> {
  const limits = await readLimits();
  if (limits === undefined) throw new Error(`${sysctlFolder} is missing.`);
  return limits;
}

async function setLimits(limits: Thresholds, current: Thresholds): Promise<void> {
  for (const name of thresholdNames) {
    if (limits[name] === current[name]) continue;
    await writeFile(`${sysctlFolder}/${name}`, String(limits[name]));
    printNote(`${sysctlPrefix}${name}: ${current[name]} → ${limits[name]}`);
  }
}

async function writeLedger(ledger: Ledger | undefined): Promise<void> {
  if (ledger === undefined) await rm(ledgerFile, { force: true });
  else await replaceFile(ledgerFile, JSON.stringify(ledger));
}

async function bootId(): Promise<string> {
  return (await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim();
}

/** Records which stacks claimed a larger table, and the original limits, which the last stack on the host restores. */
export interface Ledger {
  /** The kernel's boot ID. After a reboot the kernel has its defaults again, and the ledger is void. */
  readonly boot: string;
  /** The limits to restore in the end. */
  readonly before: Thresholds;
  /** All values that this project has set. Any other value was set externally, and is left alone. */
  readonly set: Readonly<Record<ThresholdName, readonly number[]>>;
  readonly claims: Readonly<Record<string, Claim>>;
}

interface Claim {
  readonly entries: number;
  /** A new generation triggers a check of the limits. See `lib/cluster/observe/generations.ts`. */
  readonly generation: string;
}

/**
 * Adds a claim and raises the limits to the total demand. Nothing is lowered.
 *
 * @param running the demand of the stacks with containers on the engine, with or without a claim.
 */
export function claimTable(
  ledger: Ledger = emptyLedger,
  current: Thresholds,
  { boot, claimant, claim }: { boot: string; claimant: string; claim: Claim },
  running: Demand,
) {
  const claims = { ...ledger.claims, [claimant]: claim };
  const limits = raiseLimitsFor(totalDemand(claims, running), current);
  const isOurs = (name: ThresholdName) => ledger.set[name].includes(current[name]);
  const before = mapThresholds((name) => (isOurs(name) ? ledger.before : current)[name]);
  return { ledger: { boot, before, set: recordSetValues(ledger, before, limits), claims }, limits };
}

/**
 * Removes a claim, and lowers the limits set by this project as far as the remaining stacks allow.
 *
 * @returns the ledger, or undefined if it is no longer needed; the limits; and the names of the limits that were
 *   changed externally and are therefore kept.
 */
export function releaseTable(
  ledger: Ledger,
  current: Thresholds,
  claimant: string,
  running: Demand,
) {
  const others = Object.entries(ledger.claims).filter(([other]) => other !== claimant);
  const claims = Object.fromEntries(others);
  const totalEntries = totalDemand(claims, running);
  const neededLimits = raiseLimitsFor(totalEntries, ledger.before);
  const isOurs = (name: ThresholdName) => ledger.set[name].includes(current[name]);
  const limits = mapThresholds((name) =>
    isOurs(name) ? Math.min(current[name], neededLimits[name]) : current[name],
  );
  const isDone = others.length === 0 && totalEntries <= ledger.before.gc_thresh3;
  return {
    ledger: isDone
      ? undefined
      : { ...ledger, set: recordSetValues(ledger, ledger.before, limits), claims },
    limits,
    foreign: thresholdNames.filter(
      (name) =>
        ledger.set[name].length > 0 && !isOurs(name) && current[name] !== ledger.before[name],
    ),
  };
}

const emptyLedger: Ledger = {
  boot: "",
  before: { gc_thresh1: 0, gc_thresh2: 0, gc_thresh3: 0 },
  set: { gc_thresh1: [], gc_thresh2: [], gc_thresh3: [] },
  claims: {},
};

function recordSetValues({ set }: Ledger, before: Thresholds, limits: Thresholds): Ledger["set"] {
  return mapThresholds((name) => {
    const value = limits[name];
    return value === before[name] || set[name].includes(value) ? set[name] : [...set[name], value];
  });
}

function mapThresholds<T>(valueFor: (name: ThresholdName) => T) {
  const limits = thresholdNames.map((name) => [name, valueFor(name)]);
  return Object.fromEntries(limits) as Record<ThresholdName, T>;
}
