import { join, resolve } from "node:path";
import { provideProgram } from "../../../bench/support/goProgram.ts";
import { startService } from "../../support/hosts/service.ts";
import type { Site } from "../../support/hosts/site.ts";
import { bedFolder, bedNetwork, registryAddress, registryNumber } from "./plan.ts";

const folder = resolve(import.meta.dirname, "registry");
/** The registry's settings; environment variables supply the rest. */
export const registryConfig = join(folder, "config.yaml");

/** CNCF's image registry, Distribution. */
export const registryProgram = {
  entry: "test-registry",
  folder,
  package: ".",
  program: "registry",
  versionOf: "github.com/distribution/distribution/v3",
};

/** Starts the registry on its own host, without TLS, and returns when it is ready. */
export async function startRegistry(site: Site): Promise<void> {
  const program = join(await provideProgram(registryProgram), registryProgram.program);
  const host = await site.host(`${bedNetwork.name}-registry`, registryNumber);
  const storage = join(bedFolder, "registry");
  await startService(host, {
    command: [program, "serve", registryConfig],
    log: join(bedFolder, "registry.log"),
    env: { ...process.env, REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY: storage },
    answers: () => fetch(`http://${registryAddress}/v2/`, { signal: AbortSignal.timeout(5_000) }),
  });
}
