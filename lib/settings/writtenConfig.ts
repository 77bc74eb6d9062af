/** Reads a stack's configuration from its files, and so without a backend or a passphrase. */
import { existsSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { type Document, parseDocument } from "yaml";
import { UserError } from "../system/errors.ts";
import { isMap, parseJson } from "../system/json.ts";
import { isCiphertext, readYaml, stackFileOf } from "../pulumi/projectFiles.ts";
import { unknownString } from "../naming/resourceTypes.ts";
import { imageSettings } from "./image.ts";
import { programsOf } from "./program/program.ts";
import { secretsOf } from "./program/usedSecrets.ts";
import { readConfigured, SettingsError } from "./settings.ts";
import { stackFileErrors } from "./stackFile.ts";
import { table } from "./table.ts";
import { asText, SettingsReader } from "./values/reader.ts";
import { locateError, mergeConfigs, readExtendedFile } from "./extendedFile.ts";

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
  return configIn(document);
}

function configIn(document: Document): WrittenConfig {
  const reviver = (_: unknown, value: unknown) => (isCiphertext(value) ? unknownString : value);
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

/** A stack's settings: those of its file, of the file that it extends, and of Pulumi.yaml. */
export function readStackConfig(stack: string): WrittenConfig {
  const [ofProject, own] = [readProjectConfig(), readWrittenConfig(stackFileOf(stack))];
  const file = asText(own["extends"] ?? ofProject["extends"] ?? "");
  if (file === "") return { ...ofProject, ...own };
  const inherited = Object.entries(ofProject).filter(([key]) => !Object.hasOwn(own, key));
  return mergeConfigs({ ...Object.fromEntries(inherited), ...readExtendedFile(file).config }, own);
}

export interface MergedValues {
  readonly values: Readonly<Record<string, string>>;
  /** Adds to a validation error which file has the value, if there is more than one. */
  readonly locate: (error: string) => string;
}

/**
 * As {@link readStackConfig}, for the values that Pulumi has read, which may also be decrypted or come from an environment.
 *
 * @param stackFile from which Pulumi has read them.
 * @param shownAs that file's name in errors, if it is a copy. Default: it is not.
 */
export function withExtendedFile(
  values: Readonly<Record<string, string>>,
  stackFile: string,
  shownAs = stackFile,
): MergedValues {
  if (!values["extends"]) return { values, locate: (error) => error };
  const extended = readExtendedFile(values["extends"]);
  const text = existsSync(stackFile) ? readYaml(stackFile) : "";
  const written = configIn(parseDocument(text, { merge: true }));
  // Pulumi does not say which values it has filled in from Pulumi.yaml.
  const defaults = projectValues();
  const { own = [], inherited = [] } = Object.groupBy(Object.entries(values), ([key, value]) =>
    !Object.hasOwn(written, key) && isSameValue(value, defaults[key]) ? "inherited" : "own",
  );
  const config = Object.fromEntries(own);
  const merged = mergeConfigs({ ...Object.fromEntries(inherited), ...extended.config }, config);
  return {
    values: Object.fromEntries(Object.entries(merged).map(([key, value]) => [key, asText(value)])),
    locate: (error) => locateError(error, extended, { file: shownAs, config }),
  };
}

function projectValues(): WrittenConfig {
  const defaults = Object.entries(table).map(([key, setting]) => [key, setting.default] as const);
  return { ...Object.fromEntries(defaults), ...readProjectConfig() };
}

/** Pulumi sorts the keys of a map. */
function isSameValue(text: string, value: unknown): boolean {
  return text === asText(value) || isDeepStrictEqual(parseJson(text), value ?? "");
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
