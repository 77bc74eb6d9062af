/** The small stack on which every transition starts, and how its settings are changed. */
import { readFileSync } from "node:fs";
import { isMap } from "../../../lib/system/json.ts";
import type { Config } from "../support/project.ts";

export const modes = ["stack", "component", "engines", "services"] as const;
export type Mode = (typeof modes)[number];

/** It is named like a member of its group `db`. */
export const stackName = "db-1";

/** The files that settings name. A deployment has them at the same path as this project. */
export const files = "test/live/transitions/files";

/** What differs between the modes and between machines. */
export interface Place {
  readonly mode: Mode;
  /** The settings that put a stack there. */
  readonly settings: Config;
  /** Two images with busybox. */
  readonly images: readonly [string, string];
  /** An address of the Docker host other than loopback. */
  readonly address: string;
}

/** The values of all secrets. In settings, {@link secret} stands for one. */
export const secretValues = {
  password: "first-Zq7x-password",
  newPassword: "second-Zq7x-password",
  token: "third-Zq7x-token",
  key: Buffer.alloc(32, "first key").toString("base64"),
  newKey: Buffer.alloc(32, "second key").toString("base64"),
  certificate: readFileSync("test/unit/lib/apps/balancer/site.pem", "utf8"),
};

type SecretName = keyof typeof secretValues;

export const secret = (name: SecretName) => ({ $secret: name });

/** The settings, with something else in place of each {@link secret}. */
export function withSecrets(settings: Config, replace: (name: SecretName) => unknown): Config {
  return JSON.parse(JSON.stringify(settings), (_, value: unknown) =>
    isMap(value) && "$secret" in value ? replace(value["$secret"] as SecretName) : value,
  ) as Config;
}

/** Edits of the Pulumi program. They are kept with the settings, under the key `program`. */
export interface ProgramEdits {
  /** Whether a transform gives the containers of the group `db` a variable. */
  readonly hasTransform?: boolean;
  /** Whether a resource of the user's fails, as soon as a member is being stopped. */
  readonly hasFailure?: boolean;
}

export function splitProgram({ program = {}, ...settings }: Config) {
  return { settings, edits: program as ProgramEdits };
}

export const server = `
  [ -z "$BROKEN" ] || exit 3
  trap 'exit 0' TERM
  trap : HUP USR1
  httpd -f -p 8000 -h /etc &
  httpd -f -p 8001 -h /etc &
  while :; do sleep 9 & wait $!; done`;

/** A command that leaves a note in its container's log, as the handler in {@link files} does. */
export const noteCommand = (note: string) => `echo note: ${note} > /proc/1/fd/2`;

/** The file that the template of the group `db` writes. */
export const renderedFile = "/var/lib/serf/peers";

export function baseSettings({ mode, settings, images: [image] }: Place): Config {
  const program = {
    image,
    command: ["sh", "-c", server],
    port: 8000,
    secretEnvironment: { PASSWORD: "password" },
  };
  const workload = {
    ...program,
    minUptime: 0,
    volumes: { data: "/data" },
    templates: { [renderedFile]: { source: `${files}/peers.tmpl`, reload: "SIGHUP" } },
    preStopCommand: noteCommand("stopping"),
    leaveCommand: noteCommand("leaving"),
  };
  return {
    ...settings,
    joiners: 2,
    convergenceTimeout: 120,
    handlerFolder: `./${files}/handlers`,
    handlers: { deploy: { on: "user:deploy", timeout: 20 }, last: "query:last" },
    events: [{ name: "deploy", payload: "v1" }],
    secrets: { password: secret("password"), token: secret("token") },
    groups: {
      // Swarm services have no workloads.
      db: { count: 2, ...(mode !== "services" && { workload }) },
      web: { count: 1, app: { ...program, check: "/passwd" } },
    },
  };
}

/** New values by path, such as `groups.db.count`. Undefined removes a setting. */
export type Change = Readonly<Record<string, unknown>>;

export function changed(settings: Config, ...changes: readonly Change[]): Config {
  const set = (map: unknown, [first, ...rest]: readonly string[], value: unknown): Config => {
    const parent = isMap(map) ? map : {};
    return { ...parent, [first!]: rest.length > 0 ? set(parent[first!], rest, value) : value };
  };
  const result = changes
    .flatMap((change) => Object.entries(change))
    .reduce((all, [path, value]) => set(all, path.split("."), value), settings);
  return JSON.parse(JSON.stringify(result)) as Config;
}

export function valueAt(settings: Config, path: string): unknown {
  return path
    .split(".")
    .reduce<unknown>((value, key) => (isMap(value) ? value[key] : undefined), settings);
}

/** The payload of the declared event, for a member with this name. */
export function payloadOf(settings: Config, member = ""): string {
  const { payload, canary = payload } = (settings["events"] as Record<string, string>[])[0]!;
  const [, group] = /-([a-z]+)[-.]1(?:\.\w+)?$/.exec(member) ?? [];
  return (group !== undefined && countOf(settings, group) > 1 ? canary : payload)!;
}

export function countOf(settings: Config, group: string): number {
  const path = { joiner: "joiners", balancer: "balancer" }[group] ?? `groups.${group}`;
  const value = valueAt(settings, path);
  return Number((isMap(value) ? value["count"] : value) ?? 1);
}

/** Like a real place, for choosing transitions before the engines have started. */
export function samplePlace(mode: Mode): Place {
  const registry = { registry: "192.0.2.2:5000/serf", registryInsecure: true };
  const engines = ["a", "b"].map((name) => ({
    name,
    host: `tcp://${name}.example:2375`,
    labels: { name },
  }));
  const settings = {
    stack: {},
    component: {},
    engines: { ...registry, engines },
    services: { ...registry, swarm: "services", dockerHost: engines[0]!.host },
  };
  return { mode, settings: settings[mode], images: ["first:1", "second:1"], address: "192.0.2.1" };
}
