/**
 * Entrypoint wrappers that run before the image's own command: a shell that waits for other apps, and a shell that
 * turns secrets into environment variables. Each one replaces itself with the next command.
 */
import { commandLine, secretAssignments } from "../cluster/containers/userContainer.ts";
import { type Dependency, waitTimeout } from "../cluster/containers/dependencies.ts";
import { statPath } from "../docker/archive.ts";
import type { Engine } from "../docker/engine.ts";
import type { EngineImage } from "../docker/images/pull.ts";
import { inspect } from "../docker/inventory.ts";
import { secretPath } from "../docker/secrets.ts";
import { withContainer } from "../docker/temporary.ts";
import type { Labels } from "../naming/labels.ts";
import type { Program } from "../settings/program/program.ts";

/** The shell that the image must have. */
export const shell = "/bin/sh";

export function imageHasShell(engine: Engine, image: string, labels: Labels): Promise<boolean> {
  return withContainer(engine, { Image: image, Labels: labels }, async (container) => {
    const stat = await statPath(engine, container, shell);
    // A container that someone has removed has no files either.
    await inspect(engine, container);
    return stat !== undefined;
  });
}

/** The shells' `$0`, which appears in their messages and identifies them in an entrypoint. */
const [waitingName, readingName] = ["after", "secretEnvironment"];

/** The entry point that waits until other groups accept connections. */
export function waitEntrypoint(others: readonly Dependency[]): string[] {
  const lines = [
    "trap 'exit 143' TERM",
    // Nearly all images with a shell have one of them: Debian's the first, Alpine's the second.
    "if command -v bash; then answers() { timeout 2 bash -c ': < /dev/tcp/$0/$1' $1 $2; }",
    // An app that accepts the connection may keep it until the time is over, and not each nc can close it by itself.
    "elif command -v nc; then answers() { timeout 2 nc -w 1 $1 $2 < /dev/null > /dev/null; [ $? != 1 ]; }",
    "else answers() { :; }; fi > /dev/null",
    "wait_for() {",
    "  answers $1 $2 2> /dev/null && return",
    '  echo "$0: waits for $1 at port $2" >&2',
    "  end=$(($(date +%s) + $3))",
    "  until answers $1 $2 2> /dev/null || [ $(date +%s) -gt $end ]; do sleep 1; done",
    "}",
    ...others.map(({ host, port }) => `wait_for ${host} ${port} ${waitTimeout}`),
    'exec "$@"',
  ];
  return [shell, "-c", lines.join("\n"), waitingName];
}

/**
 * The entrypoint that sets environment variables from secrets. Anyone who may inspect a container can see its
 * variables, so the container gets the values as files. Empty without variables.
 */
export function secretsEntrypoint(variables: Readonly<Record<string, string>>): string[] {
  const lines = Object.entries(variables).map(
    ([name, secret]) =>
      // Without the dot, the shell would strip trailing newlines.
      `${name}=$(cat ${secretPath(secret)} && echo .) || exit; export ${name}="\${${name}%.}"`,
  );
  return lines.length > 0 ? [shell, "-c", [...lines, 'exec "$@"'].join("\n"), readingName] : [];
}

/** The part of an entry point that sets variables; empty if there is none. */
export function secretsEntrypointIn(entry: readonly string[] | null): readonly string[] {
  const end = (entry?.indexOf(readingName) ?? -1) + 1;
  return end === 0 ? [] : entry!.slice(end - 4, end);
}

/**
 * The command that restores variables that a shell may have dropped: dash does not pass on names such as
 * `discovery.type`. Empty if there are none.
 *
 * @param variables as `NAME=value`. Of two with the same name the later one counts.
 */
export function restoreEnvCommand(variables: readonly string[]): string[] {
  const dropped = variables.filter((variable) => !/^[a-zA-Z_]\w*=/.test(variable));
  return dropped.length > 0 ? ["env", "--", ...dropped] : [];
}

/** Whether {@link restoreEnvCommand} may put a value from an env file into the command line. */
export function mayPassSecrets(app: Program): boolean {
  const hasWrapper = app.after.length + Object.keys(app.secretEnvironment).length > 0;
  return hasWrapper && restoreEnvCommand(secretAssignments(app)).length > 0;
}

export function isWaitEntrypoint(entry: readonly string[]): boolean {
  return entry[3] === waitingName;
}

/**
 * The command that a container runs after these wrappers. Overriding the entrypoint makes Docker ignore the image's own
 * entrypoint and arguments.
 *
 * @param command the arguments instead of the image's own; empty if there are none.
 * @param variables the container's environment, as `NAME=value`.
 * @param entrypoint replaces the image's entrypoint and, as in Docker, its arguments. Default: none.
 */
export async function programBehind(
  engine: Engine,
  image: string,
  command: readonly string[],
  variables: readonly string[],
  entrypoint: readonly string[] = [],
): Promise<string[]> {
  const config = await imageConfig(engine, image);
  return [
    ...restoreEnvCommand([...(config.Env ?? []), ...variables]),
    ...commandLine(config, command, entrypoint),
  ];
}

/** @throws EngineError if the engine does not have the image. */
export async function imageConfig(engine: Engine, image: string): Promise<EngineImage["Config"]> {
  const found = await engine.client.request({ method: "GET", path: `/images/${image}/json` });
  return (found as EngineImage).Config;
}
