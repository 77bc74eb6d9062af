/**
 * What runs in the container of an app before the image's own program: a shell that waits for other apps, and one that makes
 * variables of secrets. Each becomes what follows it.
 */
import { engine, EngineError } from "../docker/api.ts";
import type { EngineImage } from "../docker/images/pull.ts";

/** Where the secrets of an app are in its container, as with Docker Compose and Swarm. */
export const secretsFolder = "/run/secrets";

/** What has to be in the image. */
export const shell = "/bin/sh";

/** What the shells call themselves in their messages, and by which they are known. */
const [waitingName, readingName] = ["after", "secretEnvironment"];

/** Another app, as the network of an instance names it. */
export interface OtherApp {
  readonly host: string;
  readonly port: number;
}

/** Seconds after which an instance starts although another app does not answer. */
const waitingTime = 300;

/**
 * The entry point that waits until other apps accept connections. After a restart of its host an engine starts all containers
 * at once.
 */
export function waitingEntry(others: readonly OtherApp[]): string[] {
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
    ...others.map(({ host, port }) => `wait_for ${host} ${port} ${waitingTime}`),
    'exec "$@"',
  ];
  return [shell, "-c", lines.join("\n"), waitingName];
}

/**
 * The entry point that sets the variables. An engine shows those of a container to everybody who may inspect it, so the container
 * gets their texts as files.
 */
export function readingEntry(variables: Readonly<Record<string, string>>): string[] {
  const lines = Object.entries(variables).map(
    ([name, secret]) =>
      // Without the dot a shell would take line ends off the end.
      `${name}=$(cat ${secretsFolder}/${secret} && echo .) || exit; export ${name}="\${${name}%.}"`,
  );
  return [shell, "-c", [...lines, 'exec "$@"'].join("\n"), readingName];
}

/** The part of an entry point that sets variables; empty if there is none. */
export function readingEntryIn(entry: readonly string[] | null): readonly string[] {
  const end = (entry?.indexOf(readingName) ?? -1) + 1;
  return end === 0 ? [] : entry!.slice(end - 4, end);
}

/**
 * What sets the variables again that a shell may have dropped: dash passes on none with a name such as `discovery.type`. Empty if
 * there are none.
 *
 * @param variables as `NAME=value`. Of two with the same name the later one counts.
 */
export function restoringEntry(variables: readonly string[]): string[] {
  const dropped = variables.filter((variable) => !/^[a-zA-Z_]\w*=/.test(variable));
  return dropped.length > 0 ? ["env", "--", ...dropped] : [];
}

export function isWaitingEntry(entry: readonly string[]): boolean {
  return entry[3] === waitingName;
}

/**
 * What a container runs behind such a shell: another entry point makes the engine leave out the image's own, and its
 * arguments.
 *
 * @param command the arguments instead of the image's own; empty if there are none.
 * @param variables those of the container, as `NAME=value`.
 * @param former what the container had before. Default: an engine that cannot say what the image has is an error.
 */
export async function programBehind(
  image: string,
  command: readonly string[],
  variables: readonly string[],
  former?: readonly string[],
): Promise<readonly string[]> {
  try {
    const found = await engine({ method: "GET", path: `/images/${image}/json` });
    const { Entrypoint, Cmd, Env } = (found as EngineImage).Config;
    const program = [...(Entrypoint ?? []), ...(command.length > 0 ? command : (Cmd ?? []))];
    return [...restoringEntry([...(Env ?? []), ...variables]), ...program];
  } catch (error) {
    if (former !== undefined && error instanceof EngineError) return former;
    throw error;
  }
}
