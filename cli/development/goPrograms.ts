/** The Go programs that run in the project's images, and how to run Go on them without Docker. */
import { globSync } from "node:fs";
import { dirname } from "node:path";
import { run } from "../../lib/system/run.ts";
import type { Go } from "../setup/tools/goToolchain.ts";
import { buildEnv, buildFlags } from "../setup/tools/goTools.ts";

/** The folders of their modules. */
export function goPrograms(): string[] {
  return globSync("docker/*/go.mod").map(dirname).sort();
}

/** The environment in which Go builds for the system of the images. */
export function goEnv(): NodeJS.ProcessEnv {
  return { ...process.env, ...buildEnv, GOOS: "linux", CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
}

/**
 * Runs Go in a module's folder. The flags are those of the tools' source build, with which it then shares the compiled
 * standard library.
 */
export function runGo(
  go: Go,
  folder: string,
  [verb, ...args]: readonly ["build" | "vet" | "test", ...string[]],
  env = goEnv(),
): Promise<string> {
  return run(go.command, ["-C", folder, verb, ...buildFlags, ...args], { env, timeout: 0 });
}
