/** The files that are wholly or partly generated from the table of settings. */
import { isDeepStrictEqual } from "node:util";
import { parse, stringify } from "yaml";
import { serviceType } from "../../lib/naming/resourceTypes.ts";
import { appSettings } from "../../lib/settings/apps/app.ts";
import { balancerSettings, tlsSettings } from "../../lib/settings/apps/balancer.ts";
import { buildSettings } from "../../lib/settings/program/build.ts";
import { limitSettings } from "../../lib/settings/limits.ts";
import { metricsSettings } from "../../lib/settings/metrics.ts";
import { table } from "../../lib/settings/table.ts";
import type { Setting } from "../../lib/settings/values/kinds.ts";
import { templateSettings } from "../../lib/settings/program/templates.ts";
import { workloadSettings } from "../../lib/settings/program/workload.ts";
import { argumentTypes } from "./argumentTypes.ts";
import { code, tableOf, withParagraphs } from "./markdown.ts";
import { packageSchema } from "./packageSchema.ts";

/** Paths relative to the project's folder, with the function that updates the file's text. */
export const settingsFiles: Readonly<Record<string, (text: string) => string>> = {
  "Pulumi.yaml": withSchema,
  "docs/reference/settings.md": withTopics,
  "components/package/serfClusterArgs.ts": argumentTypes,
  "plugin/schema.json": packageSchema,
};

/** How Pulumi names the containers of apps: with the stack's name, since several stacks can share an engine. */
const naming = {
  "pulumi:autonaming": {
    value: {
      providers: {
        docker: {
          pattern: "${project}-${stack}-${name}-${hex(7)}",
          // A service's resource name already has the stack's name, and Swarm allows only 63 characters.
          resources: { [serviceType]: { pattern: "${name}-${hex(7)}" } },
        },
      },
    },
  },
};

/** Replaces the section `config` of Pulumi.yaml, which must be the last one. Keys that a user has added stay. */
function withSchema(text: string): string {
  const begin = "\nconfig:\n";
  const at = text.indexOf(begin);
  if (at < 0) throw new Error("Pulumi.yaml has no section config");
  const schema = Object.entries<Setting<unknown>>(table).map(([key, setting]) => {
    const { type, default: fallback, description, allowed, meaning } = setting;
    const hint = meaning === undefined ? "" : ` Default: ${meaning}.`;
    const value = type === "string" ? fallback : (JSON.parse(fallback) as object);
    return [key, { description: `${description}: ${allowed}.${hint}`, default: value }];
  });
  const generated = { ...Object.fromEntries(schema), ...naming } as object;
  const { config } = parse(text) as { readonly config: object | null };
  const own = Object.entries(config ?? {}).filter(([key]) => !(key in generated));
  const wanted = { ...generated, ...Object.fromEntries(own) };
  if (isDeepStrictEqual(config, wanted)) return text;
  return text.slice(0, at) + begin + stringify(wanted, { lineWidth: 0 }).replace(/^(?=.)/gm, "  ");
}

function withTopics(text: string): string {
  const columns = ["setting", "meaning", "allowed", "default", "on change"];
  const sections = topics.flatMap(({ title, note, usualChange, settings }) => [
    `## ${title}`,
    ...(note === undefined ? [] : [note]),
    ...(usualChange ? [`On change, unless a row says otherwise: ${usualChange}.`] : []),
    tableOf(
      columns,
      settings.map((setting) => rowOf(setting, usualChange)),
    ),
  ]);
  return withParagraphs(text, "settings", sections);
}

function rowOf([key, setting]: NamedSetting, usualChange: string | undefined): string[] {
  const { description, allowed, default: fallback, meaning = code(fallback), change } = setting;
  const values = allowed.replace(/^a whole number from /, "");
  return [code(key), description, values, meaning, change === usualChange ? "" : change];
}

type NamedSetting = readonly [key: string, setting: Setting<unknown>];

interface Topic {
  readonly title: string;
  /** A note that applies to several of the topic's settings. Default: none. */
  readonly note?: string;
  /** The effect of changing most of the settings, which is stated once. Default: each row has its own. */
  readonly usualChange?: string;
  readonly settings: readonly NamedSetting[];
}

/** The settings that mean the same for a workload as for an app. */
const sharedKeys = Object.entries(workloadSettings)
  .filter(([, { description }]) =>
    Object.values(appSettings).some((app) => app.description === description),
  )
  .map(([key]) => key);

const topics: readonly Topic[] = [
  {
    title: "Members",
    settings: [
      ...named("joiners", "groups", "tags", "profile", "agent", "limits"),
      ...within("limits", limitSettings),
    ],
  },
  {
    title: "Workloads",
    note: `These go under \`groups.NAME.workload\`, as do an [app's](#apps) ${sharedKeys.map(code).join(", ")}.`,
    usualChange: workloadSettings.image.change,
    settings: Object.entries(workloadSettings).filter(([key]) => !sharedKeys.includes(key)),
  },
  {
    title: "Templates",
    note: "These go under a workload's `templates.PATH`.",
    usualChange: templateSettings.source.change,
    settings: Object.entries(templateSettings),
  },
  {
    title: "Apps",
    note: "These go under `groups.NAME.app`. Some are not available [on a Swarm](../sites/swarm.md).",
    usualChange: appSettings.image.change,
    settings: [...Object.entries(appSettings), ...within("build", buildSettings)],
  },
  {
    title: "Balancer",
    note: "[Replacing the balancer](../sites/balancer.md#changes-and-reloads) causes downtime, unless there are two.",
    usualChange: balancerSettings.haproxy.change,
    settings: [
      ...named("balancer"),
      ...within("balancer", balancerSettings),
      ...within("balancer.tls", tlsSettings),
    ],
  },
  { title: "Secrets", settings: named("secrets", "gossipKey", "keyRotation", "requireGossipKey") },
  { title: "Changes", settings: named("maxUnavailable", "convergenceTimeout") },
  { title: "Network", settings: named("subnet", "join", "gossipPort", "publishAddress") },
  {
    title: "Across machines",
    note: "See [one cluster across machines](../teams/peers.md).",
    settings: named("advertise", "advertisePorts", "peers", "encryptGossip"),
  },
  {
    title: "Host",
    settings: named("hostAgent", "hostAgentIn", "hostAgentPort", "rpcPort", "tuneKernel"),
  },
  { title: "Events and guests", settings: named("handlers", "handlerFolder", "events", "guests") },
  { title: "Monitoring", settings: [...named("metrics"), ...within("metrics", metricsSettings)] },
  {
    title: "The stack",
    settings: named("extends", "protect", "retainData", "owner", "ttl", "deployOn", "importedFrom"),
  },
  { title: "Docker engine", settings: named("dockerHost", "dockerCertPath") },
  {
    title: "Several hosts",
    note: "See [one stack on several hosts](../teams/swarm.md).",
    settings: [
      ...named("engines", "startAfterPowerLoss", "swarm"),
      ...named("registry", "registryUser", "registryPassword", "registryInsecure"),
    ],
  },
  { title: "Images", settings: named("serfVersion", "builderImage", "runtimeImage") },
];

function named(...keys: readonly (keyof typeof table)[]): NamedSetting[] {
  return keys.map((key) => [key, table[key]]);
}

function within(map: string, settings: Readonly<Record<string, Setting<unknown>>>): NamedSetting[] {
  return Object.entries(settings).map(([key, setting]) => [`${map}.${key}`, setting]);
}
