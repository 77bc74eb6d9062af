import { allContainers } from "./values/effects.ts";
import { type Described, integer, json, type Setting, text } from "./values/kinds.ts";
import type { SettingsReader } from "./values/reader.ts";

/** A container's resource limits, with the defaults for agents. */
export const limitSettings = {
  memory: integer([32, 65536], {
    description: "The memory limit in MiB",
    default: "128",
    change: allContainers,
    sharing: "printAndCopy",
  }),
  cpus: text({
    argument: "number",
    description: "The CPU limit, as a number of CPUs",
    default: "1",
    allowed: "a number from 0.1 to 64",
    parse: (received) => {
      const cpus = /^\d+(\.\d+)?$/.test(received) ? Number(received) : 0;
      return cpus >= 0.1 && cpus <= 64 ? cpus : undefined;
    },
    change: allContainers,
    sharing: "printAndCopy",
  }),
};

/** @param read decides whether unset limits get their default or are omitted. */
export function limits<T>(
  read: (settings: typeof limitSettings, reader: SettingsReader) => T,
  described: Described,
): Setting<T> {
  const { memory, cpus } = limitSettings;
  return json("object", {
    ...described,
    parts: limitSettings,
    argument: "SerfLimitsArgs",
    allowed: `a map with memory, ${memory.allowed} MiB, and cpus, ${cpus.allowed}`,
    read: (reader, key) => {
      const limitsReader = reader.within(key);
      limitsReader.refuseOthers(Object.keys(limitSettings));
      return read(limitSettings, limitsReader);
    },
  });
}
