/** Decides which local files an import may read. A Compose file may be somebody else's, and name any path. */
import { homedir } from "node:os";
import { join, relative, resolve } from "node:path";
import { UserError } from "../../system/errors.ts";
import { filesBelow, isWithin, realPath, sizeOf } from "../../system/localFiles.ts";
import { onOneLine } from "../../output/printable.ts";
import { secretFileDetector } from "../../pulumi/secretFiles.ts";
import type { Conversion, ImportOptions, Service, Subject } from "./conversion.ts";
import type { Input } from "./inputs.ts";

const allowHome = "import again with --allow-home";

/** Where a path is, without following links. */
export function placeOf(path: string, { folder }: ImportOptions): "project" | "home" | "host" {
  const withReal = (folder: string) => [folder, realPath(folder) ?? folder];
  // A user without a home folder has `/`.
  const home = withReal(homedir()).find((home) => home !== "/" && isWithin(path, home));
  // Even if the project is the whole home folder, the keys and logins in its hidden folders are not the project's.
  const hidden = /^\.[^/\\]+/.exec(home === undefined ? "" : relative(home, path))?.[0];
  const isInProject = [resolve(), folder]
    .flatMap(withReal)
    .filter((root) => hidden === undefined || isWithin(root, join(home!, hidden)))
    .some((root) => isWithin(path, root));
  if (isInProject) return "project";
  return home === undefined ? "host" : "home";
}

/** Whether the stack may have the content of a file or a folder. Reports a source outside the project either way. */
export function mayCopy(
  conversion: Conversion,
  service: Service,
  key: string,
  path: string,
): boolean {
  const below = sizeOf(path) === "folder" ? filesBelow(path).map((file) => join(path, file)) : [];
  const refusal = check(conversion, service, key, [path, ...below]);
  if (refusal !== undefined) service.requireDecision(`${key}: is left out: ${refusal}.`);
  return refusal === undefined;
}

/** As {@link mayCopy}, for a path that is mounted, or that a printed command would copy. Its links stay links. */
export function mayMove(conversion: Conversion, service: Service, folder: string): boolean {
  const refusal = check(conversion, service, "volumes", [folder]);
  if (refusal !== undefined)
    service.requireDecision(`volumes: the content is left out: ${refusal}.`);
  return refusal === undefined;
}

/**
 * As {@link mayCopy}, for a source that a service cannot do without.
 *
 * @throws UserError if it must not be read.
 */
export function requireSource(
  conversion: Conversion,
  subject: Subject,
  key: string,
  path: string,
): void {
  const refusal = check(conversion, subject, key, [path]);
  if (refusal !== undefined) refuse(subject, key, refusal);
}

/** As {@link requireSource}, for a file that Compose reads. One that cannot be found may be in the home folder. */
export function requireInput(conversion: Conversion, file: Subject, { key, path }: Input): void {
  const unknown =
    "the import cannot tell which files this reads, as with a variable, a URL, or the env_file of a nested include";
  if (path !== undefined) requireSource(conversion, file, key, path);
  else if (conversion.allowsHome)
    file.requireDecision(`${key}: ${unknown}. Check that the stack may have them.`);
  else refuse(file, key, `${unknown}; check them and ${allowHome}`);
}

function refuse({ name }: Subject, key: string, reason: string): never {
  throw new UserError(onOneLine(`${name}, ${key}: ${reason}. Nothing was written.`));
}

/** Returns why the paths must not be read, or else reports those outside the project. The first path is the source. */
function check(
  conversion: Conversion,
  { note, requireDecision }: Subject,
  key: string,
  paths: readonly string[],
): string | undefined {
  const secretFile = paths.find(secretFileDetector([]));
  if (secretFile !== undefined)
    return `${secretFile} holds or leads to this deployment's passphrase or state; name another source`;
  const root = realPath(paths[0]!) ?? paths[0]!;
  const outside = paths
    .map((path) => ({ path, real: realPath(path) ?? path }))
    .filter(({ real }, index) => index === 0 || !isWithin(real, root))
    .map(({ path, real }) => ({
      name: path === real ? path : `${path} (${real})`,
      place: placeOf(real, conversion),
    }))
    .filter(({ place }) => place !== "project");
  const inHome = outside.find(({ place }) => place === "home");
  if (inHome !== undefined && !conversion.allowsHome)
    return `${inHome.name} is in your home folder, outside the project; if the stack may have its content, ${allowHome}`;
  for (const { name, place } of outside) {
    const report = place === "home" ? note : requireDecision;
    report(
      `${key}: reads ${name}, which is outside the project. Check that the stack may have it.`,
    );
  }
  return undefined;
}
