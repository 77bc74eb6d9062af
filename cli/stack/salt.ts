/**
 * Keeps the passphrase's salt out of the configuration files, which are in git.
 *
 * Pulumi writes the salt into the stack's configuration file. When each clone has a passphrase of its own, one
 * clone's salt would lock out all others. Only a file with encrypted values needs it: for the state, Pulumi uses
 * the salt in the state (`PULUMI_FALLBACK_TO_STATE_SECRETS_MANAGER`). Plain Pulumi leaves its salt in the file, and
 * people commit it, so such a salt of another clone is hidden while Pulumi runs.
 */
import { readFileSync, statSync } from "node:fs";
import { mkdir, readdir, realpath, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parse, type ScalarTag, type Tags } from "yaml";
import { commandStackVariable } from "../../lib/pulumi/organization.ts";
import { project } from "../../lib/naming/names.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";
import { decodedText } from "../../lib/system/localFiles.ts";
import { configFiles, readYaml, stackFileOf, stackOfFile } from "../../lib/pulumi/projectFiles.ts";
import { startTimeOf } from "../../lib/system/startTime.mjs";
import { localStateText } from "./stateFiles.ts";

/** The contents of configuration files, by path. */
type ConfigFiles = Readonly<Record<string, string>>;

interface Snapshot {
  readonly before: ConfigFiles;
  /** The files whose salt is hidden. Version 0.4.0 does not write this. */
  readonly hidden?: readonly string[];
}

/** Each run saves a snapshot of the files here, so that the next run can restore them if this run is killed. */
const snapshotFolder = join(ownFolder, "runs");

/**
 * Runs work that calls Pulumi, then removes the salts that Pulumi wrote. Also removes those left by a run that
 * was killed. Several runs may work at the same time.
 */
export async function withoutSalts<T>(work: () => Promise<T>, env: NodeJS.ProcessEnv): Promise<T> {
  await mkdir(snapshotFolder, { recursive: true });
  await cleanUpKilledRuns();
  const stack = env[commandStackVariable];
  const files = stack === undefined ? configFiles() : [stackFileOf(stack)];
  const hidden = files.filter((file) => hasForeignSalt(file, env));
  const snapshot: Snapshot = { before: readConfigFiles(), hidden };
  const snapshotFile = join(snapshotFolder, `${process.pid}.json`);
  await replaceFile(snapshotFile, JSON.stringify({ born: startTimeOf(process.pid), ...snapshot }));
  try {
    for (const file of hidden) await removeSalt(file);
    return await work();
  } finally {
    await restore(snapshot);
    await rm(snapshotFile, { force: true });
  }
}

