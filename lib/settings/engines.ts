import { isAbsolute } from "node:path";
import {
  allowedEngineHosts,
  formatEngineHost,
  type NamedEngine,
  parseEngineHost,
} from "../docker/host.ts";
import { matching, type SettingsReader } from "./values/reader.ts";
import type { Shared } from "./values/sharing.ts";
import { exactString, isPlainKey, readString, readStringMap } from "./values/strings.ts";

export interface EngineSetting extends NamedEngine {
  /** The labels that a group's `on` is matched against. Default: none. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Whether the members are containers on the engines of the setting `engines`, even if it has only one. */
export function hasEngineList({ engines }: { readonly engines: readonly NamedEngine[] }): boolean {
  return engines.length > 0;
}

export function enginesFor(
  { on }: { readonly on: Readonly<Record<string, string>> },
  engines: readonly EngineSetting[],
): readonly EngineSetting[] {
  return engines.filter(({ labels }) =>
    Object.entries(on).every(([label, value]) => labels[label] === value),
  );
}

/** The settings of an engine. Those with an empty `meaning` are required. */
export const engineSettings = {
  name: {
    argument: "string",
    description: "The name of the Docker engine in this configuration",
    allowed:
      "made of lower-case letters and digits in parts that begin with a letter, joined by dashes, at most 16 characters",
    meaning: "",
    // Each part begins with a letter, so that no name ends like a joiner's.
    parse: matching(/^(?=.{1,16}$)[a-z][a-z0-9]*(-[a-z][a-z0-9]*)*$/),
    sharing: "printOnly",
  },
  host: {
    argument: "string",
    description: "The address of the Docker engine",
    // An entry of `engines` cannot default to the docker client's engine.
    allowed: allowedEngineHosts.replace(/, or empty.*/, ""),
    meaning: "",
    parse: (received: string) => {
      const address = parseEngineHost(received);
      return address && formatEngineHost(address);
    },
    sharing: "printOnly",
  },
  certPath: {
    argument: "string",
    description:
      "The directory that contains ca.pem, cert.pem and key.pem for a tcp:// engine that uses TLS",
    allowed: "an absolute path",
    meaning: "no TLS",
    parse: (received: string) => (isAbsolute(received) ? received : undefined),
    sharing: "printOnly",
  },
  labels: {
    argument: "Readonly<Record<string, string>>",
    description: "The labels that a group's `on` is matched against",
    meaning: "none",
    sharing: "printOnly",
  },
} satisfies Record<keyof EngineSetting, Shared & Record<string, unknown>>;

export const engineKeys = "name, host, certPath and labels";

export function readEngines(reader: SettingsReader, key: string): EngineSetting[] {
  const engines = reader.withinEach(key, engineKeys).flatMap((engineReader): EngineSetting[] => {
    const [name, host] = (["name", "host"] as const).map((field) => {
      const text = readString(engineReader, field, engineReader.values[field] ?? "", exactString);
      if (text === undefined) return undefined;
      return engineReader.readRequired(field, engineSettings[field]);
    });
    const { allowed, parse } = engineSettings.certPath;
    const certPath = engineReader.read<string | undefined>("certPath", undefined, {
      allowed: `${allowed}, for a host that begins with tcp://`,
      parse: (received) => (host?.startsWith("tcp://") ? parse(received) : undefined),
    });
    // Invalid labels do not drop the engine: callers that only query it need no labels.
    const isReachable = engineReader.errors.length === 0;
    engineReader.refuseOthers(Object.keys(engineSettings));
    const labels = readNodeLabels(engineReader, "labels");
    if (!isReachable) return [];
    return [{ name: name!, host: host!, ...(certPath !== undefined && { certPath }), labels }];
  });
  for (const field of ["name", "host"] as const) {
    const values = engines.map((engine) => engine[field]);
    const duplicate = values.find((value, index) => values.indexOf(value) < index);
    if (duplicate !== undefined) {
      reader.report(
        `${key} has the ${field} ${JSON.stringify(duplicate)} twice, but they must differ`,
      );
    }
  }
  return engines;
}

const characters = "letters, digits, dots, dashes and underscores";

/** See https://github.com/moby/swarmkit/blob/v2.0.0/manager/constraint/constraint.go for what Swarm allows. */
export function readNodeLabels(reader: SettingsReader, key: string): Record<string, string> {
  const isLabel = (name: string) => /^[a-z_][\w.-]+$/i.test(name) && isPlainKey(name);
  return readStringMap(
    reader,
    key,
    {
      allowed: `made of ${characters}, beginning with a letter, for example disk`,
      parse: (name) => (isLabel(name) ? name : undefined),
    },
    { allowed: `a string of ${characters}, for example ssd`, parse: matching(/^[\w.-]+$/) },
    exactString,
  );
}
