/** What the parts of an import share. */
import { relative, resolve, sep } from "node:path";
import { isMap } from "../../system/json.ts";
import type { Dockerfile } from "./dockerfile.ts";
import type { ImageFacts } from "./images.ts";
import type { Literals } from "./literals.ts";
import type { ComposeBuild, ComposeProject, ComposeService } from "./model.ts";
import type { EngineFacts, ServiceContainer } from "./observe.ts";
import type { ParsedProject } from "./read.ts";
import type { Secrets } from "./secrets.ts";

/** Settings of an app as they are written in a stack's file. Those that are undefined or empty are left out. */
export type WrittenApp = Readonly<Record<string, unknown>>;

/** Something of the Compose file that the stack does not have, or has in another way. */
export interface ImportNote {
  /** The name of a service, or the path of a Compose file. */
  readonly service: string;
  /** Compose's key and a colon, then the reason and what to do. It never contains the value of a variable or a command. */
  readonly text: string;
  /** After a `decision` the site may break or lose data unless the user acts. A `warning` names a risk, but stops no script. */
  readonly level: "decision" | "warning" | "note";
}

export interface ImportOptions extends Omit<
  ParsedProject,
  "project" | "program" | "listsEnvFiles"
> {
  readonly stack: string;
  /** Whether the stack is running, and so has had its first start. */
  readonly isDeployed: boolean;
  /** Whether files in the home folder may be read although they are outside the project. */
  readonly allowsHome: boolean;
  /** Undefined if the Docker engine did not answer. */
  readonly engine: EngineFacts | undefined;
}

export interface Conversion extends ImportOptions {
  readonly project: ComposeProject;
  /** The services that become groups. */
  readonly services: readonly Service[];
  /** The services that run once, each after those that it waits for. */
  readonly oneShots: readonly Service[];
  readonly literals: Literals;
  readonly secrets: Secrets;
}

type Reporter = (text: string) => void;

/** What notes are about: a service, or a Compose file. It has a reporter for each {@link ImportNote.level}. */
export interface Subject extends Readonly<Record<"requireDecision" | "warn" | "note", Reporter>> {
  readonly name: string;
}

export interface Service extends Subject {
  readonly group: string;
  readonly compose: ComposeService;
  /** Its own, or that of the service that builds its image. */
  readonly build: ComposeBuild | undefined;
  /** Undefined if the image is not built, or the file cannot be read. */
  readonly dockerfile: Dockerfile | undefined;
  readonly image: ImageFacts;
  /** Those that Compose has created for it on this Docker engine. */
  readonly containers: readonly ServiceContainer[];
}

/** A local path as a stack's file has it: relative to the project, so that it is valid in every checkout. */
export function projectPath(path: string): string {
  const route = relative(resolve(), path).split(sep).join("/");
  return route === "" ? "." : route.replace(/^(?!\.\.(\/|$))/, "./");
}

/**
 * Whether a stack's file can have a string in plain text. However the file quotes it, Pulumi writes several lines as a YAML
 * block and reads that again, which fails after a leading tab, and loses a leading line break.
 */
export function isStorable(text: string): boolean {
  return !(text.includes("\n") && /^[\t\n\u2028\u2029]/.test(text));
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

/** The item with the lowest rank. The first number of a rank counts most, and the first item wins a tie. */
export function best<T>(
  items: readonly T[],
  rankOf: (item: T) => readonly (number | boolean)[],
): T | undefined {
  const compare = (a: T, b: T) => {
    const other = rankOf(b);
    return rankOf(a).reduce<number>((order, part, i) => order || +part - +other[i]!, 0);
  };
  return items.toSorted(compare)[0];
}

/** Removes undefined values, and empty lists and maps, at any depth of maps. */
export function withoutEmpty(map: object): Record<string, unknown> {
  const isEmpty = (value: unknown) =>
    value === undefined || (typeof value === "object" && Object.keys(value ?? {}).length === 0);
  const entries = Object.entries(map).map(
    ([key, value]: [string, unknown]) => [key, isMap(value) ? withoutEmpty(value) : value] as const,
  );
  return Object.fromEntries(entries.filter(([, value]) => !isEmpty(value)));
}
