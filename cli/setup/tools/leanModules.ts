/**
 * What the build route leaves out unless somebody needs it: states and keys in clouds, two commands for clouds, and builders
 * in Kubernetes. A third of all packages are there only for them. Go then compiles copies of two modules, which are made
 * here.
 */
import { createHash } from "node:crypto";
import { copyFile, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join, relative, sep } from "node:path";
import { UserError } from "../../../lib/system/errors.ts";

/** What is replaced in a file, and by what. */
type Changes = readonly (readonly [RegExp, string])[];

/** Takes packages, given as patterns, out of a file's imports. */
function without(...packages: readonly string[]): Changes {
  return packages.map((path) => [new RegExp(`^\\t(?:\\w+ )?"${path}".*\\n`, "gm"), ""]);
}

const kubernetes = without("github.com/docker/buildx/driver/kubernetes");
const google = without("github.com/pulumi/pulumi/pkg/v3/authhelpers");

const noKeys =
  "this build of Pulumi reaches no keys in clouds; write `secretsprovider: %s` into the stack's file, and run the command again";

/** Leaves Go files of a folder out. */
function no(folder: string, ...names: readonly string[]): Readonly<Record<string, undefined>> {
  return Object.fromEntries(names.map((name) => [`${folder}/${name}.go`, undefined]));
}

/** The files that differ, by module. Those with `undefined` are left out. */
const modules: Readonly<Record<string, Readonly<Record<string, Changes | undefined>>>> = {
  "github.com/terraform-providers/terraform-provider-docker": {
    "internal/provider/docker_buildx_build.go": kubernetes,
    "internal/provider/resource_docker_buildx_builder.go": kubernetes,
  },
  "github.com/pulumi/pulumi/pkg/v3": {
    "backend/diy/backend.go": [
      ...without("gocloud\\.dev/blob/(?:azure|gcs|s3)blob"),
      ...google,
      // The blocks for two clouds, whose lines are all indented further.
      [/^\tif p\.Scheme == \w+blob\.Scheme \{\n(?:\t\t.*\n|\n)*\t\}\n/gm, ""],
    ],
    "backend/diy/bucket.go": [
      ...without("github.com/aws/aws-sdk-go-v2/service/s3"),
      [/\bawss3\.CopyObjectInput\b/g, "struct{ CopySource *string }"],
    ],
    "secrets/cloud/manager.go": [
      ...without("gocloud\\.dev/secrets/\\w+", "google\\.golang\\.org/api/cloudkms/v1"),
      ...google,
      [
        /^\tswitch u\.Scheme \{\n[^]*?^\t\}\n/m,
        `\treturn nil, fmt.Errorf(${JSON.stringify(noKeys)}, u)\n`,
      ],
    ],
    // The command `pulumi env setup`, which makes accounts in clouds.
    "cmd/esc/cli/env.go": [[/^\tcmd\.AddCommand\(newEnvSetupCmd\(env\)\)\n/m, ""]],
    ...no("cmd/esc/cli", "setup", "setup_aws", "setup_azure", "setup_gcp"),
    // The command `pulumi api`, for requests to Pulumi's service. Its library alone takes a tenth of the time.
    "cmd/pulumi/pulumi.go": [
      ...without("github.com/pulumi/pulumi/pkg/v3/cmd/pulumi/cloud"),
      [/^\t+cloud\.NewAPICmd\(\),\n/m, ""],
    ],
    "cmd/pulumi/cloud/envelope.go": [[/\bParamSpec\b/g, "any"]],
    ...no(
      "cmd/pulumi/cloud",
      "api",
      "cli_command_hints",
      "describe",
      "describe_markdown",
      "fields",
    ),
    ...no("cmd/pulumi/cloud", "format", "list", "paginate", "pathmatch", "schema", "spec"),
    ...no("cmd/pulumi/cloud", "spec_fetch"),
  },
};

/** A hash of the changes. It is the same in a clone and in the compiled package, so that both use one build. */
export function leanModulesHash(): string {
  const text = JSON.stringify(modules, (_, value: unknown) =>
    value instanceof RegExp ? String(value) : (value ?? null),
  );
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}

/**
 * Copies the modules that a go.mod requires and that have changes.
 *
 * @param sources the folder with that go.mod.
 * @param folder gets the copies, and a go.mod that names them.
 * @param go runs Go with arguments in the folder of the sources, and returns its output.
 * @returns the path of the new go.mod.
 * @throws UserError when a module has another text than expected, as a new version may.
 */
export async function makeLeanModules(
  sources: string,
  folder: string,
  go: (...args: string[]) => Promise<string>,
): Promise<string> {
  const required = await readFile(join(sources, "go.mod"), "utf8");
  const names = Object.keys(modules).filter((name) => required.includes(`\t${name} v`));
  const answer = await go("mod", "download", "-json", ...names);
  const originals = [...answer.matchAll(/^\t"Dir": (".*")/gm)].map(
    ([, path]) => JSON.parse(path!) as string,
  );
  await mkdir(folder, { recursive: true });
  const file = join(folder, "go.mod");
  for (const name of ["go.mod", "go.sum"]) await copyFile(join(sources, name), join(folder, name));
  for (const [index, name] of names.entries()) {
    const copy = join(folder, String(index));
    await copyModule(originals[index]!, copy, modules[name]!);
    await go("mod", "edit", `-replace=${name}=${copy}`, file);
  }
  return file;
}

/** Copies what Go compiles of a module, with the changes. */
export async function copyModule(
  from: string,
  to: string,
  changes: Readonly<Record<string, Changes | undefined>>,
): Promise<void> {
  const missing = new Set(Object.keys(changes));
  for (const entry of await readdir(from, { recursive: true, withFileTypes: true })) {
    const path = relative(from, join(entry.parentPath, entry.name)).split(sep).join("/");
    if (!entry.isFile() || /_test\.go$|(^|\/)testdata\//.test(path)) continue;
    const isChanged = missing.delete(path);
    const change = changes[path];
    if (isChanged && change === undefined) continue;
    const target = join(to, path);
    await mkdir(dirname(target), { recursive: true });
    if (change === undefined) await copyFile(join(from, path), target);
    else await writeFile(target, changed(path, await readFile(join(from, path), "utf8"), change));
  }
  if (missing.size > 0) throw outdated([...missing].join(", "), "is not there");
}

function changed(path: string, text: string, changes: Changes): string {
  for (const [pattern, replacement] of changes) {
    const next = text.replace(pattern, () => replacement);
    if (next === text) throw outdated(path, `has nothing that matches ${String(pattern)}`);
    text = next;
  }
  return text;
}

function outdated(path: string, problem: string): UserError {
  return new UserError(
    `cli/setup/tools/leanModules.ts does not fit the module's version: ${path} ${problem}.`,
  );
}
