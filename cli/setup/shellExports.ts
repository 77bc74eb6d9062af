import { delimiter, dirname } from "node:path";

/**
 * The lines that give a POSIX shell the tools, backend and passphrase of the npm scripts, for plain `pulumi`.
 *
 * @param env with the tools.
 * @param before without them.
 */
export function shellExports(env: NodeJS.ProcessEnv, before: NodeJS.ProcessEnv): string {
  const { PATH = "", ...others } = env;
  // The program finds the base images by itself, and they differ between Docker engines.
  const changed = Object.entries(others).filter(
    ([name, value]) => value !== undefined && value !== before[name] && !name.startsWith("SERF_"),
  );
  // Not the whole path, to which npm has added folders of its own.
  const known = (before["PATH"] ?? "").split(delimiter);
  const added = PATH.split(delimiter).filter((folder) => !known.includes(folder));
  const folders = [...added, dirname(process.execPath)].join(delimiter);
  return [
    `export PATH=${shellWord(folders + delimiter)}"$PATH"`,
    ...changed.map(([name, value]) => `export ${name}=${shellWord(value!)}`),
  ].join("\n");
}

function shellWord(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
