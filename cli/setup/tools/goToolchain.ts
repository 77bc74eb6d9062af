import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { UserError } from "../../../lib/system/errors.ts";
import { run } from "../../../lib/system/run.ts";
import { provide } from "./cache.ts";
import { installPackages, whyPackagesUnavailable } from "./debian.ts";
import { during } from "./progress.ts";
import { goToolchain, oldestGo } from "./versions.ts";

export interface Go {
  readonly command: string;
  /** For example `go1.26.8`. */
  readonly version: string;
  readonly root: string;
  /** `GOPROXY`: where Go downloads modules from. */
  readonly proxy: string;
}

export async function findGo(): Promise<Go> {
  const installed = (await inspectGo("go")) ?? (await inspectGo("/usr/local/go/bin/go"));
  if (installed !== undefined && isNewEnough(installed.version, oldestGo)) return installed;
  const provided = await inspectGo(join(await provideGo(), "bin", "go"));
  if (provided === undefined)
    throw new UserError("The Go that was installed does not run on this machine.");
  return provided;
}

async function inspectGo(command: string): Promise<Go | undefined> {
  const output = await run(command, ["env", "GOVERSION", "GOROOT", "GOPROXY"], {
    env: { ...process.env, GOTOOLCHAIN: "local" },
  }).catch(() => "");
  const [version, root, proxy] = output.trim().split("\n");
  return version && root && proxy !== undefined ? { command, version, root, proxy } : undefined;
}

/** Whether a version, as printed by `go env GOVERSION`, is at least the oldest allowed. */
export function isNewEnough(version: string, oldest: string): boolean {
  const [number = ""] = /\d[\d.]*/.exec(version) ?? [];
  return number.localeCompare(oldest, "en", { numeric: true }) >= 0;
}

/**
 * Provides the pinned Go and returns its folder. The toolchain is published as a module that any Go can download and
 * verify: https://go.dev/doc/toolchain. Debian's Go is too old to compile the tools, but can fetch the module.
 */
async function provideGo(): Promise<string> {
  const missingGoError = (why: string) =>
    new UserError(
      `building the tools needs Go ${oldestGo} or newer, and ${why}: https://go.dev/dl`,
    );
  const { version, sums } = goToolchain;
  const arch = process.arch === "x64" ? "amd64" : process.arch;
  const sum = (sums as Readonly<Record<string, string>>)[`${process.platform}-${arch}`];
  if (sum === undefined) throw missingGoError("it is not installed");
  const module = `golang.org/toolchain@v0.0.1-go${version}.linux-${arch}`;
  const folder = await provide(`go-${version}-linux-${arch}`, async (folder) => {
    if ((await inspectGo("go")) === undefined) {
      const reason = whyPackagesUnavailable();
      if (reason !== undefined) throw missingGoError(`installing it ${reason}`);
      await installPackages("Go", "golang-go", "ca-certificates");
    }
    await during(`fetching Go ${version} as a module`, () => fetchModule(module, sum, folder));
  });
  return join(folder, "go");
}

async function fetchModule(module: string, expected: string, folder: string): Promise<void> {
  const workspace = join(folder, "modules");
  const output = await run("go", ["mod", "download", "-json", module], {
    timeout: 300_000,
    env: { ...process.env, GOPATH: workspace, GOMODCACHE: "", GOFLAGS: "-modcacherw" },
  });
  const { Dir, Sum } = JSON.parse(output) as { Dir: string; Sum: string };
  if (Sum !== expected) {
    throw new UserError(`The module ${module} has the checksum ${Sum}, expected ${expected}.`);
  }
  await rename(Dir, join(folder, "go"));
  await rm(workspace, { recursive: true });
  // A module does not keep executable bits.
  const programs = ["bin", "pkg/tool"].map((path) => join(folder, "go", path));
  await run("chmod", ["-R", "755", ...programs]);
}
