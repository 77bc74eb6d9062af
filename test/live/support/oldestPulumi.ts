/** The oldest Pulumi CLI that the project supports: its release, or else a build from its Go module. */
import { cpSync, rmSync } from "node:fs";
import { delimiter, join } from "node:path";
import { pulumiTools } from "../../../cli/setup/toolchain.ts";
import { provide, toolFolder } from "../../../cli/setup/tools/cache.ts";
import { downloadTools, pulumiRelease, Unreachable } from "../../../cli/setup/tools/download.ts";
import { findGo } from "../../../cli/setup/tools/goToolchain.ts";
import {
  buildEnv,
  buildFlags,
  pulumiProgram,
  pulumiVersionFlag,
} from "../../../cli/setup/tools/goTools.ts";
import { run } from "../../../lib/system/run.ts";
import manifest from "../../../package.json" with { type: "json" };

export const oldestPulumi = manifest.dependencies["@pulumi/pulumi"].replace("^", "");

/** Returns the environment of a user who has installed that CLI, and the plugins that setup provides. */
export async function selectOldestPulumi(): Promise<Record<string, string>> {
  const folder = await provide(`test-pulumi-${oldestPulumi}`, async (folder) => {
    const release = pulumiRelease(oldestPulumi, process.platform, process.arch);
    await downloadTools(folder, [release], new AbortController().signal).catch((error: unknown) => {
      if (!(error instanceof Unreachable)) throw error;
      return build(folder);
    });
  });
  const { PATH = "", PULUMI_HOME } = (await pulumiTools()).env;
  return {
    PATH: [toolFolder(folder).bin, PATH].join(delimiter),
    ...(PULUMI_HOME && { PULUMI_HOME }),
    PULUMI_SKIP_UPDATE_CHECK: "true",
    SERF_PULUMI: "",
  };
}

/** Builds in a copy of setup's module, so that most libraries are compiled already. */
async function build(folder: string): Promise<void> {
  const module = join(folder, "module");
  cpSync(join("cli", "setup", "go", "pulumi"), module, { recursive: true });
  const { command } = await findGo();
  const env = { ...process.env, ...buildEnv, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
  const go = (...args: string[]) => run(command, ["-C", module, ...args], { env, timeout: 0 });
  const parts = ["pkg", "sdk"].map(
    (part) => `github.com/pulumi/pulumi/${part}/v3@v${oldestPulumi}`,
  );
  await go("mod", "edit", ...parts.map((part) => `-require=${part}`));
  const flags = [...buildFlags, "-mod=mod", pulumiVersionFlag(oldestPulumi)];
  await go("build", ...flags, "-o", `${toolFolder(folder).bin}/`, "./cmd/...", pulumiProgram);
  rmSync(module, { recursive: true });
}
