/** What an import tells its user: first what to decide, then what to run, then the other differences. */
import { basename } from "node:path";
import {
  type ImportNote,
  type ImportOptions,
  projectPath,
} from "../../lib/apps/compose/conversion.ts";
import type { ImportedStack } from "../../lib/apps/compose/convert.ts";
import { moveCommand } from "../../lib/apps/compose/dataMoves.ts";
import type { ParsedProject } from "../../lib/apps/compose/read.ts";
import { shellWord } from "../../lib/apps/compose/shellWords.ts";
import { ownCommand } from "../../lib/host/advice.ts";
import { onOneLine } from "../../lib/host/printable.ts";

export interface ImportReport {
  readonly text: string;
  readonly needsDecision: boolean;
}

interface Source extends ParsedProject, Pick<ImportOptions, "stack" | "isDeployed" | "engine"> {
  /** The Compose files. */
  readonly files: readonly string[];
}

const ofAllApps = [
  "all services: containers get other host names, always restart, cannot gain privileges, and must become healthy.",
  "all services: old and new containers overlap in a release, so a scheduler may fire twice. stopFirst or unshared volumes prevent that.",
];

const unknownEnvFiles =
  "env_file: this Compose does not say which files it has read. Check that none is outside the project, or install version 2.35 or newer.";

export function importReport(source: Source, imported: ImportedStack): ImportReport {
  const linesOf = (needsDecision: boolean) =>
    noteLines(imported.notes.filter((note) => note.needsDecision === needsDecision));
  const unseen = unseenProject(source);
  const decisions = [
    ...(imported.hasData ? unseen : []),
    ...unnamedFiles(source),
    ...linesOf(true),
    ...(source.listsEnvFiles ? [] : [unknownEnvFiles]),
  ];
  const disabled = source.disabled.map(
    (service) =>
      `${service}: is left out, since only a profile enables it. COMPOSE_PROFILES selects profiles.`,
  );
  const others = [...(imported.hasData ? [] : unseen), ...linesOf(false), ...disabled];
  const text = [
    list("Decide before you start, or the site may break or lose data:", decisions),
    stepsOf(source, imported),
    list("What else differs from Compose:", [...others, ...ofAllApps]),
  ].join("");
  return { text, needsDecision: decisions.length > 0 };
}

/** Only its containers show what a project really ran. */
function unseenProject({ project, engine, isDeployed }: Source): string[] {
  if (isDeployed || engine?.containers.length) return [];
  return [
    `${project.name}: no container of this project was found, so the stack may start newer images, without the data. ` +
      "If it ran on another host or under another name, import again with DOCKER_HOST or COMPOSE_PROJECT_NAME.",
  ];
}

/** Files are compared by name, since the project may have run from another checkout. */
function unnamedFiles({ project, engine, files, isDeployed }: Source): string[] {
  if (isDeployed) return [];
  return (engine?.containers ?? [])
    .flatMap((container) => container.files)
    .filter((used) => !files.some((file) => basename(file) === basename(used)))
    .map((used) => `${project.name}: was started with ${used}. Import again with that file.`);
}

/** The containers are kept, since only they lead to their anonymous volumes. */
function stepsOf(source: Source, { moves, tags }: ImportedStack): string {
  const { program, project, files, stack, isDeployed } = source;
  const compose = `${program} -p ${project.name}`;
  const tagging = tags.map(({ id, name }) => `docker tag ${id} ${name}`);
  if (isDeployed && moves.length === 0)
    return list("Before you use these images, name them on the Docker host:", tagging, "    ");
  const commands = [
    ...tagging,
    `${compose} ps -aq | xargs -r docker update --restart=no`,
    `${compose} stop`,
    ...moves.map(moveCommand),
  ];
  const own = (name: string) => ownCommand(name, `--stack ${stack}`);
  const fileOptions = files.map((file) => ` -f ${shellWord(projectPath(file))}`).join("");
  const title = `Before the first start, retire Compose's containers${moves.length > 0 ? " and copy their data" : ""}, on the Docker host:`;
  return (
    `${list(title, commands, "    ")}\n\nThen read the file, and run ${own("preview")}. ` +
    onOneLine(
      `To go back, run ${own("stop")} and \`${compose}${fileOptions} up -d --force-recreate\`.`,
    )
  );
}

/** What holds for several services is said once. */
function noteLines(notes: readonly ImportNote[]): string[] {
  return [...Map.groupBy(notes, ({ key, text }) => `${key}: ${text}`)].map(
    ([text, same]) => `${[...new Set(same.map(({ service }) => service))].join(" + ")}, ${text}`,
  );
}

/** A paragraph that begins with an empty line; empty if there are no items. */
export function list(title: string, items: readonly string[], marker = "  - "): string {
  const lines = [...new Set(items)].map((item) => marker + onOneLine(item));
  return lines.length === 0 ? "" : `\n\n${title}\n${lines.join("\n")}`;
}
