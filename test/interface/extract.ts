/** Describes the public interface of a checkout as sorted lines, each of which starts with its kind. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isMap } from "../../lib/system/json.ts";
import { describeCommand, describeCommonOptions } from "./commands.ts";
import { configurationKeys } from "./configuration.ts";
import { Source } from "./source.ts";

interface Manifest {
  readonly scripts: Readonly<Record<string, string>>;
  readonly exports?: object;
  readonly bin?: object;
}

/** @param root a checkout of the last release or of the current code, with `node_modules`. */
export async function extractInterface(root: string): Promise<string[]> {
  const find = (pattern: string) => globSync(pattern, { cwd: root });
  const read = (file: string) => readFileSync(join(root, file), "utf8");
  const quoted = (files: string, pattern: RegExp) =>
    find(files).flatMap((file) => [...read(file).matchAll(pattern)].map(([, text]) => text!));

  const { scripts, exports, bin } = JSON.parse(read("package.json")) as Manifest;
  const commands = [
    ...Object.entries(scripts).flatMap(([name, script]) =>
      (script.match(/cli\/\w+\.ts$/) ?? []).map((file) => [name, file] as const),
    ),
    ...find("github/*.ts").map((file) => [file, file] as const),
  ];
  const packageEntry = find("components/package/serfCluster.ts");
  const files = ["index.ts", ...commands.map(([, file]) => file), ...packageEntry];
  const source = new Source(root, files);

  const lines = [
    ...commands.flatMap(([name, file]) => describeCommand(source, name, file)),
    ...describeCommonOptions(source.file(find("cli/**/stack/arguments.ts")[0]!)),
    ...quoted("cli/commandLines/*.ts", /name: "([\w-]+)"/g).map(
      (name) => `command serf-cluster ${name}`,
    ),
    ...(await configurationKeys(root)).map((key) => `setting ${key}`),
    ...describeOutputs(source),
    ...quoted("lib/**/labels.ts", /"(serf\.[\w.-]+)"/g).map((label) => `label ${label}`),
    ...quoted("policy/rules/*.ts", /(?:name: |Rule\(\s*)"([\w-]+)"/g).map(
      (name) => `policy ${name}`,
    ),
    ...Object.keys({ ...exports, ...bin }).map((name) => `export ${name}`),
    ...packageEntry.flatMap((file) => describeExports(source, file)),
    ...find("plugin/schema.json").flatMap((file) =>
      describeSchema(JSON.parse(read(file)), "schema"),
    ),
  ];
  return [...new Set(lines)].sort();
}

function describeOutputs(source: Source): string[] {
  const program = source.checker.getTypeOfSymbol(source.exportsOf("index.ts").get("default")!);
  return source.describe(program.getCallSignatures()[0]!.getReturnType(), "output ");
}

/** The names that the package exports, and the arguments and outputs of `SerfCluster`. */
function describeExports(source: Source, file: string): string[] {
  const symbols = source.exportsOf(file);
  return [
    ...[...symbols.keys()].map((name) => `export ${name}`),
    ...["SerfCluster", "SerfClusterArgs"].flatMap((name) => {
      const symbol = symbols.get(name);
      return symbol
        ? source.describe(source.checker.getDeclaredTypeOfSymbol(symbol), `export ${name}`)
        : [];
    }),
  ];
}

/** Every value in the plugin's schema with its path, except for what may change: descriptions, and what is required. */
function describeSchema(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => describeSchema(item, path));
  if (!isMap(value)) return [`${path} ${String(value)}`];
  return Object.entries(value).flatMap(([key, inner]) => {
    if (/^(description|required|requiredInputs)$/.test(key) && !isMap(inner)) return [];
    // A property may gain alternatives to its type.
    return describeSchema(inner, key === "oneOf" ? path : `${path} ${key}`);
  });
}
