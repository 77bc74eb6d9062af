import { join } from "node:path";
import { goEnv, runGo } from "../../cli/development/goPrograms.ts";
import { provide } from "../../cli/setup/tools/cache.ts";
import type { Go } from "../../cli/setup/tools/goToolchain.ts";
import { run } from "../../lib/system/run.ts";
import { defaultSerfVersion, serfChecksums } from "../../lib/serf/image.ts";

/** Builds the Serf of the members' image as docker/Dockerfile does, once, and returns the folder that has it. */
export function provideSerf(go: Go): Promise<string> {
  return provide(`serf-for-tests-${defaultSerfVersion}-${process.arch}`, async (folder) => {
    const module = `github.com/hashicorp/serf@v${defaultSerfVersion}`;
    // The pinned checksum verifies the module, and its own go.sum verifies its dependencies.
    const env = { ...goEnv(), GOSUMDB: "off" };
    const download = ["-C", folder, "mod", "download", "-json", module];
    const output = await run(go.command, download, { env, timeout: 300_000 });
    const { Dir, Sum } = JSON.parse(output) as { Dir: string; Sum: string };
    const expected = serfChecksums[defaultSerfVersion]!;
    if (Sum !== expected) throw new Error(`${module} has the checksum ${Sum}, not ${expected}.`);
    await runGo(
      go,
      Dir,
      ["build", "-ldflags=-s -w", "-o", join(folder, "serf"), "./cmd/serf"],
      env,
    );
  });
}
