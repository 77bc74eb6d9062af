/** Reads a stack's configuration without Pulumi, and so without a backend or a passphrase. */
import { existsSync } from "node:fs";
import { parseDocument } from "yaml";
import { UserError } from "../system/errors.ts";
import { isMap } from "../system/json.ts";
import { readYaml } from "../pulumi/projectFiles.ts";
import { unknownString } from "../naming/resourceTypes.ts";
import { imageSettings } from "./image.ts";
import { programsOf } from "./program/program.ts";
import { secretsOf } from "./program/usedSecrets.ts";
import { readConfigured, SettingsError } from "./settings.ts";
import { stackFileErrors } from "./stackFile.ts";
import { table } from "./table.ts";
import { asText, SettingsReader } from "./values/reader.ts";

/** By key, without the project's namespace. Each encrypted value is {@link unknownString}. */
export type WrittenConfig = Readonly<Record<string, unknown>>;

export function readWrittenConfig(file: string): WrittenConfig {
  if (!existsSync(file)) throw new UserError(`There is no ${file}; name a stack that has a file.`);
  const document = parseDocument(readYaml(file), { merge: true });
  const errors = [
    ...document.errors.map(({ message }) => `${file} is not YAML: ${message}`),
    ...stackFileErrors(file),
  ];
  if (errors.length > 0) throw new SettingsError(errors);
  const reviver = (_: unknown, value: unknown) =>
    isMap(value) && Object.keys(value).join() === "secure" ? unknownString : value;
  const content = document.toJS({ reviver }) as { readonly config?: WrittenConfig } | null;
  const entries = Object.entries(content?.config ?? {});
  return Object.fromEntries(
    entries.map(([key, value]) => [key.replace(/^serf:/, ""), value ?? ""]),
  );
}

/** The settings that Pulumi.yaml gives to every stack. */
export function readProjectConfig(): WrittenConfig {
  const declared = readWrittenConfig("Pulumi.yaml");
  const entries = Object.entries(table).flatMap(([key, setting]) => {
    const entry = declared[key];
    const value = (isMap(entry) ? (entry["value"] ?? entry["default"]) : entry) ?? "";
    return ["", setting.default].includes(asText(value)) ? [] : [[key, value] as const];
  });
  return Object.fromEntries(entries);
}

/** The entries of `secrets` that apps, workloads and their builds use. */
export function neededSecrets(config: WrittenConfig): string[] {
  const names = programsOf(readConfigured(config).groups).flatMap(({ program }) =>
    secretsOf(program).concat(program.build?.secrets ?? []),
  );
  return [...new Set(names)];
}

/** The settings that affect images. The others may be invalid only for lack of a secret. */
export function imageConfig(config: WrittenConfig): WrittenConfig {
  const keys = ["joiners", "groups", "handlers", "handlerFolder", ...Object.keys(imageSettings)];
  const kept = Object.entries(config).filter(([key]) => keys.includes(key));
  const groups = new SettingsReader(config).within("groups");
  // These two would require `engines` and `balancer`. The reader's values are a copy.
  for (const group of Object.values(groups.values).filter(isMap)) {
    Reflect.deleteProperty(group, "on");
    if (isMap(group["app"])) Reflect.deleteProperty(group["app"], "network");
  }
  return {
    ...Object.fromEntries(kept),
    // With a guest, a template may list any group, as it may with `balancer` or `advertise`.
    guests: ["any"],
    ...(groups.errors.length === 0 && { groups: groups.values }),
  };
}
