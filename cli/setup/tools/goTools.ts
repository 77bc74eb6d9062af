import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { totalmem } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { UserError } from "../../../lib/host/errors.ts";
import { layOut } from "./cache.ts";
import type { Go } from "./goToolchain.ts";
import { makeLeanModules } from "./leanModules.ts";
import { during } from "./progress.ts";
import { versions } from "./versions.ts";

const sources = join(import.meta.dirname, "..", "go");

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

const programs = ["./cmd/...", "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi"];

/** Builds all tools from their Go modules into a tool folder; `isLean`: without what {@link makeLeanModules} leaves out. */
export async function buildTools(
  folder: string,
  go: Go,
  isLean: boolean,
  signal: AbortSignal,
): Promise<void> {
  const out = join(folder, "built");
  await mkdir(out);
  const copies = join(folder, "copies");
  const progress = new BuildProgress();
  const env = { ...buildEnv, ...process.env, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
  const runGo = (...args: string[]) =>
    watchGo(go.command, args, { cwd: sources, env, signal }, (line) => progress.take(line));
  await during(
    `building Pulumi ${versions.pulumi} and its plugins`,
    async () => {
      const flags = [...buildFlags, ...linkerFlags];
      if (isLean) flags.push(`-modfile=${await makeLeanModules(sources, copies, runGo)}`);
      progress.expect(await runGo("list", ...flags, "-deps", "-f", packageFormat, ...programs));
      await runGo("build", "-v", ...flags, "-o", `${out}/`, ...programs);
    },
    () => progress.done,
  );
  await rm(copies, { recursive: true, force: true });
  await layOut(folder, out);
}

/** The programs say their versions, by which Pulumi chooses between plugins. */
const linkerFlags = [
  `-ldflags=-s -w -X github.com/pulumi/pulumi/sdk/v3/go/common/version.Version=${versions.pulumi}`,
  `-ldflags=./cmd/pulumi-language-nodejs=-s -w -X main.version=${versions.pulumi}`,
  ...Object.entries(versions.plugins).map(
    ([name, version]) => `-ldflags=./cmd/pulumi-resource-${name}=-s -w -X main.version=${version}`,
  ),
];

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
const rareCollection = totalmem() < 8 * 2 ** 30 ? {} : { GOGC: "400" };

export const buildEnv = { GOWORK: "off", GOFLAGS: "", ...rareCollection };

/** Variables that save time in builds of programs without debug symbols, and change nothing in the programs. */
export const buildSavings = { GOFLAGS: `-gcflags=all=${compilerFlags}`, ...rareCollection };

/** The number of modules that a build downloads, which nobody knows before. Only the time that is announced depends on it. */
const usualModules = 280;

/** The parts of a build's time in which modules are downloaded, and in which programs are linked. */
const downloadPart = 0.1;
const linkPart = 0.03;

/** Of each package that is still to be compiled its path, its folder and its files: the time for it grows with its source. */
const packageFormat =
  "{{if .Stale}}{{.ImportPath}}\t{{.Dir}}{{range .GoFiles}}\t{{.}}{{end}}{{end}}";

/** How far a build is, from what Go prints. */
export class BuildProgress {
  /** The sizes of the packages that are still to be compiled. */
  #left: Map<string, number> | undefined;
  #modules = 0;
  #sum = 0;
  #compiled = 0;

  /** @param list what `go list` has printed in {@link packageFormat}. */
  expect(list: string, sizeOf = (file: string) => statSync(file).size): void {
    this.#left = new Map();
    for (const line of list.split("\n").filter((line) => line !== "")) {
      const [path = "", folder = "", ...files] = line.split("\t");
      const size = files.reduce((sum, file) => sum + sizeOf(join(folder, file)), 0);
      this.#left.set(path, size);
      this.#sum += size;
    }
  }

  /** Takes a line of standard error of `go list` or `go build`, and returns whether it was about the progress. */
  take(line: string): boolean {
    if (line.startsWith("go: downloading ")) {
      this.#modules += 1;
      return true;
    }
    this.#compiled += this.#left?.get(line) ?? 0;
    this.#left?.delete(line);
    return /^[\w./~-]+$/.test(line);
  }

  /** From 0 to 1. */
  get done(): number {
    if (this.#left === undefined) {
      return downloadPart * Math.min(1, this.#modules / usualModules);
    }
    const before = this.#modules === 0 ? 0 : downloadPart;
    const compiled = this.#sum === 0 ? 1 : this.#compiled / this.#sum;
    return before + (1 - before - linkPart) * compiled;
  }
}

/**
 * Runs Go, and returns its standard output. `take` says of each line of its standard error whether that was about the
 * progress; a failure has the others.
 */
export async function watchGo(
  command: string,
  args: readonly string[],
  options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv; readonly signal: AbortSignal },
  take: (line: string) => boolean,
): Promise<string> {
  const child = spawn(command, args, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  let complaints = "";
  createInterface(child.stderr).on("line", (line) => {
    if (!take(line)) complaints += `${line}\n`;
  });
  const ended = once(child, "close") as Promise<[number | null, string | null]>;
  const [output, [code, signal]] = await Promise.all([text(child.stdout), ended]);
  if (code === 0) return output;
  throw new UserError(
    `\`go ${args[0]!}\` in cli/setup/go failed (${signal ?? `exit code ${String(code)}`}). ` +
      `Run the command again; packages that were compiled are kept.\n${complaints.slice(-4000)}`,
  );
}
