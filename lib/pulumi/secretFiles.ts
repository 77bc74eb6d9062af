/** Recognises the files on this machine that hold a deployment's secrets, by whatever path they are reached. */
import { statSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { tryOrUndefined } from "../system/errors.ts";
import { pulumiHome } from "./backend.ts";
import { isWithin, realPath } from "../system/localFiles.ts";
import { ownFolder } from "./ownFolder.ts";

/** In any project, these hold the state, the passphrase, Pulumi's logins and the agents' files. */
const secretFolderNames = [ownFolder, ".pulumi"];

/** Each of them may be a link to a place with another name. */
const secretFolders = [ownFolder, join(ownFolder, "state")];

/** The variables of a process, which may include the passphrase. */
const processVariables = /^\/proc\/.+\/environ$/;

/**
 * @param others further files with secrets, such as TLS keys. They need not exist.
 * @returns whether a path is, or leads to, such a file or folder.
 */
export function secretFileDetector(
  others: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
): (path: string) => boolean {
  const project = realPath(".")!;
  const folders = secretFolders.flatMap((folder) => realPath(folder) ?? []);
  const files = secretFiles(others, env);
  const identities = new Set(files.flatMap((file) => identityOf(file) ?? []));
  // Relative to the project, so that the project's own location does not matter.
  const hasSecretName = (path: string) =>
    relative(project, path)
      .split(sep)
      .some((part) => secretFolderNames.includes(part));
  return (path) => {
    const real = realPath(path);
    if (real === undefined) return false;
    return (
      [resolve(path), real].some(hasSecretName) ||
      folders.some((folder) => isWithin(real, folder)) ||
      processVariables.test(real) ||
      identities.has(identityOf(real) ?? "")
    );
  };
}

function secretFiles(others: readonly string[], env: NodeJS.ProcessEnv): string[] {
  return [
    join(ownFolder, "passphrase"),
    env["PULUMI_CONFIG_PASSPHRASE_FILE"] ?? [],
    join(pulumiHome(env), "credentials.json"),
    others,
  ].flat();
}

/**
 * A place with this deployment's secrets at or below a folder. It does not search the folder, which may be a whole disk,
 * and so ignores the links in it. The other parameters are those of {@link secretFileDetector}.
 */
export function secretPlaceWithin(
  folder: string,
  others: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
): string | undefined {
  const root = realPath(folder);
  if (root === undefined) return undefined;
  const places = [...secretFiles(others, env), ...secretFolders].flatMap(
    (path) => realPath(path) ?? [],
  );
  // The first deployment creates the project's own folder.
  return [...places, join(realPath(".")!, ownFolder)].find((place) => isWithin(place, root));
}

/** The same for all hard links of a file. */
function identityOf(path: string): string | undefined {
  const stats = tryOrUndefined(() => statSync(path, { bigint: true }));
  return stats && `${stats.dev}:${stats.ino}`;
}
