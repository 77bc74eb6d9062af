/** The settings as arguments of a cluster in another program. */
import type { Setting } from "./values/kinds.ts";
import type { Report } from "./values/reader.ts";
import { appSettings } from "./apps/app.ts";
import { table } from "./table.ts";

/** The settings that are no arguments, with the reason as the end of a sentence. */
export const notArguments: Partial<Record<keyof typeof table, string>> = {
  hostAgentIn: "the host's agent runs in a container",
  requireGossipKey: "gossipKey can be set",
  protect: "Pulumi's option protect does that",
  owner: "the program's stack has one",
  ttl: "it ends with the program's stack",
};

/** What differs from the defaults of a stack's configuration, for a cluster on one engine. */
export const argumentDefaults = { hostAgent: "false", hostAgentIn: "container" } as const;

function defaultsFor({ swarm, engines }: Readonly<Record<string, unknown>>) {
  // There the hosts' agents remove members that are lost.
  if (swarm === "services") return {};
  const { hostAgent } = argumentDefaults;
  return Array.isArray(engines) && engines.length > 0 ? { hostAgent } : argumentDefaults;
}

/** The arguments that stay secret: in the state, and on the engine. */
export const secretArguments: readonly string[] = ["gossipKey", "secrets", "registryPassword"];

/** What an output is at a path such as `groups`, `web`, `app`, `image`; undefined where a plain value is needed. */
export function inputAt(path: readonly string[]): Setting<unknown>["type"] | undefined {
  const depth = path[0] !== "groups" ? 1 : path[2] === "app" ? 4 : 3;
  const settings: Readonly<Record<string, Setting<unknown>>> = depth === 4 ? appSettings : table;
  const setting = settings[path[depth - 1] ?? ""];
  if (!setting?.argument?.includes("pulumi.Input")) return undefined;
  return path.length === depth ? setting.type : "string";
}

/** The arguments in the form of a stack's configuration. Those that are settings, but not of such a cluster, are faults. */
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
  const texts = given.map(([key, value]) => [
    key,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  return { ...defaultsFor(args), ...Object.fromEntries(texts) } as Record<string, string>;
}
