/** The settings as arguments of the `SerfCluster` component. */
import type { Setting } from "./values/kinds.ts";
import { asText, type Report } from "./values/reader.ts";
import { appSettings } from "./apps/app.ts";
import { table } from "./table.ts";

/** The settings that are not arguments, with the reason as the end of a sentence. */
export const notArguments: Partial<Record<keyof typeof table, string>> = {
  extends: "a program shares arguments in its own language",
  hostAgentIn: "the host agent runs in a container",
  requireGossipKey: "gossipKey can be set",
  protect: "Pulumi's option protect does that",
  owner: "the program's stack has one",
  ttl: "it ends with the program's stack",
  deployOn: "the workflows do not deploy other programs",
  importedFrom: "an import writes the file of a stack",
};

/** The defaults that differ from those of a stack's configuration, for a cluster on one engine. */
export const argumentDefaults = { hostAgent: "false", hostAgentIn: "container" } as const;

function defaultsFor({ swarm, engines }: Readonly<Record<string, unknown>>) {
  // In a Swarm the host agents are needed to remove lost members.
  if (swarm === "services") return {};
  const { hostAgent } = argumentDefaults;
  return Array.isArray(engines) && engines.length > 0 ? { hostAgent } : argumentDefaults;
}

/** The arguments that stay secret: in the state, and on the engine. */
export const secretArguments: readonly string[] = ["gossipKey", "secrets", "registryPassword"];

/**
 * The type that a Pulumi output has at a path such as `groups`, `web`, `app`, `image`; undefined where a plain value is
 * required.
 */
export function inputAt(path: readonly string[]): Setting<unknown>["type"] | undefined {
  const depthInGroup = path[2] === "app" || path[2] === "workload" ? 4 : 3;
  const depth = path[0] === "groups" ? depthInGroup : 1;
  const settings: Readonly<Record<string, Setting<unknown>>> = depth === 4 ? appSettings : table;
  const setting = settings[path[depth - 1] ?? ""];
  if (!setting?.argument?.includes("pulumi.Input")) return undefined;
  return path.length === depth ? setting.type : "string";
}

/** Converts the arguments to a stack configuration. Settings that are not arguments are reported as errors. */
export function configurationOf(
  args: Readonly<Record<string, unknown>>,
  report: Report,
): Record<string, string> {
  const given = Object.entries(args).filter(
    ([, value]) => value !== undefined && typeof value !== "symbol",
  );
  for (const [key] of given) {
    const reason = notArguments[key as keyof typeof table];
    if (reason !== undefined) report(`${key} is not an argument: ${reason}`);
  }
  const texts = given.map(([key, value]) => [key, asText(value)]);
  return { ...defaultsFor(args), ...Object.fromEntries(texts) } as Record<string, string>;
}
