import { mayInstall } from "../../../cli/setup/npm.mjs";
import { installPackages, whyPackagesUnavailable } from "../../../cli/setup/tools/debian.ts";
import { findExecutables } from "../../../lib/system/searchPath.ts";

/** Installs the server and `promtool` if necessary. Returns the reason if they are not available. */
export async function providePrometheus(): Promise<string | undefined> {
  if (["prometheus", "promtool"].every((name) => findExecutables(name).length > 0))
    return undefined;
  const problem = mayInstall() ? whyPackagesUnavailable() : "is not wanted, by SERF_INSTALL";
  if (problem) return `There is no Prometheus on the PATH, and its installation ${problem}.`;
  await installPackages("Prometheus", "prometheus");
  return undefined;
}
