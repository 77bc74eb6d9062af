import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { listHandlerFolder } from "../docker/images/handlerFiles.ts";
import { isInOtherProgram } from "../pulumi/usage.ts";
import { isMap } from "../system/json.ts";
import { sizeOf } from "../system/localFiles.ts";
import { wholeNumber } from "./values/kinds.ts";
import { quote, type Report, SettingsReader } from "./values/reader.ts";

/** A script that a handler can name. */
export interface HandlerFile {
  readonly name: string;
  /** The `handlerFolder` setting, if the script is in that folder. Default: `docker/handlers`. */
  readonly folder?: string;
  readonly isExecutable: boolean;
}

/** Serf's membership events. */
const memberEvents = ["join", "leave", "failed", "update", "reap"].map((kind) => `member-${kind}`);

/** See ParseEventFilter in Serf's cmd/serf/command/agent/event_handler.go. */
const allowedEvents = `${memberEvents.join(", ")}, user, user:NAME, query, query:NAME and *`;

/** An event handler of the agents in the containers. */
export interface Handler {
  readonly name: string;
  /** In the form of Serf's `event_handlers`; at least one. */
  readonly events: readonly string[];
  /** Timeout in seconds, from 1 to 300. Default: 5. */
  readonly timeout: number;
}

/** A group's own handlers, and `false` for those of the stack that it turns off, by name. */
export type HandlerOverrides = Readonly<Record<string, Handler | false>>;

/** The default events of the built-in handlers. */
const builtInEvents: ReadonlyMap<string, readonly string[]> = new Map([
  ["hosts", memberEvents],
  ["load", ["query:load"]],
]);

/**
 * `hosts` is off by default: it runs in every container on every membership change, which overloads a host with many
 * members.
 */
const defaults = { load: true };

const builtInFolder = "docker/handlers";

export const handlerForm = `a map from scripts in ${builtInFolder} to events, for example {"deploy":"user:deploy"}`;

/**
 * Reads the setting `handlers`: a map from names of scripts to an event, several events (a list, or a comma-separated
 * string), `{ "on": events, "timeout": seconds }`, or `false` to turn the handler off. For handlers that come with the
 * project, `true` selects their default events.
 *
 * @param folder where missing scripts belong.
 * @returns the handlers sorted by name; they are valid if no error was reported.
 */
export function parseHandlers(
  configured: Readonly<Record<string, unknown>>,
  files: readonly HandlerFile[],
  report: Report,
  folder = builtInFolder,
): readonly Handler[] {
  const handlers: Readonly<Record<string, unknown>> = { ...defaults, ...configured };
  return Object.keys(handlers)
    .sort()
    .flatMap((name) => {
      const isOff = isFlag(handlers[name], false);
      // A handler can be turned off even if its file is missing.
      if (isOff && builtInEvents.has(name)) return [];
      const error = nameError("handlers", name) ?? fileError("handlers", name, files, folder);
      if (error !== undefined) report(error);
      return isOff ? [] : [parseHandler("handlers", name, handlers[name], report)];
    });
}

/** Reads a group's `handlers`, which has the form of the stack's. {@link groupHandlerErrors} checks the scripts. */
export function readHandlerOverrides(group: SettingsReader): HandlerOverrides {
  const setting = `${group.prefix}handlers`;
  const entries = Object.entries(group.within("handlers", handlerForm).values).flatMap(
    ([name, value]) => {
      const error = nameError(setting, name);
      if (error !== undefined) group.report(error);
      const handler = !isFlag(value, false) && parseHandler(setting, name, value, group.report);
      return error === undefined ? [[name, handler] as const] : [];
    },
  );
  return Object.fromEntries(entries);
}

/** @param mayBeInImage whether the group's own image may have further scripts, which only that image can show. */
export function groupHandlerErrors(
  { name: group, handlers = {} }: { readonly name: string; readonly handlers?: HandlerOverrides },
  mayBeInImage: boolean,
  files: readonly HandlerFile[],
  folder = builtInFolder,
): string[] {
  return Object.keys(handlers)
    .filter((name) => !mayBeInImage || files.some((file) => file.name === name))
    .flatMap((name) => fileError(`groups.${group}.handlers`, name, files, folder) ?? []);
}

/** Whether a handler is a part of docker/member, and so runs in any image. */
export function isBuiltIn({ name }: Pick<Handler, "name">): boolean {
  return builtInEvents.has(name);
}

/** The handlers in the form of Serf's `event_handlers`: each entry has the events, and the command in the image. */
export function eventHandlers(handlers: readonly Handler[]): string[] {
  return handlers.map(
    ({ name, events, timeout }) => `${events.join(",")}=/usr/local/bin/handle ${name} ${timeout}`,
  );
}

/** Whether an entry of {@link eventHandlers} runs for an event such as `query:load`. */
export function handlesEvent(entry: string, event: string): boolean {
  const filters = entry.split("=")[0]!.split(",");
  return ["*", event.split(":")[0]!, event].some((filter) => filters.includes(filter));
}

/** Whether an entry of {@link eventHandlers} runs a user's script when a member leaves or fails. */
export function handlesLostMembers(entry: string): boolean {
  const [, events = "*", name = ""] = /^([^=]*)=\S+ (\S+)/.exec(entry) ?? [];
  const isLoss = (event: string) => ["*", "member-leave", "member-failed"].includes(event);
  return events.split(",").some(isLoss) && !isBuiltIn({ name });
}

