/** The setting `containerOptions` of an app or a workload: inputs of `docker.Container` that have no setting of their own. */
import type { ContainerArgs } from "@pulumi/docker";
import type { Unwrap } from "@pulumi/pulumi";
import { isMap } from "../../system/json.ts";
import { newInstances } from "../values/effects.ts";
import { json, type Setting } from "../values/kinds.ts";
import type { Shared } from "../values/sharing.ts";

/** The provider reports a wrong type only when it creates the container, so the types are checked here. */
interface OptionType {
  readonly allowed: string;
  readonly accepts: (value: unknown) => boolean;
}

const text: OptionType = { allowed: "a string", accepts: (value) => typeof value === "string" };
const cpuList: OptionType = {
  allowed: 'a string with numbers of CPUs, for example "0-2,4"',
  accepts: (value) => typeof value === "string" && /^\d+([,-]\d+)*$/.test(value),
};
/** Those of Linux, whatever this machine runs. Source: https://github.com/moby/sys/blob/main/signal/signal_linux.go */
const signalNames =
  "ABRT ALRM BUS CHLD CLD CONT FPE HUP ILL INT IO IOT KILL PIPE POLL PROF PWR QUIT SEGV STKFLT STOP SYS TERM TRAP TSTP TTIN " +
  "TTOU URG USR1 USR2 VTALRM WINCH XCPU XFSZ RTMIN(\\+([1-9]|1[0-5]))? RTMAX(-([1-9]|1[0-4]))?";
const signalPattern = new RegExp(
  `^(|0*[1-9]\\d*|(SIG)?(${signalNames.replaceAll(" ", "|")}))$`,
  "i",
);
const signal: OptionType = {
  allowed: 'a string with the name or number of a signal, for example "SIGINT"',
  accepts: (value) => typeof value === "string" && signalPattern.test(value),
};
const integer: OptionType = { allowed: "a whole number", accepts: Number.isSafeInteger };
const flag: OptionType = {
  allowed: "true or false",
  accepts: (value) => typeof value === "boolean",
};
const textMap: OptionType = {
  allowed: "a map from names to strings",
  accepts: (value) => isMap(value) && Object.values(value).every(text.accepts),
};

function listOf(item: OptionType): OptionType {
  return {
    allowed: `a list, in which each item is ${item.allowed}`,
    accepts: (value) => Array.isArray(value) && value.every(item.accepts),
  };
}

type Fields = Readonly<Record<string, OptionType>>;

function mapWith(required: Fields, optional: Fields = {}): OptionType {
  const fields = new Map(Object.entries({ ...required, ...optional }));
  const described = [...fields].map(([name, { allowed }]) => `${name} (${allowed})`);
  return {
    allowed: `a map with ${described.join(", ")}`,
    accepts: (value) =>
      isMap(value) &&
      Object.keys(required).every((name) => name in value) &&
      Object.entries(value).every(([name, field]) => fields.get(name)?.accepts(field)),
  };
}

const texts = listOf(text);

/** The other inputs either have a setting, or are needed for releases. */
const optionTypes = {
  capabilities: { ...mapWith({}, { adds: texts, drops: texts }), sharing: "printAndCopy" },
  cpuSet: { ...cpuList, sharing: "printAndCopy" },
  cpuShares: { ...integer, sharing: "printAndCopy" },
  devices: {
    ...listOf(mapWith({ hostPath: text }, { containerPath: text, permissions: text })),
    sharing: "printOnly",
  },
  dns: { ...texts, sharing: "printAndCopy" },
  dnsOpts: { ...texts, sharing: "printAndCopy" },
  dnsSearches: { ...texts, sharing: "printAndCopy" },
  gpus: { ...text, sharing: "printAndCopy" },
  groupAdds: { ...texts, sharing: "printAndCopy" },
  hosts: { ...listOf(mapWith({ host: text, ip: text })), sharing: "printAndCopy" },
  ipcMode: { ...text, sharing: "printAndCopy" },
  pidMode: { ...text, sharing: "printAndCopy" },
  privileged: { ...flag, sharing: "printAndCopy" },
  readOnly: { ...flag, sharing: "printAndCopy" },
  runtime: { ...text, sharing: "printAndCopy" },
  securityOpts: { ...texts, sharing: "printAndCopy" },
  shmSize: { ...integer, sharing: "printAndCopy" },
  stopSignal: { ...signal, sharing: "printAndCopy" },
  sysctls: { ...textMap, sharing: "printAndCopy" },
  tmpfs: { ...textMap, sharing: "printAndCopy" },
  ulimits: {
    ...listOf(mapWith({ name: text, soft: integer, hard: integer })),
    sharing: "printAndCopy",
  },
  workingDir: { ...text, sharing: "printAndCopy" },
} satisfies Partial<Record<keyof ContainerArgs, OptionType & Shared>>;

/** The values are plain, since they come from the settings. */
export type ContainerOptions = {
  readonly [Name in keyof typeof optionTypes]?: Unwrap<ContainerArgs[Name]>;
};

/** A member's own program has to be the first process of its container, and writes to its file system. */
export const appOnlyOptions: readonly string[] = ["pidMode", "readOnly"];

export const containerOptionsSetting = optionsSetting([]);

export const workloadOptionsSetting = optionsSetting(appOnlyOptions);

function optionsSetting(leftOut: readonly string[]): Setting<ContainerOptions> {
  const types = Object.entries(optionTypes).filter(([name]) => !leftOut.includes(name));
  const names = types.map(([name]) => name);
  return json<ContainerOptions>("object", {
    argument: "Readonly<Record<string, unknown>>",
    description:
      "Further options of the container, with the names and units of the Docker provider's docker.Container",
    allowed: `a map with ${names.join(", ")}`,
    change: newInstances,
    read: (reader, key) => {
      const options = reader.within(key);
      options.refuseOthers(names, (name) =>
        leftOut.includes(name) ? "only apps have that, so remove it" : undefined,
      );
      const valid = types.flatMap(([name, { allowed, accepts }]) => {
        const value = options.values[name];
        if (value === undefined) return [];
        if (accepts(value)) return [[name, name === "capabilities" ? withPrefix(value) : value]];
        options.refuse(name, value, allowed);
        return [];
      });
      return Object.fromEntries(valid) as ContainerOptions;
    },
    sharing: "printAndCopy",
    parts: Object.fromEntries(types),
  });
}

/** Newer engines report `NET_ADMIN` as `CAP_NET_ADMIN`, which the provider would take for a change. */
function withPrefix(capabilities: unknown): Record<string, string[]> {
  const lists = Object.entries(capabilities as Readonly<Record<string, readonly string[]>>);
  const normalize = (name: string) => name.toUpperCase().replace(/^(?!CAP_|ALL$)/, "CAP_");
  return Object.fromEntries(lists.map(([key, names]) => [key, names.map(normalize)]));
}
