/** The files in which Pulumi finds this project and the configuration of its stacks. */
import { isUtf8 } from "node:buffer";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { parse } from "yaml";
import { UserError } from "../system/errors.ts";
import { isMap, parseJson } from "../system/json.ts";
import { decodedText, readText } from "../system/localFiles.ts";
import { findUpwards } from "../system/packageManager.ts";
import { parseStackName } from "./organization.ts";

/** A key of Pulumi.yaml that Pulumi ignores. It is no setting, since no stack may override it. */
export const projectIdKey = "serfProjectId";

/** No name of a package begins like this. */
export const generatedIdPrefix = "init:";

interface ProjectFile {
  readonly [projectIdKey]?: string | number | null;
  readonly name: string;
  readonly backend?: { readonly url?: string } | null;
  readonly stackConfigDir?: string | null;
  readonly config?: object | null;
}

/** A command needs the file dozens of times, and parsing it takes milliseconds. */
const parsedByText = new Map<string, ProjectFile>();

function readProjectFile(): ProjectFile {
  // A unit test or an inline program may run in any folder.
  const text = existsSync("Pulumi.yaml") ? readYaml("Pulumi.yaml") : "{}";
  if (!parsedByText.has(text)) parsedByText.set(text, parse(text) as ProjectFile);
  return parsedByText.get(text)!;
}

/** The configuration keys that Pulumi.yaml declares, with or without a namespace. Throws like {@link readYaml}. */
export function declaredKeys(): string[] {
  return Object.keys(readProjectFile().config ?? {});
}

/** The locations configured in Pulumi.yaml. Throws like {@link readYaml}. */
export function projectLocations() {
  const { backend, stackConfigDir } = readProjectFile();
  return {
    /** The backend's URL; undefined means the backend of `pulumi login`. */
    backend: backend?.url || undefined,
    /** The folder with the stacks' files. */
    stackFolder: stackConfigDir || ".",
  };
}

/** The nearest folder at or above `folder` that has a Pulumi.yaml, which is how Pulumi finds a project. */
export function projectFolder(folder: string): string | undefined {
  const file = findUpwards(["Pulumi.yaml"], folder);
  return file && dirname(resolve(file));
}

export function projectName(): string {
  if (!existsSync("Pulumi.yaml")) {
    throw new UserError(
      "There is no Pulumi.yaml in this folder or in one above it; run this in the folder of the program that has the " +
        "cluster.",
    );
  }
  return readProjectFile().name;
}

/** What tells this project from others of the same name. It is in committed files, so any checkout has it, in any folder. */
export function projectId(): string {
  return String(readProjectFile()[projectIdKey] ?? packageName());
}

export function packageName(): string {
  const manifest = parseJson(readText(findUpwards(["package.json"]) ?? "package.json") ?? "");
  return (manifest as { readonly name?: string } | null | undefined)?.name ?? "unnamed";
}

export function stackFileOf(stack: string): string {
  return join(projectLocations().stackFolder, `Pulumi.${parseStackName(stack).name}.yaml`);
}

export function stackOfFile(file: string): string {
  return basename(file, ".yaml").replace("Pulumi.", "");
}

export function configFiles(): string[] {
  const { stackFolder } = projectLocations();
  // Pulumi creates the folder with the first file.
  const names = existsSync(stackFolder) ? readdirSync(stackFolder) : [];
  return names
    .filter((name) => /^Pulumi\..+\.yaml$/.test(name))
    .map((name) => join(stackFolder, name));
}

/** Reads a file as Pulumi does, whose own message about a wrong encoding does not name the file. */
export function readYaml(file: string): string {
  const text = decodedText(file);
  if (text !== undefined) return text;
  const lines = readFileSync(file, "latin1").split("\n");
  const lineNumber = lines.findIndex((line) => !isUtf8(Buffer.from(line, "latin1"))) + 1;
  throw new UserError(
    `${file} is not in UTF-8: line ${lineNumber} has characters in another encoding, such as a code ` +
      "page of Windows; save the file in UTF-8.",
  );
}

/** Whether a value of a stack's file is one that Pulumi has encrypted. */
export function isCiphertext(value: unknown): boolean {
  return isMap(value) && Object.keys(value).length === 1 && typeof value["secure"] === "string";
}
