import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { format } from "prettier";
import { backendLabel } from "../../../../lib/naming/labels.ts";
import type { RecordedResource } from "../../../../lib/naming/resourceTypes.ts";

/** A stack that the released version brought up. */
export interface RecordedStack {
  readonly config: Readonly<Record<string, unknown>>;
  /** What `pulumi stack export` has printed as `deployment`. */
  readonly deployment: { readonly resources: readonly Resource[] };
}

interface Resource extends RecordedResource {
  /** Whether a provider created it. */
  readonly custom: boolean;
}

type Properties = Readonly<Record<string, unknown>>;

/** The passphrase of all recorded states. What it encrypts belonged to clusters that are gone. */
export const passphrase = "released";

const folder = join(import.meta.dirname, "stacks");

/** The names of all recorded stacks. */
export const recordedStacks = readdirSync(folder).map((file) => file.replace(/\.json$/, ""));

export function readRecorded(stack: string): RecordedStack {
  const recorded = JSON.parse(readFileSync(fileOf(stack), "utf8")) as RecordedStack;
  return withResources(recorded, (resource) => ({
    ...resource,
    outputs: { ...inputsAsOutputs(resource), ...resource.outputs },
  }));
}

/** State fields that are machine-specific, time-specific or redundant, and that a preview does not need. */
const omitted = [
  "backend",
  "created",
  "modified",
  "time",
  "sourcePosition",
  "stackTrace",
  "replaceOnChanges",
  "propertyDependencies",
  "__pulumi_raw_state_delta",
];

/** The label with the backend's path, in the JSON that is a command's input. */
const backendInJson = new RegExp(`,"${backendLabel}":"[^"]*"`, "g");

export async function writeRecorded(stack: string, recorded: RecordedStack): Promise<void> {
  const short = withResources(recorded, (resource) => {
    const known = inputsAsOutputs(resource);
    const isNew = ([key, value]: [string, unknown]) => !isDeepStrictEqual(known[key], value);
    const outputs = Object.fromEntries(Object.entries(resource.outputs ?? {}).filter(isNew));
    return { ...resource, outputs };
  });
  const text = JSON.stringify(short, (key, value: unknown) => {
    if (omitted.includes(key)) return undefined;
    if (typeof value === "string") return value.replace(backendInJson, "");
    if (key !== "labels" || !Array.isArray(value)) return value;
    return (value as { label: string }[]).filter(({ label }) => label !== backendLabel);
  });
  writeFileSync(fileOf(stack), await format(text, { parser: "json", printWidth: 100 }));
}

function withResources(
  { config, deployment }: RecordedStack,
  change: (resource: Resource) => Resource,
): RecordedStack {
  const resources = deployment.resources.map((resource) =>
    resource.custom ? change(resource) : resource,
  );
  return { config, deployment: { ...deployment, resources } };
}

/** A provider returns most inputs as outputs, without its metadata. They are stored once. */
function inputsAsOutputs({ inputs = {} }: Resource): Properties {
  const isNote = (key: string) => key.startsWith("__");
  const text = JSON.stringify(inputs, (key, value: unknown) => (isNote(key) ? undefined : value));
  return JSON.parse(text) as Properties;
}

function fileOf(stack: string): string {
  return join(folder, `${stack}.json`);
}