/** The name becomes part of a shell command line. */
function nameError(setting: string, name: string): string | undefined {
  if (/^\w[\w.-]*$/.test(name)) return undefined;
  return (
    `${setting} has the name ${quote(name)}, but a name must be made of letters, digits, dots, dashes and ` +
    "underscores, not beginning with a dot or a dash"
  );
}

function fileError(
  setting: string,
  name: string,
  files: readonly HandlerFile[],
  folder: string,
): string | undefined {
  const key = `${setting}.${name}`;
  const file = files.find((candidate) => candidate.name === name);
  if (file === undefined) {
    // Such a folder is not read, and has an error of its own.
    if (!isInProject(folder)) return undefined;
    const names = files.map((candidate) => candidate.name).sort();
    const available = names.join(", ") || "none";
    // The folder of the built-in handlers is inside the installed package, where users add nothing.
    return folder === builtInFolder && isInOtherProgram()
      ? `${key} has no script; name the folder that has it in \`handlerFolder\`, since built in are only ${available}`
      : `${key} has no file ${folder}/${name}; there are ${available}`;
  }
  const path = `${file.folder ?? builtInFolder}/${name}`;
  return file.isExecutable ? undefined : `${key} is not executable; run \`chmod +x ${path}\``;
}

const seconds = { ...wholeNumber(1, 300), allowed: "a whole number of seconds from 1 to 300" };

function parseHandler(setting: string, name: string, value: unknown, report: Report): Handler {
  const key = `${setting}.${name}`;
  const usesDefaultEvents = builtInEvents.has(name) && isFlag(value, true);
  const shorthand = usesDefaultEvents ? {} : { on: value };
  const parts = isMap(value) ? value : shorthand;
  const reader = new SettingsReader(parts, `${key}.`, report);
  reader.refuseOthers(["on", "timeout"]);
  const timeout = reader.read("timeout", 5, seconds);
  const { on = builtInEvents.get(name) } = parts;
  const texts = [on].flat();
  const events = texts.every((text) => typeof text === "string")
    ? texts.flatMap((text) => text.split(",").map((event) => event.trim()))
    : [];
  if (on === undefined || texts.length === 0) {
    report(`${key} must have at least one of the events ${allowedEvents}, but has none`);
  } else if (events.length === 0) {
    const allowed = 'an event, a list of events, {"on":…,"timeout":…}, or false for none';
    report(`${key} must be ${allowed}, but is ${quote(value)}`);
  }
  events.forEach((event, index) => {
    const error = eventError(event, index, events);
    if (error !== undefined) report(`${key} has the event ${JSON.stringify(event)}${error}`);
  });
  return { name, events, timeout };
}

/** Why an event is invalid for a handler, as the end of the error message. */
function eventError(event: string, index: number, events: readonly string[]): string | undefined {
  // Serf splits an entry at its first equals sign, and the part before it at commas.
  const isNamed = /^(user|query):[^\s,=\u0000-\u001f\u007f]+$/.test(event);
  if (!isNamed && ![...memberEvents, "user", "query", "*"].includes(event)) {
    return `, but an event must be one of ${allowedEvents}`;
  }
  // See InternalQueryPrefix in Serf's serf/internal_query.go.
  if (event.startsWith("query:_serf_")) {
    return ", but Serf itself answers the queries that begin with _serf_";
  }
  if (events.indexOf(event) < index) return " more than once";
  const wider = events.find(
    (other) => other !== event && (other === "*" || event.startsWith(`${other}:`)),
  );
  return wider && `, which ${JSON.stringify(wider)} includes; Serf would run it twice`;
}

/** `pulumi config set --path` stores a boolean; in a stack's file it may also be a string. */
function isFlag(value: unknown, flag: boolean): boolean {
  return value === flag || value === String(flag);
}

/**
 * The scripts that handlers can name, and the validation errors of the user's folder.
 *
 * @param userFolder the setting `handlerFolder` as configured.
 */
export function findHandlers(
  dir: string,
  userFolder: string | undefined,
): { readonly files: readonly HandlerFile[]; readonly errors: readonly string[] } {
  const files = readHandlerFiles(dir);
  // Other paths are rejected when the settings are parsed.
  if (!userFolder || !isInProject(userFolder)) return { files, errors: [] };
  const setting = `handlerFolder is ${quote(userFolder)}`;
  const missing = `${setting}, but there is no such folder; create it, or name another`;
  if (sizeOf(userFolder) !== "folder") return { files, errors: [missing] };
  const { files: paths, links, errors } = listHandlerFolder(userFolder);
  const names = new Set([...paths, ...links.keys()].map((path) => path.split("/")[0]!));
  const clashes = files
    .filter(({ name }) => names.has(name))
    .map(
      ({ name }) => `${setting}, whose file ${name} has the name of a built-in handler; rename it`,
    );
  const userFiles = readHandlerFiles(userFolder, [...names]).map((file) => ({
    ...file,
    folder: userFolder,
  }));
  return { files: [...files, ...userFiles], errors: [...errors, ...clashes] };
}

/** Whether a path is relative and stays inside the project. */
export function isInProject(path: string): boolean {
  return /^[^/~]/.test(path) && !path.split("/").includes("..");
}

/** Sorted by name. */
export function readHandlerFiles(dir: string, names = readdirSync(dir)): HandlerFile[] {
  return names.toSorted().flatMap((name) => {
    const stats = statSync(join(dir, name));
    return stats.isFile() ? { name, isExecutable: (stats.mode & 0o100) !== 0 } : [];
  });
}
