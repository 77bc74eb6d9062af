/** The commands that copy the data of a Compose project into the volumes of a stack. */
import { isAbsolute } from "node:path";
import { shellWord } from "./shellWords.ts";

export interface DataMove {
  /** The name of a volume, a folder of the Docker host, or a folder of {@link container}. */
  readonly from: string;
  /** The container whose anonymous volume has the data, if the volume's name is unknown. Default: none. */
  readonly container?: string;
  /** The name of the stack's volume. */
  readonly to: string;
  /** Whether the copy of an empty source gets a file. Docker gives an empty volume the owner of the image's folder. Default: no. */
  readonly needsPlaceholder?: boolean | undefined;
  /** Whether the source is known to have nothing to take along. Default: no. */
  readonly isMissing?: boolean | undefined;
}

/** Debian's `cp` keeps ACLs and attributes, which BusyBox's drops. */
export const copyImage = "debian";

/** The command fails for a volume that is not empty, since two databases must not be mixed. */
export function moveCommand(move: DataMove): string {
  const { to, needsPlaceholder } = move;
  const script = [
    `[ -z "$(ls -A /to)" ] || { echo Not copied: ${to} has data already. >&2; exit 1; }`,
    `cp -a /from/. /to${needsPlaceholder ? ' && { [ "$(ls -A /to)" ] || touch /to/.keep; }' : ""}`,
  ].join("; ");
  return `${runWithSource(move)} --volume ${shellWord(to)}:/to ${copyImage} sh -c ${shellWord(script)}`;
}

/** `--volume` alone would create a missing source, and the copy of nothing would succeed. */
function runWithSource({ from, container }: DataMove): string {
  const run = "docker run --rm";
  if (container !== undefined) return `${run} --volume "$(${lookup(container, from)})":/from:ro`;
  if (!isAbsolute(from))
    return `docker volume inspect ${shellWord(from)} > /dev/null && ${run} --volume ${shellWord(from)}:/from:ro`;
  // The option is a line of CSV.
  const source = /[",\n]/.test(from) ? `"source=${from.replaceAll('"', '""')}"` : `source=${from}`;
  return `${run} --mount ${shellWord(`type=bind,${source},target=/from,readonly`)}`;
}

/** Prints the name of a container's volume. `--volumes-from` would fail for a container with a tmpfs. */
function lookup(container: string, folder: string): string {
  const format = `{{range .Mounts}}{{if eq .Destination ${JSON.stringify(folder)}}}{{.Name}}{{end}}{{end}}`;
  return `docker inspect --format ${shellWord(format)} ${shellWord(container)}`;
}
