import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { totalmem } from "node:os";
import { basename, join } from "node:path";
import { UserError } from "../../../lib/system/errors.ts";
import { packageFolder } from "../../../lib/pulumi/packageFolder.ts";
import { type CommandError, run } from "../../../lib/system/run.ts";
import { installExecutables } from "./cache.ts";
import type { Go } from "./goToolchain.ts";
import { makeLeanModules } from "./leanModules.ts";
import { versions } from "./versions.ts";

const sources = join(packageFolder, "cli", "setup", "go");

/** A hash of the sources and versions. Compiler flags are not included: they do not change what the tools do. */
export function toolSourcesHash(): string {
  const hash = createHash("sha256").update(JSON.stringify(versions));
  const files = readdirSync(sources, { recursive: true, withFileTypes: true })
    .filter((file) => file.isFile() && !file.name.endsWith(".md"))
    .map((file) => join(file.parentPath, file.name))
    .sort();
  for (const file of files) hash.update(file.slice(sources.length)).update(readFileSync(file));
  return hash.digest("hex").slice(0, 12);
}

export const pulumiProgram = "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi";

/** Embeds a version in the CLI, which uses it to choose between plugins. */
export function pulumiVersionFlag(version: string): string {
  return `-ldflags=-s -w -X github.com/pulumi/pulumi/sdk/v3/go/common/version.Version=${version}`;
}

function mainVersionFlag(program: string, version: string): string {
  return `-ldflags=./cmd/${program}=-s -w -X main.version=${version}`;
}

/** The plugins have a module of their own, because their libraries do not compile with the CLI's version of Pulumi. */
const toolModules = [
  {
    folder: join(sources, "pulumi"),
    programs: ["./cmd/...", pulumiProgram],
    flags: [
      pulumiVersionFlag(versions.pulumi),
      mainVersionFlag("pulumi-language-nodejs", versions.pulumi),
    ],
  },
  {
    folder: join(sources, "plugins"),
    programs: ["./cmd/..."],
    flags: Object.entries(versions.plugins).map(([name, version]) =>
      mainVersionFlag(`pulumi-resource-${name}`, version),
    ),
  },
];

/** Builds all tools from their Go modules into a tool folder. For `isLean`, see {@link makeLeanModules}. */
export async function buildTools(
  folder: string,
  go: Go,
  isLean: boolean,
  signal: AbortSignal,
): Promise<void> {
  const out = join(folder, "built");
  const copies = join(folder, "copies");
  await mkdir(out);
  // One after the other, so that the packages they share are compiled only once.
  for (const { folder: source, programs, flags } of toolModules) {
    const runGo = (...args: string[]) => runInModule(go, source, args, signal);
    const copy = join(copies, basename(source));
    const lean = isLean ? [`-modfile=${await makeLeanModules(source, copy, runGo)}`] : [];
    await runGo("build", ...buildFlags, ...flags, ...lean, "-o", `${out}/`, ...programs);
  }
  await rm(copies, { recursive: true, force: true });
  await installExecutables(folder, out);
}

async function runInModule(go: Go, folder: string, args: readonly string[], signal: AbortSignal) {
  const env = { ...buildEnv, ...process.env, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
  try {
    return await run(go.command, ["-C", folder, ...args], { env, timeout: 0, signal });
  } catch (error) {
    const { stderr, message } = error as CommandError;
    const reason = stderr.replaceAll(/^go: downloading .*\n/gm, "") || message;
    throw new UserError(
      `\`go ${args[0]!}\` in cli/setup/go failed. Run the command again; packages that were compiled are kept.\n${reason.slice(-4000)}`,
    );
  }
}

/** The linker strips debug symbols anyway; not generating them saves a tenth of the time. */
const compilerFlags = "-dwarf=false";

/**
 * Packages that every Pulumi operation runs through. In all others, which are by far the most, the compiler does
 * not inline functions (`-l`), which saves a sixth of the time.
 */
const hotPackages = [
  "std",
  "google.golang.org/grpc/...",
  "google.golang.org/protobuf/...",
  "github.com/hashicorp/terraform-plugin-go/...",
  "github.com/hashicorp/terraform-plugin-sdk/...",
  "github.com/pulumi/pulumi-terraform-bridge/...",
  "github.com/pulumi/pulumi/pkg/v3/backend/...",
  "github.com/pulumi/pulumi/pkg/v3/display/...",
  "github.com/pulumi/pulumi/pkg/v3/engine/...",
  "github.com/pulumi/pulumi/pkg/v3/resource/...",
  "github.com/pulumi/pulumi/sdk/v3/go/common/...",
  "github.com/zclconf/go-cty/...",
];

/** If several patterns match a package, the last one counts. */
export const buildFlags = [
  "-trimpath",
  "-buildvcs=false",
  "-mod=readonly",
  // The plugin has no resource for Compose, so its library is not needed.
  "-tags=no_compose",
  `-gcflags=all=${compilerFlags} -l`,
  ...hotPackages.map((pattern) => `-gcflags=${pattern}=${compilerFlags}`),
];

/** With enough memory, let the compiler collect garbage less often: that makes it a sixth faster. */
const garbageCollectorEnv = totalmem() < 8 * 2 ** 30 ? {} : { GOGC: "400" };

export const buildEnv = { GOWORK: "off", GOFLAGS: "", ...garbageCollectorEnv };

/** Variables that save time in builds of programs without debug symbols, and change nothing in the programs. */
export const buildSavings = { GOFLAGS: `-gcflags=all=${compilerFlags}`, ...garbageCollectorEnv };