async function cleanUpKilledRuns(): Promise<void> {
  for (const name of await readdir(snapshotFolder)) {
    const pid = Number(/^(\d+)\.json$/.exec(name)?.[1]);
    if (Number.isNaN(pid)) continue;
    const file = join(snapshotFolder, name);
    try {
      const snapshot = JSON.parse(readFileSync(file, "utf8")) as Snapshot & { born: string };
      if (startTimeOf(pid) === snapshot.born) continue;
      await restore(snapshot);
      await rm(file, { force: true });
    } catch (error) {
      // Another run has cleaned up meanwhile.
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  }
}

function readConfigFiles(): ConfigFiles {
  // Pulumi writes no file that it cannot read.
  return Object.fromEntries(
    configFiles().flatMap((file) => {
      const text = readIfExists(file);
      return text === undefined ? [] : [[file, text]];
    }),
  );
}

/** Another run may remove a file that contains only a salt at any time. */
export function readIfExists(file: string): string | undefined {
  try {
    return decodedText(file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

async function restore({ before, hidden = [] }: Snapshot): Promise<void> {
  for (const [name, salted] of Object.entries(readConfigFiles())) {
    const given = hidden.includes(name) ? before[name]?.replace(saltLine, "") : before[name];
    const result = unsalted(given, salted);
    const text = result === given ? before[name] : result;
    if (text === salted) continue;
    if (text === undefined) await rm(name, { force: true });
    else await replaceFile(name, text);
  }
}

/** Writes a file atomically, since another program may be reading it. A symbolic link stays a link. */
export async function replaceFile(file: string, text: string | Buffer): Promise<void> {
  const target = await realpath(file).catch(() => file);
  const mode = statSync(target, { throwIfNoEntry: false })?.mode;
  const temporaryFile = `${target}.${process.pid}`;
  await writeFile(temporaryFile, text, { mode });
  await rename(temporaryFile, target);
}

/** A file's text without a salt that it does not need; undefined if Pulumi created the file only for the salt. */
export function unsalted(previous: string | undefined, text: string): string | undefined {
  if (!saltLine.test(text) || (previous !== undefined && saltLine.test(previous))) return text;
  if (mayHaveSecret(text)) return text;
  const rest = text.replace(saltLine, "");
  if (previous === undefined) return rest.trim() === "" ? undefined : rest;
  return isDeepStrictEqual(normalizeConfig(previous), normalizeConfig(rest)) ? previous : rest;
}

/** Whether a configuration file has a salt that its stack's local state lacks, and no encrypted value that would need it. */
export function hasForeignSalt(file: string, env: NodeJS.ProcessEnv): boolean {
  const text = readIfExists(file) ?? "";
  const [salt] = /v1:[\w+/=:]+/.exec(saltLine.exec(text)?.[0] ?? "") ?? [];
  if (salt === undefined || mayHaveSecret(text)) return false;
  // Those who share another backend also share its passphrase.
  return localStateText(stackOfFile(file), env)?.includes(salt) === false;
}

export async function removeSalt(file: string): Promise<void> {
  await replaceFile(file, readYaml(file).replace(saltLine, ""));
}

/** Whether a configuration file has a salt, and with it encrypted values. */
export function needsSalt(file: string): boolean {
  const text = readIfExists(file) ?? "";
  return saltLine.test(text) && mayHaveSecret(text);
}

function mayHaveSecret(text: string): boolean {
  const content = parseYaml(text);
  return content === undefined || hasSecret(content);
}

const saltLine = /^encryptionsalt:.*\n?/m;

/** Reads numbers as Pulumi's YAML 1.1 parser does, also `2_500`, `017` and `0b11`. */
const number: ScalarTag = {
  tag: "tag:yaml.org,2002:int",
  default: true,
  test: /^[-+]?\d[\dA-Za-z_.]*$/,
  resolve(source) {
    const [, sign, digits = ""] = /^([-+]?)(.*)$/.exec(source.replaceAll("_", ""))!;
    const value = Number(/^0[0-7]+$/.test(digits) ? `0o${digits.slice(1)}` : digits);
    return Number.isNaN(value) ? source : sign === "-" ? -value : value;
  },
};

/** @returns undefined when the text is not valid YAML. */
function parseYaml(text: string): unknown {
  try {
    const customTags = (tags: Tags): Tags => [number, "timestamp", ...tags];
    return parse(text, (_, value) => parsePulumiDate(value) ?? value, { merge: true, customTags });
  } catch {
    return undefined;
  }
}

/** Reads a date in the form that Pulumi writes: `2020-01-01 00:00:00 +0000 UTC`. */
function parsePulumiDate(value: unknown): Date | undefined {
  const [, day = "", time = "", hours = "", minutes = ""] =
    /^(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d(?:\.\d+)?) ([-+]\d\d)(\d\d) \S+$/.exec(String(value)) ?? [];
  const date = new Date(`${day}T${time}${hours}:${minutes}`);
  return Number.isNaN(date.getTime()) ? undefined : date;
}

/**
 * What a file means to Pulumi. When Pulumi writes the salt, it rewrites the whole file: with full keys, with
 * numbers and booleans as strings, and without the original formatting and anchors.
 */
function normalizeConfig(text: string): object {
  const content = (parseYaml(text) ?? {}) as Readonly<Record<string, ConfigMap | null>>;
  const { environment, secretsprovider, encryptedkey, config } = content;
  const values = Object.entries({ ...config }).map(
    ([key, value]) =>
      [key.includes(":") ? key : `${project}:${key}`, normalizeValue(value)] as const,
  );
  return { environment, secretsprovider, encryptedkey, config: Object.fromEntries(values) };
}

type ConfigValue = string | number | boolean | object | null;

type ConfigMap = Readonly<Record<string, ConfigValue>>;

/** The string that Pulumi turns a scalar into; maps and lists are kept. */
function normalizeValue(value: ConfigValue): string | object {
  if (value === null) return "";
  if (value instanceof Date) return value.toISOString();
  return typeof value === "object" ? value : String(value);
}

function hasSecret(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return "secure" in value || Object.values(value).some(hasSecret);
}
