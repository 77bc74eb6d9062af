/** Converts the keys that become `containerOptions`. */
import { composeOptions } from "../../settings/apps/composeWords.ts";
import { type ComposeService, mebibytes } from "./model.ts";

type Ulimit = number | { readonly soft: number; readonly hard: number };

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
      typeof limit === "number" ? { name, soft: limit, hard: limit } : { name, ...limit },
    ),
};

/** @param tmpfs the service's `volumes` of that type. */
export function convertOptions(
  service: ComposeService,
  tmpfs: Readonly<Record<string, string>>,
): Record<string, unknown> {
  const options: Record<string, unknown> = {};
  for (const [key, option] of Object.entries(composeOptions)) {
    const value = service[key];
    const convert = converters[key as keyof typeof composeOptions];
    if (value !== undefined) options[option] = convert ? convert(value as never, service) : value;
  }
  if (Object.keys(tmpfs).length > 0)
    options["tmpfs"] = { ...tmpfs, ...(options["tmpfs"] as object | undefined) };
  return options;
}
