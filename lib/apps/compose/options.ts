/** Converts the keys that become `containerOptions`. */
import { resolve } from "node:path";
import { isMap, parseJson } from "../../system/json.ts";
import { readText } from "../../system/localFiles.ts";
import { composeOptions } from "../../settings/apps/composeWords.ts";
import type { Conversion, Service } from "./conversion.ts";
import { type ComposeService, mebibytes } from "./model.ts";
import { mayCopy } from "./sources.ts";

/** Compose leaves out a limit of 0. */
type Ulimit = number | { readonly soft?: number; readonly hard?: number };

type Device =
  string | { readonly source: string; readonly target?: string; readonly permissions?: string };

/** The keys whose values the provider takes in another form. */
const converters: Partial<
  Record<keyof typeof composeOptions, (value: never, service: ComposeService) => unknown>
> = {
  cap_add: (_, { cap_add: adds, cap_drop: drops }) => ({ adds, drops }),
  cap_drop: (_, { cap_add: adds, cap_drop: drops }) => ({ adds, drops }),
  devices: (devices: readonly Device[]) =>
    devices.map((device) => {
      const [hostPath, containerPath = hostPath, permissions = "rwm"] =
        typeof device === "string"
          ? device.split(":")
          : [device.source, device.target, device.permissions];
      return { hostPath, containerPath, permissions };
    }),
  extra_hosts: (entries: readonly string[]) =>
    entries.map((entry) => {
      const [, host, ip] = /^([^=:]+)[=:](.*)$/.exec(entry) ?? [];
      return { host, ip };
    }),
  security_opt: (options: readonly string[]) => [
    ...(options.some((option) => option.startsWith("no-new-privileges"))
      ? []
      : ["no-new-privileges=true"]),
    ...options,
  ],
  shm_size: mebibytes,
  tmpfs: (entries: readonly string[]) =>
    Object.fromEntries(
      entries.map((entry) => entry.split(":")).map(([path, options = ""]) => [path!, options]),
    ),
  ulimits: (limits: Readonly<Record<string, Ulimit>>) =>
    Object.entries(limits).map(([name, limit]) =>
      typeof limit === "number"
        ? { name, soft: limit, hard: limit }
        : { name, soft: 0, hard: 0, ...limit },
    ),
};

/** The options that the default policies refuse, whatever their value. */
const refusedKeys = ["devices", "pid", "privileged"];

/** The options that they refuse only with some values. */
const checkedKeys = ["cap_add", "ipc", "runtime", "security_opt"];

/** @param tmpfs the service's `volumes` of that type. */
export function convertOptions(
  conversion: Conversion,
  service: Service,
  tmpfs: Readonly<Record<string, string>>,
): Record<string, unknown> {
  const { note, requireDecision } = service;
  const profiles = service.compose.security_opt?.flatMap((option) =>
    withProfile(conversion, service, option),
  );
  const compose: ComposeService = {
    ...service.compose,
    ...(profiles && { security_opt: profiles }),
  };
  const options: Record<string, unknown> = {};
  for (const [key, option] of Object.entries(composeOptions)) {
    const value = compose[key];
    if (value === undefined) continue;
    if (["pid", "ipc"].includes(key) && /^(service|container):/.test(value as string)) {
      requireDecision(
        `${key}: is left out: apps cannot share a namespace. Run both programs in one container.`,
      );
      continue;
    }
    const convert = converters[key as keyof typeof composeOptions];
    options[option] = convert ? convert(value as never, compose) : value;
    const subject = `is containerOptions.${option}`;
    if (refusedKeys.includes(key))
      requireDecision(`${key}: ${subject}. To allow it, relax the policy that a preview names.`);
    if (checkedKeys.includes(key))
      note(`${key}: ${subject}. A preview shows whether a policy refuses it.`);
  }
  if (Object.keys(tmpfs).length > 0)
    options["tmpfs"] = { ...tmpfs, ...(options["tmpfs"] as object | undefined) };
  return options;
}

/** The engine wants a seccomp profile itself, so Compose reads its file. Empty if the option is left out. */
function withProfile(conversion: Conversion, service: Service, option: string): string[] {
  const [, file] = /^seccomp[=:](?!(?:unconfined|builtin)$)(.*)$/.exec(option) ?? [];
  if (file === undefined) return [option];
  const path = resolve(conversion.folder, file);
  if (!mayCopy(conversion, service, "security_opt", path)) return [];
  const profile = parseJson(readText(path) ?? "");
  if (!isMap(profile)) {
    service.requireDecision(
      `security_opt: seccomp is left out: ${file} must be a file with a profile in JSON.`,
    );
    return [];
  }
  service.requireDecision(
    `security_opt: has a copy of the seccomp profile ${file}. To allow it, relax the policy that a preview names.`,
  );
  return [`seccomp=${JSON.stringify(profile)}`];
}
