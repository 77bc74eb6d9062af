import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { totalmem } from "node:os";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { UserError } from "../../../lib/system/errors.ts";
import { packageFolder } from "../../../lib/pulumi/packageFolder.ts";
import { installExecutables } from "./cache.ts";
import type { Go } from "./goToolchain.ts";
import { makeLeanModules } from "./leanModules.ts";
import { during } from "./progress.ts";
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

/** A Go module, and the programs that are built with it. */
interface ToolModule {
  readonly folder: string;
  readonly programs: readonly string[];
  /** Flags for `go build`, in addition to {@link buildFlags}. */
  readonly flags: readonly string[];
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
const toolModules: readonly ToolModule[] = [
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
  const progress = new BuildProgress();
  const env = { ...buildEnv, ...process.env, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };

  /** Downloads what a module needs, and lists the packages that its build will compile. */
  async function prepare({ folder: cwd, programs, flags: ownFlags }: ToolModule) {
    const runGo = (...args: string[]) =>
      watchGo(go.command, args, { cwd, env, signal }, (line) => progress.take(line));
    const flags = [...buildFlags, ...ownFlags];
    if (isLean) {
      flags.push(`-modfile=${await makeLeanModules(cwd, join(copies, basename(cwd)), runGo)}`);
    }
    return {
      packages: await runGo("list", ...flags, "-deps", "-f", packageFormat, ...programs),
      build: () => runGo("build", "-v", ...flags, "-o", `${out}/`, ...programs),
    };
  }

  await during(
    `building Pulumi ${versions.pulumi} and its plugins`,
    async () => {
      const builds = [];
      for (const toolModule of toolModules) builds.push(await prepare(toolModule));
      progress.expect(builds.map(({ packages }) => packages).join("\n"));
      // One after the other, so that the packages they share are compiled only once.
      for (const { build } of builds) await build();
    },
    () => progress.done,
  );
  await rm(copies, { recursive: true, force: true });
  await installExecutables(folder, out);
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

/** The usual number of modules a build downloads, unknown in advance. Affects only the time estimate. */
const usualModules = 280;

/** The fractions of a build's time spent on downloading modules and on linking. */
const downloadPart = 0.1;
const linkPart = 0.03;

/** Lists the import path, folder and files of each stale package. Compile time grows with source size. */
const packageFormat =
  "{{if .Stale}}{{.ImportPath}}\t{{.Dir}}{{range .GoFiles}}\t{{.}}{{end}}{{end}}";

/** Estimates a build's progress from Go's output. */
export class BuildProgress {
  /** The sizes of the packages that are still to be compiled, by import path: one for each version. */
  #remaining: Map<string, number[]> | undefined;
  #downloadedModules = 0;
  #totalSize = 0;
  #compiledSize = 0;

  /** @param list what `go list` has printed in {@link packageFormat}. */
  expect(list: string, sizeOf = (file: string) => statSync(file).size): void {
    this.#remaining = new Map();
    for (const line of new Set(list.split("\n").filter((line) => line !== ""))) {
      const [path = "", folder = "", ...files] = line.split("\t");
      const size = files.reduce((sum, file) => sum + sizeOf(join(folder, file)), 0);
      this.#remaining.set(path, [...(this.#remaining.get(path) ?? []), size]);
      this.#totalSize += size;
    }
  }

  /** Consumes a stderr line of `go list` or `go build`, and returns whether it was a progress line. */
  take(line: string): boolean {
    if (line.startsWith("go: downloading ")) {
      this.#downloadedModules += 1;
      return true;
    }
    this.#compiledSize += this.#remaining?.get(line)?.shift() ?? 0;
    return /^[\w./~-]+$/.test(line);
  }

  /** From 0 to 1. */
  get done(): number {
    if (this.#remaining === undefined) {
      return downloadPart * Math.min(1, this.#downloadedModules / usualModules);
    }
    const downloadShare = this.#downloadedModules === 0 ? 0 : downloadPart;
    const compiled = this.#totalSize === 0 ? 1 : this.#compiledSize / this.#totalSize;
    return downloadShare + (1 - downloadShare - linkPart) * compiled;
  }
}

/**
 * Runs Go and returns its standard output. `take` gets each line of standard error and returns whether it was a
 * progress line. If Go fails, the error message includes the other lines.
 */
export async function watchGo(
  command: string,
  args: readonly string[],
  options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv; readonly signal: AbortSignal },
  take: (line: string) => boolean,
): Promise<string> {
  const child = spawn(command, args, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  let errorOutput = "";
  createInterface(child.stderr).on("line", (line) => {
    if (!take(line)) errorOutput += `${line}\n`;
  });
  const closed = once(child, "close") as Promise<[number | null, string | null]>;
  const [output, [code, signal]] = await Promise.all([text(child.stdout), closed]);
  if (code === 0) return output;
  throw new UserError(
    `\`go ${args[0]!}\` in cli/setup/go failed (${signal ?? `exit code ${String(code)}`}). ` +
      `Run the command again; packages that were compiled are kept.\n${errorOutput.slice(-4000)}`,
  );
}
