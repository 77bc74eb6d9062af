import { delimiter, dirname } from "node:path";
import { shellQuote } from "../../lib/system/shellQuote.ts";

/**
 * The lines that give a POSIX shell the tools, backend and passphrase of the npm scripts, for plain `pulumi`.
 *
 * @param env the environment with the tools.
 * @param originalEnv the environment without the tools.
 */
export function shellExports(env: NodeJS.ProcessEnv, originalEnv: NodeJS.ProcessEnv): string {
  const { PATH = "", ...others } = env;
  // Skip SERF_*: the Pulumi program finds the base images itself, and they differ between Docker engines.
  const changed = Object.entries(others).filter(
    ([name, value]) =>
      value !== undefined && value !== originalEnv[name] && !name.startsWith("SERF_"),
  );
  // Export only the added folders, because npm has put its own folders on the PATH too.
  const originalFolders = (originalEnv["PATH"] ?? "").split(delimiter);
  const addedFolders = PATH.split(delimiter).filter((folder) => !originalFolders.includes(folder));
  const folders = [...addedFolders, dirname(process.execPath)].join(delimiter);
  return [
    `export PATH=${shellQuote(folders + delimiter)}"$PATH"`,
    ...changed.map(([name, value]) => `export ${name}=${shellQuote(value!)}`),
  ].join("\n");
}
