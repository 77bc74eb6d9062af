/** The files that are wholly or partly generated from the table of settings. */
import { isDeepStrictEqual } from "node:util";
import { parse, stringify } from "yaml";
import { serviceType } from "../../lib/naming/resourceTypes.ts";
import { appSettings } from "../../lib/settings/apps/app.ts";
import { balancerSettings, tlsSettings } from "../../lib/settings/apps/balancer.ts";
import { buildSettings } from "../../lib/settings/program/build.ts";
import { limitSettings } from "../../lib/settings/limits.ts";
import { table } from "../../lib/settings/table.ts";
import type { Setting } from "../../lib/settings/values/kinds.ts";
import { templateSettings } from "../../lib/settings/program/templates.ts";
import { workloadSettings } from "../../lib/settings/program/workload.ts";
import { argumentTypes, linesOf } from "./argumentTypes.ts";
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
  const contents = topics.map(({ title, settings }) => {
    const anchor = title.toLowerCase().replaceAll(" ", "-");
    return wrap(`- [${title}](#${anchor}): ${settings.map(([key]) => code(key)).join(", ")}`);
  });
  const sections = topics.flatMap(({ title, note, settings }) => [
    `## ${title}`,
    ...(note === undefined ? [] : [wrap(note)]),
    settings.map(formatEntry).join("\n"),
  ]);
  return withParagraphs(text, "settings", [contents.join("\n"), ...sections]);
}

/** Replaces the section of a document between two markers. The first marker names the section. */
function withParagraphs(text: string, part: string, paragraphs: readonly string[]): string {
  const begin = `<!-- ${part}: made by \`npm run generate\` -->`;
  const from = text.indexOf(begin);
  const to = text.indexOf("<!-- end", from);
  if (from < 0 || to < 0) throw new Error(`The document has no ${begin} and <!-- end`);
  return [text.slice(0, from) + begin, ...paragraphs, text.slice(to)].join("\n\n");
}

function formatEntry([key, setting]: NamedSetting): string {
  const { description, allowed, default: fallback, meaning = code(fallback), change } = setting;
  return [
    `- **${code(key)}**: ${description}.`,
    `  - Allowed: ${allowed}. Default: ${meaning}.`,
    `  - On change: ${change}.`,
  ]
    .map(wrap)
    .join("\n");
}

/** Wraps a paragraph or list item, breaking only before words that cannot start a Markdown list. */
function wrap(text: string): string {
  const [, indent = "", mark = ""] = /^( *)(- )?/.exec(text)!;
  const lines = linesOf(text.slice(indent.length).split(/ (?=[\w`(\[])/), 110);
  return indent + lines.join(`\n${indent}${" ".repeat(mark.length)}`);
}

function code(text: string): string {
  return `\`${text}\``;
}

type NamedSetting = readonly [key: string, setting: Setting<unknown>];

interface Topic {
  readonly title: string;
  /** A note that applies to several of the topic's settings. Default: none. */
  readonly note?: string;
  readonly settings: readonly NamedSetting[];
}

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
    note:
      "These settings go under `groups.NAME.workload`. `build` takes the same keys as that of an app. See " +
      "[workloads.md](../cluster/workloads.md) for how a workload runs.",
    settings: [...Object.entries(workloadSettings), ...within("templates.PATH", templateSettings)],
  },
  {
    title: "Apps",
    note:
      "These settings go under `groups.NAME.app`. The [guides](../sites/first-site.md#guides) have examples. " +
      "Deployments work differently [on a Swarm](../sites/swarm.md).",
    settings: [...Object.entries(appSettings), ...within("build", buildSettings)],
  },
  {
    title: "Balancer",
    note:
      "Replacing the balancer's container causes a few seconds of downtime, unless there are " +
      "[two balancers](../sites/balancer.md#two-balancers). The container is also replaced when " +
      "`tls` or `tls.email` is added or removed, and when the agent image changes. " +
      "[On a Swarm](../sites/swarm.md), every change replaces the balancers node by node.",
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
    note: "See [peers.md](../teams/peers.md).",
    settings: named("advertise", "advertisePorts", "peers", "encryptGossip"),
  },
  {
    title: "Host",
    settings: named("hostAgent", "hostAgentIn", "hostAgentPort", "rpcPort", "tuneKernel"),
  },
  { title: "Events and guests", settings: named("handlers", "handlerFolder", "events", "guests") },
  { title: "The stack", settings: named("protect", "retainData", "owner", "ttl", "importedFrom") },
  { title: "Docker engine", settings: named("dockerHost", "dockerCertPath") },
  {
    title: "Several hosts",
    note: "See [swarm.md](../teams/swarm.md) for the requirements and for how multi-host stacks differ.",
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
