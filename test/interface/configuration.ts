/** Finds the configuration keys that a checkout accepts, by running its own parser on probes. */
import { globSync } from "node:fs";
import { join } from "node:path";

/** What every release has: each map of settings passes its keys to `refuseOthers`, which reports any other key. */
interface Reader {
  report: () => void;
  refuseOthers: (this: Reader, keys: readonly string[]) => void;
}

type ParseSettings = (values: Readonly<Record<string, string>>, facts: object) => unknown;

/** Puts a value at some place in a configuration. */
type Embed = (value: unknown) => Readonly<Record<string, unknown>>;

/** Valid as the name of a group and of a handler. */
const anyName = "load";

/** The ways in which a setting can hold a map of settings, by their notation in a path. */
const shapes: Readonly<Record<string, (map: unknown) => unknown>> = {
  "": (map) => map,
  "[]": (map) => [map],
  ".*": (map) => ({ [anyName]: map }),
};

/** Returns paths such as `groups.*.app.build.context`. */
export async function configurationKeys(root: string): Promise<string[]> {
  const [readerFile] = globSync("lib/**/reader.ts", { cwd: root });
  const { SettingsReader } = (await import(join(root, readerFile!))) as {
    readonly SettingsReader: { readonly prototype: Reader };
  };
  const { parseSettings } = (await import(join(root, "lib/settings/settings.ts"))) as {
    readonly parseSettings: ParseSettings;
  };

  const keysBelow = (prefix: string, embed: Embed): string[] => {
    const probe = embed({ "not a setting": 1 });
    const keys = keysAllowedInstead(SettingsReader.prototype, () => parse(parseSettings, probe));
    return keys.flatMap((key) => {
      for (const [notation, shape] of Object.entries(shapes)) {
        const path = `${prefix}${key}${notation}.`;
        const nested = keysBelow(path, (map) => embed({ [key]: shape(map) }));
        if (nested.length > 0) return [prefix + key, ...nested];
      }
      return [prefix + key];
    });
  };
  return keysBelow("", (map) => map as ReturnType<Embed>);
}

/** The keys of the map in which the parser finds an unknown key; none if it finds no such key. */
function keysAllowedInstead(reader: Reader, runParser: () => void): readonly string[] {
  const { refuseOthers } = reader;
  let allowed: readonly string[] = [];
  reader.refuseOthers = function (keys) {
    const { report } = this;
    this.report = () => void (allowed = keys);
    refuseOthers.call(this, keys);
    this.report = report;
  };
  try {
    runParser();
  } finally {
    reader.refuseOthers = refuseOthers;
  }
  return allowed;
}

function parse(parseSettings: ParseSettings, config: ReturnType<Embed>): void {
  const values = Object.entries(config).map(
    ([key, value]) => [key, JSON.stringify(value)] as const,
  );
  try {
    parseSettings(Object.fromEntries(values), {
      stack: "dev",
      handlerFiles: [{ name: anyName, isExecutable: true }],
    });
  } catch {
    // Every probe is invalid.
  }
}
