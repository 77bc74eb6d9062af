/** Previews and reviews a change of the configuration: the whole program on Pulumi's mocks, without an engine. */
import * as pulumi from "@pulumi/pulumi";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks.js";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { vi } from "vitest";
import { offlineVariable } from "../../../lib/cluster/preflight/offline.ts";
import { isMap } from "../../../lib/system/json.ts";
import { protectionType, type RecordedResource } from "../../../lib/naming/resourceTypes.ts";
import { factsVariable, parseFacts } from "../../../lib/review/facts.ts";
import { type Preview, type PreviewStep, withFacts } from "../../../lib/review/preview.ts";
import { secretArguments } from "../../../lib/settings/arguments.ts";
import { type Declared, imageId, revealSecret, types } from "./mocks.ts";
import { deploy, type Deployment } from "./program.ts";
import { temporaryFolder } from "./temporaryFolder.ts";

/** Settings as in a stack's file. */
export type Config = Readonly<Record<string, unknown>>;

export interface DeployedStack {
  readonly declared: readonly Declared[];
  readonly state: readonly RecordedResource[];
}

export async function deployed(config: Config): Promise<DeployedStack> {
  vi.stubEnv(offlineVariable, undefined);
  stubSecretKeys();
  // The mocks do not report the outputs of components.
  const component = pulumi.ComponentResource.prototype as unknown as {
    registerOutputs: (outputs?: { settings?: pulumi.Output<unknown> }) => void;
  };
  let settings: unknown;
  const spy = vi.spyOn(component, "registerOutputs").mockImplementation((outputs) => {
    outputs?.settings?.apply((value) => (settings = value));
  });
  const { declared } = await deployWithUrns({ config: asText(config) }).finally(() =>
    spy.mockRestore(),
  );
  const state = declared.map((resource) => ({
    urn: urnOf(resource),
    type: resource.type,
    id: `${resource.name}-id`,
    outputs:
      resource.type === protectionType
        ? { settings }
        : { ...revealed(resource.inputs), ...(resource.type === types.image && { imageId }) },
  }));
  return { declared, state };
}

/** Runs the program as a plain offline preview does. */
async function plainPreview({ state }: DeployedStack, config: Config): Promise<Declared[]> {
  vi.stubEnv(offlineVariable, "true");
  stubSecretKeys();
  return (await deployWithUrns({ preview: true, state, config: asText(config) })).declared;
}

/** What a plain preview prints, if Pulumi answers it as it does for these steps. */
export async function plainMessages(
  before: DeployedStack,
  config: Config,
  { steps = [] }: Preview,
): Promise<string[]> {
  const outputsOf = ({ type, name }: Declared) => {
    const { op } = steps.find(({ urn }) => urn.endsWith(`${type}::${name}`)) ?? {};
    // The command plugin gives a new resource an ID, also in a preview.
    if (op === "replace" && type !== types.command) return { id: "" };
    return op === "update" || op === "replace"
      ? ({ stdout: pulumi.runtime.unknownValue } as object)
      : undefined;
  };
  const log = vi.spyOn(console, "log").mockReturnValue();
  const warn = vi.spyOn(console, "warn").mockReturnValue();
  vi.stubEnv(offlineVariable, "true");
  stubSecretKeys();
  try {
    await deployWithUrns({ preview: true, state: before.state, config: asText(config), outputsOf });
    return [...log.mock.calls, ...warn.mock.calls].map(([line]) => String(line));
  } finally {
    log.mockRestore();
    warn.mockRestore();
  }
}

/** What `npm run preview -- --offline` reviews. */
export async function previewOf(before: DeployedStack, config: Config): Promise<Preview> {
  const file = join(temporaryFolder(), "facts");
  writeFileSync(file, "");
  vi.stubEnv(factsVariable, file);
  const after = await plainPreview(before, config);
  vi.stubEnv(factsVariable, undefined);
  return withFacts(
    { steps: stepsOf(before.declared, after) },
    parseFacts(readFileSync(file, "utf8")),
  );
}

function stubSecretKeys(): void {
  vi.stubEnv(
    "PULUMI_CONFIG_SECRET_KEYS",
    JSON.stringify(secretArguments.map((key) => `serf:${key}`)),
  );
}

function stepsOf(before: readonly Declared[], after: readonly Declared[]): PreviewStep[] {
  const [olds, news] = [before, after].map((all) => new Map(all.map((one) => [urnOf(one), one])));
  // The mocks keep the ID of a resource that is replaced.
  const replacedIds = after
    .filter(({ type }) => type === types.serviceConfig || type === types.secret)
    .filter((one) => !isDeepStrictEqual(one.inputs, olds!.get(urnOf(one))?.inputs))
    .map(({ name }) => `${name}-id`);
  const withNewIds = (inputs: object) =>
    JSON.parse(JSON.stringify(inputs), (_, value: unknown) =>
      replacedIds.includes(value as string) ? "another-id" : value,
    ) as Declared["inputs"];
  return [...new Set([...olds!.keys(), ...news!.keys()])].map((urn) => {
    const [old, next] = [olds!.get(urn), news!.get(urn)];
    const { type } = (old ?? next)!;
    const oldState = { type, inputs: old?.inputs ?? {} };
    if (next === undefined) return { op: "delete", urn, oldState };
    const newState = { type, inputs: withNewIds(next.inputs) };
    if (old === undefined) return { op: "create", urn, newState };
    const paths = differingPaths(oldState.inputs, newState.inputs);
    const isReplaced =
      type === types.container || (type === types.command && paths.includes("triggers"));
    const change = isReplaced ? "replace" : "update";
    const detailedDiff = Object.fromEntries(paths.map((path) => [path, {}]));
    return { op: paths.length > 0 ? change : "same", urn, oldState, newState, detailedDiff };
  });
}

function differingPaths(before: unknown, after: unknown, path: readonly string[] = []): string[] {
  if (!isMap(before) || !isMap(after))
    return isDeepStrictEqual(before, after) ? [] : [path.join(".")];
  return Object.keys({ ...before, ...after }).flatMap((key) =>
    differingPaths(before[key], after[key], [...path, key]),
  );
}

const urns = new WeakMap<Declared, string>();

/** A review tells resources apart by their parents, which the mocks put only into URNs. */
async function deployWithUrns(deployment: Deployment) {
  const monitor = MockMonitor.prototype as unknown as { newUrn: (...parts: string[]) => string };
  const spy = vi.spyOn(monitor, "newUrn");
  try {
    const { declared } = await deploy(deployment);
    const byName = new Map(
      spy.mock.calls.map(([, type, name], index) => [
        `${type!}::${name!}`,
        String(spy.mock.results[index]!.value),
      ]),
    );
    for (const resource of declared)
      urns.set(resource, byName.get(`${resource.type}::${resource.name}`)!);
    return { declared };
  } finally {
    spy.mockRestore();
  }
}

function urnOf(resource: Declared): string {
  return urns.get(resource)!;
}

/** A program reads its state with the secrets in plain text. */
function revealed(inputs: Declared["inputs"]): Declared["inputs"] {
  return JSON.parse(JSON.stringify(inputs), (_, value: unknown) =>
    isMap(value) && "4dabf18193072939515e22adb298388d" in value ? revealSecret(value) : value,
  ) as Declared["inputs"];
}

function asText(config: Config): Record<string, string> {
  const given = Object.entries(config).filter(([, value]) => value !== undefined);
  return Object.fromEntries(
    given.map(([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)]),
  );
}
