/** Writes the types of the arguments of `SerfCluster` from the table of settings. */
import { wrapCells } from "../../lib/output/table.ts";
import { argumentDefaults, notArguments } from "../../lib/settings/arguments.ts";
import type { Setting } from "../../lib/settings/values/kinds.ts";
import { balancerSettings, tlsSettings } from "../../lib/settings/apps/balancer.ts";
import { appSettings } from "../../lib/settings/apps/app.ts";
import { engineSettings } from "../../lib/settings/engines.ts";
import { buildSettings } from "../../lib/settings/program/build.ts";
import { imageSettings } from "../../lib/settings/image.ts";
import { limitSettings } from "../../lib/settings/limits.ts";
import { metricsSettings } from "../../lib/settings/metrics.ts";
import { table } from "../../lib/settings/table.ts";
import { templateSettings } from "../../lib/settings/program/templates.ts";
import { workloadSettings } from "../../lib/settings/program/workload.ts";

export type Argument = Pick<Setting<unknown>, "description"> &
  Partial<Pick<Setting<unknown>, "allowed" | "argument" | "default" | "meaning">>;

export type Arguments = Readonly<Record<string, Argument>>;

/** The fields of nested arguments (maps and lists), by type name. */
export const parts: Readonly<Record<string, Arguments>> = {
  SerfGroupArgs: {
    count: { ...table.joiners, description: "The number of joiners in the group", meaning: "" },
    tags: {
      ...table.tags,
      description: "Tags to set on the group's members, in addition to the cluster-wide tags",
    },
    handlers: {
      ...table.handlers,
      description:
        "Event handlers of the group's members, which add to the cluster-wide handlers or override them",
    },
    agent: {
      ...table.agent,
      description: "Keys of Serf's own configuration, which override the cluster-wide ones",
    },
    workload: {
      argument: "SerfWorkloadArgs",
      description: "Your own program, which runs with the agent in each member's container",
      meaning: "none",
    },
    app: {
      argument: "SerfAppArgs",
      description: "Your own container, which runs alongside each member of the group",
      meaning: "none",
    },
    on: {
      argument: "Readonly<Record<string, string>>",
      description:
        "The labels that a Docker engine or Swarm node must have to run the group's members",
      meaning: "none",
    },
    ...imageSettings,
  },
  SerfEngineArgs: engineSettings,
  SerfWorkloadArgs: workloadSettings,
  SerfTemplateArgs: { ...templateSettings, source: { ...templateSettings.source, meaning: "" } },
  SerfAppArgs: appSettings,
  SerfBuildArgs: { ...buildSettings, context: { ...buildSettings.context, meaning: "" } },
  SerfBalancerArgs: {
    ...balancerSettings,
    tls: { argument: "SerfTlsArgs", description: "The HTTPS settings", meaning: "none" },
  },
  SerfTlsArgs: tlsSettings,
  SerfMetricsArgs: { ...metricsSettings, port: { ...metricsSettings.port, meaning: "" } },
  SerfLimitsArgs: Object.fromEntries(
    // The defaults come from the parent setting.
    Object.entries(limitSettings).map(([key, { argument, description, allowed }]) => [
      key,
      { ...(argument !== undefined && { argument }), description, allowed },
    ]),
  ),
  SerfHandlerArgs: {
    on: {
      argument: "string | readonly string[]",
      description: "The Serf events that trigger the handler, for example `user:deploy`",
      meaning: "the usual ones of a built-in handler",
    },
    timeout: {
      argument: "number",
      description: "Seconds that the handler may run before it is stopped",
      allowed: "a whole number from 1 to 300",
      default: "5",
    },
  },
  SerfEventArgs: {
    name: { argument: "string", description: "The event name that handlers match on", meaning: "" },
    payload: {
      argument: "string",
      description: "The payload that is passed to the handlers",
      meaning: "empty",
    },
    canary: {
      argument: "string",
      description: "The payload for the first member of each group that has two or more",
      meaning: "the same as for the others",
    },
    coalesce: {
      argument: "boolean",
      description:
        "Whether members receive only the last of several events with this name sent within 3 seconds",
      default: "false",
    },
  },
};

const defaults: Readonly<Record<string, string>> = {
  ...argumentDefaults,
  hostAgent: `${argumentDefaults.hostAgent}, or true with services, which need it`,
};

export const clusterArguments = Object.fromEntries(
  Object.entries<Argument>(table)
    .filter(([key]) => !(key in notArguments))
    .map(([key, setting]) => [key, { ...setting, default: defaults[key] ?? setting.default }]),
) as Arguments;

export function argumentTypes(): string {
  return [
    "// Written by `npm run generate` from lib/settings/table.ts.",
    'import type * as pulumi from "@pulumi/pulumi";',
    "",
    "/** The arguments of a `SerfCluster`. Most are plain values, because they determine which resources are created. */",
    ...declaration("SerfClusterArgs", clusterArguments),
    ...Object.entries(parts).flatMap(([name, settings]) => ["", ...declaration(name, settings)]),
    "",
  ].join("\n");
}

function declaration(name: string, settings: Arguments): string[] {
  const fields = Object.entries(settings).flatMap(([key, setting]) => {
    const mark = isRequired(setting) ? "" : "?";
    return [...comment(sentences(setting)), `  readonly ${key}${mark}: ${typeOf(key, setting)};`];
  });
  return [`export interface ${name} {`, ...fields, "}"];
}

export function typeOf(key: string, { argument }: Argument): string {
  if (argument !== undefined) return argument;
  throw new Error(
    `The setting ${key} has no type as an argument; add \`argument\` to it in the table, or the reason why it is ` +
      "none to lib/settings/arguments.ts.",
  );
}

/** An empty `meaning` marks a required argument: it has no default and no meaning when unset. */
export function isRequired({ meaning }: Argument): boolean {
  return meaning === "";
}

/** @param isTypeScript whether the reader sees the argument's type, which may say what is allowed. Default: true. */
export function sentences(setting: Argument, isTypeScript = true): string {
  const { description, allowed, argument, meaning, default: fallback } = setting;
  const isInType =
    allowed === undefined || argument === "boolean" || (isTypeScript && typeSaysAll(setting));
  const summary = isInType ? `${description}.` : `${description}: ${allowed}.`;
  const hasNoDefault = meaning === "" || (meaning ?? fallback) === undefined;
  if (hasNoDefault) return summary;
  const isEmpty = fallback === "{}" || fallback === "[]";
  return `${summary} Default: ${meaning ?? (isEmpty ? "none" : fallback!)}.`;
}

/** `allowed` describes YAML, which also takes a string where the type has only a list. */
function typeSaysAll({ argument = "", allowed = "" }: Argument): boolean {
  const isPlainCollection =
    /^a (list of strings, .*|list of names|map from names to (strings|names))$/;
  return (
    argument.startsWith('"') || /Serf\w+Args/.test(argument) || isPlainCollection.test(allowed)
  );
}

function comment(text: string): string[] {
  const width = 113;
  if (text.length <= width) return [`  /** ${text} */`];
  const lines = wrapCells([[text]], width).map(([line]) => `   * ${line!}`);
  return ["  /**", ...lines, "   */"];
}
