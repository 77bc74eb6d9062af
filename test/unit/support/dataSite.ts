/** A stack whose apps or workloads keep data, for tests of what the whole program does with that data. */
import * as pulumi from "@pulumi/pulumi";
import { expect, vi } from "vitest";
import { appType, type RecordedResource } from "../../../lib/naming/resourceTypes.ts";
import { configFolder, workloadAgentFolder } from "../../../lib/serf/config.ts";
import { labels } from "./cluster.ts";
import { FakeEngine, startable } from "./fakeEngine.ts";
import { runAgent } from "./fakeMembers.ts";
import { type Declared, imageId, labelsIn, ofType, stateOf, types } from "./mocks.ts";
import { deploy, type Deployment, downEngine } from "./program.ts";

/** The settings of each group's app, or with `kind` of its workload. */
export type Apps = Readonly<
  Record<string, { readonly kind?: string; readonly [key: string]: unknown }>
>;

/** A stack on its engine. */
interface Site extends Deployment {
  readonly engines: readonly [FakeEngine];
}

export function configOf(apps: Apps) {
  const groups = Object.entries(apps).map(
    ([name, { kind = "app", count = 1, ...app }]) =>
      [name, { count, [kind]: { image: "db:1", ...app } }] as const,
  );
  return { hostAgent: "false", joiners: "0", groups: JSON.stringify(Object.fromEntries(groups)) };
}

function mountsOf({ inputs }: Declared): Record<string, string> {
  // In a preview they may be unknown.
  const volumes = (Array.isArray(inputs["volumes"]) ? inputs["volumes"] : []) as {
    containerPath: string;
    volumeName: string;
  }[];
  return Object.fromEntries(
    volumes
      .filter((mount) => ![configFolder, workloadAgentFolder].includes(mount.containerPath))
      .map((mount) => [mount.containerPath, mount.volumeName]),
  );
}

export const isInstance = (resource: Declared) =>
  resource.type === types.container &&
  (labelsIn(resource)["serf.role"] === "app" || "serf.workload" in labelsIn(resource));

/** What a first `up` declares, by its configuration. It takes far longer than a refusal. */
const firstUps = new Map<string, Declared[]>();

/** An engine whose image keeps data in /data. */
export function keepingEngine(): FakeEngine {
  const engine = new FakeEngine();
  engine.addImage(imageId, {
    ...startable,
    config: { ...startable.config, Volumes: { "/data": {} } },
  });
  return engine;
}

/** A stack whose instances run with their volumes. */
export async function running(apps: Apps): Promise<Site> {
  const engine = keepingEngine();
  const config = configOf(apps);
  const declared =
    firstUps.get(config.groups) ?? (await deploy({ config, engines: [engine] })).declared;
  firstUps.set(config.groups, declared);
  const volumes = Object.values(ofType(declared, types.volume)).filter(
    (volume) => "serf.path" in labelsIn(volume),
  );
  for (const volume of volumes) engine.addVolume(String(volume.inputs["name"]), labelsIn(volume));
  const instances = declared.filter(isInstance);
  for (const instance of instances) {
    const fields = { image: imageId, labels: labelsIn(instance), volumes: mountsOf(instance) };
    for (const name of Object.values(fields.volumes)) engine.addVolume(name, labels);
    const { hostFolders = {} } = apps[fields.labels["serf.group"]!]!;
    const container = engine.addContainer(`${instance.name}-id`, {
      ...fields,
      hostFolders: hostFolders as never,
    });
    if ("serf.workload" in fields.labels) runAgent(container, () => []);
  }
  const ofApps = [...volumes, ...instances].map(({ type, name, inputs }): RecordedResource => ({
    urn: `urn:pulumi:test::serf::${appType}$${type}::${name}`,
    type,
    outputs: { ...inputs, id: type === types.volume ? inputs["name"] : `${name}-id` },
  }));
  const { inputs: release = {} } = ofType(declared, types.command)["release"] ?? {};
  const others = stateOf([
    [types.provider, "default-engine", {}],
    [types.command, "release", release],
  ]);
  return { engines: [engine], state: [...others, ...ofApps] };
}

/** A stop leaves only the volumes. */
export function stopped({ engines }: Site): Site {
  engines[0].containers = [];
  return { engines };
}

export const modes = {
  "an up": (site: Site) => site,
  "a preview": (site: Site) => ({ ...site, preview: true }),
  "a preview without an engine": (site: Site) => ({
    ...site,
    preview: true,
    engines: [downEngine()],
  }),
};

/** Expects that the program fails before it has declared or changed anything, and returns the message. */
export async function refusal(site: Deployment, apps: Apps): Promise<string> {
  const declared: Declared[] = [];
  const before = site.engines![0]!.changes;
  const message = await deploy({ ...site, config: configOf(apps) }, declared).then(
    () => "",
    String,
  );
  expect(declared.filter(({ type }) => type !== types.provider)).toEqual([]);
  expect(site.engines![0]!.changes).toEqual(before);
  return message;
}

/** Deploys, and returns the instances' volumes and the warnings. */
export async function accepted(site: Deployment, apps: Apps) {
  const warn = vi.spyOn(pulumi.log, "warn").mockClear().mockResolvedValue(undefined);
  const { declared } = await deploy({ ...site, config: configOf(apps) });
  const warnings = warn.mock.calls.map(([text]) => text).join("\n");
  return { declared, mounts: declared.filter(isInstance).map(mountsOf), warnings };
}
