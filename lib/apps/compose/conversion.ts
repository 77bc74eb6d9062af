/** What the parts of an import share. */
import { isAbsolute, relative, resolve, sep } from "node:path";
import type { ComposeProject, ComposeService } from "./model.ts";
import type { Secrets } from "./passwords.ts";

/** Settings of an app as they are written in a stack's file. Those that are undefined or empty are left out. */
export type WrittenApp = Readonly<Record<string, unknown>>;

/** Something of the Compose file that the stack does not have, or has in another way. */
export interface ImportNote {
  readonly service: string;
  /** Compose's key. */
  readonly key: string;
  /** The reason, and what to do. It never contains the value of a variable or a command. */
  readonly text: string;
}

export interface Conversion {
  readonly project: ComposeProject;
  /** The services that become groups. */
  readonly services: readonly Service[];
  readonly secrets: Secrets;
}

export interface Service {
  readonly name: string;
  readonly group: string;
  readonly compose: ComposeService;
  readonly note: (key: string, text: string) => void;
}

export function isInside(path: string, folder: string): boolean {
  const route = relative(folder, path);
  return route.split(sep)[0] !== ".." && !isAbsolute(route);
}

/** A local path as a stack's file has it: relative to the project, so that it is valid in every checkout. */
export function projectPath(path: string): string {
  const route = relative(resolve(), path).split(sep).join("/");
  return route === "" ? "." : route.replace(/^(?!\.\.(\/|$))/, "./");
}

/** Makes a valid name of a group or a volume that is not taken yet. */
export function uniqueName(text: string, maxLength: number, taken: ReadonlySet<string>): string {
  const base = text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-")
    .replace(/^-/, "")
    .replace(/^(?![a-z])/, "x");
  for (let count = 1; ; count++) {
    const suffix = count === 1 ? "" : String(count);
    const name = base.slice(0, maxLength - suffix.length).replace(/-$/, "") + suffix;
    if (!taken.has(name)) return name;
  }
}
