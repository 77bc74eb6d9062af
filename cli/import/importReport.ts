/** What an import tells its user: first what to decide, then what to run, then the other differences. */
import { basename } from "node:path";
import { filesOf } from "../../lib/apps/compose/containers.ts";
import type { ImportNote, ImportOptions } from "../../lib/apps/compose/conversion.ts";
import type { ImportedStack } from "../../lib/apps/compose/convert.ts";
import { moveCommand } from "../../lib/apps/compose/dataMoves.ts";
import { volumeNameOf } from "../../lib/apps/compose/model.ts";
import type { ParsedProject } from "../../lib/apps/compose/read.ts";
import { shellWord } from "../../lib/apps/compose/shellWords.ts";
import { ownCommand } from "../../lib/output/advice.ts";
import { onOneLine } from "../../lib/output/printable.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";

interface Source extends ParsedProject, Pick<ImportOptions, "stack" | "isDeployed" | "engine"> {
  /** The Compose files. */
  readonly files: readonly string[];
}

const ofAllApps = [
  "all services: containers get other host names, always restart, cannot gain privileges, and must become healthy.",
  "all services: files that a container has written outside its volumes stay behind. `docker diff CONTAINER` lists them.",
  "all services: old and new containers overlap in a release, so a scheduler may fire twice. stopFirst or unshared volumes prevent that.",
];

const unknownEnvFiles =
  "env_file: this Compose does not say which files it has read. Check that none is outside the project, or install a current version.";

/** `needsAction` says whether the user has to decide something, or to copy data. */
export function importReport(source: Source, imported: ImportedStack) {
  const leftOut = leftOutServices(source, imported);
  const linesOf = (level: ImportNote["level"]) => [
    ...leftOut.flatMap((service) => (service.level === level ? service.text : [])),
    ...noteLines(imported.notes.filter((note) => note.level === level)),
  ];
  const unseen = unseenProject(source);
  const decisions = [...unnamedFiles(source), ...linesOf("decision")];
  if (!source.listsEnvFiles) decisions.push(unknownEnvFiles);
  const warnings = [...(imported.hasData ? unseen : []), ...linesOf("warning")];
  const others = [...(imported.hasData ? [] : unseen), ...linesOf("note")];
  const text = [
    list("Decide before you start, or the site may break or lose data:", decisions),
    list("Warnings:", warnings),
    decisions.length + warnings.length > 0 ? hintsFor(source) : "",
    stepsOf(source, imported),
    list("What else differs from Compose:", [...others, ...ofAllApps]),
  ].join("");
  return {
    text,
    needsAction: decisions.length > 0 || imported.moves.some(({ isMissing }) => !isMissing),
  };
}

/** How to do what several decisions ask for. */
function hintsFor({ stack, isDeployed }: Source): string {
  const again = isDeployed ? "" : `To import again, first delete ${stackFileOf(stack)}. `;
  return (
    `\n${again}To relax a policy, add \`"NAME": "advisory"\` to policy/config/${stack}.json. ` +
    'If you create that file, start from `{ "neighbour-table": "advisory", "protected": "disabled" }`.'
  );
}

/** The services that the stack lacks. That matters if one runs, or if Compose would run it on a volume that is left behind. */
function leftOutServices(
  { project, disabled, engine, isDeployed }: Source,
  { moves }: ImportedStack,
) {
  const running = (isDeployed ? [] : (engine?.containers ?? []))
    .filter(({ service, inspected }) => inspected.State.Running && !project.services?.[service])
    .map(({ service }) => service);
  return [...new Set([...Object.keys(disabled), ...running])].map((service) => {
    const old = (disabled[service]?.volumes ?? [])
      .map(({ source = "" }) => volumeNameOf(project, source))
      .filter((name) => moves.some(({ from }) => from === name));
    const sentences = [
      service in disabled
        ? "is left out, since only a profile enables it. COMPOSE_PROFILES selects profiles."
        : "is left out, since the Compose file does not have it.",
      ...(running.includes(service) ? ["It runs now, and the commands below stop it."] : []),
      ...(old.length > 0
        ? [`Under Compose it would keep using the old data in ${old.join(", ")}.`]
        : []),
    ];
    const level = sentences.length > 1 ? "decision" : "note";
    return { text: `${service}: ${sentences.join(" ")}`, level };
  });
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
    .flatMap(filesOf)
    .filter((used) => !files.some((file) => basename(file) === basename(used)))
    .map((used) => `${project.name}: was started with ${used}. Import again with that file.`);
}

/** The containers are kept, since only they lead to their anonymous volumes. */
function stepsOf(source: Source, { moves, tags }: ImportedStack): string {
  const { program, project, stack, isDeployed } = source;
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
  const when =
    source.engine?.containers.length === 0 && moves.every(({ isMissing }) => isMissing)
      ? "Only if the project ran elsewhere"
      : "Before the first start";
  const title = `${when}, retire Compose's containers${moves.length > 0 ? " and copy their data" : ""}, on the Docker host:`;
  const revival = revivalOf(source, compose);
  const rollback = ` To go back, run ${own("stop")} and \`${revival}\`.${moves.length > 0 ? " What the stack has written to its volumes stays behind." : ""}`;
  // Compose still has the ports, which any other preview would refuse.
  const preview = ownCommand("preview", `--offline --stack ${stack}`);
  const first = `\n\nRead the file, and run ${preview} before you stop anything.`;
  return `${first}${list(title, commands, "    ")}\n\nThen run ${own("start")}.${revival && onOneLine(rollback)}`;
}

/**
 * The command that undoes the retirement; empty without containers. `up` would create new ones, from whatever the tags and
 * the variables are by then.
 */
function revivalOf({ project, engine }: Source, compose: string): string {
  const all = engine?.containers ?? [];
  if (all.length === 0) return "";
  const policies = Map.groupBy(all, ({ service, inspected }) => {
    const { Name, MaximumRetryCount: retries } = inspected.HostConfig.RestartPolicy;
    // The container may have been retired already.
    if (["", "no"].includes(Name)) return project.services?.[service]?.restart ?? "no";
    return retries ? `${Name}:${retries}` : Name;
  });
  policies.delete("no");
  const updates = [...policies].map(
    ([policy, containers]) =>
      `docker update ${[`--restart=${policy}`, ...containers.map(({ name }) => name)].map(shellWord).join(" ")}`,
  );
  // A profile's service that has exited may be a tool, such as one that restores a dump.
  const wanted = all.filter(
    ({ service, inspected }) => inspected.State.Running || project.services?.[service],
  );
  const services =
    wanted.length < all.length ? new Set(wanted.map(({ service }) => shellWord(service))) : [];
  // Compose starts the services in their order, but refuses if a dependency's container has been removed.
  const isComplete = Object.keys(project.services ?? {}).every((name) =>
    all.some(({ service }) => service === name),
  );
  const start = isComplete
    ? [`${compose} start`, ...services]
    : ["docker start", ...wanted.map(({ name }) => shellWord(name))];
  return [...updates, start.join(" ")].join(" && ");
}

/** What holds for several services is said once. */
function noteLines(notes: readonly ImportNote[]): string[] {
  return [...Map.groupBy(notes, ({ text }) => text)].map(
    ([text, same]) => `${[...new Set(same.map(({ service }) => service))].join(" + ")}, ${text}`,
  );
}

/** A paragraph that begins with an empty line; empty if there are no items. */
export function list(title: string, items: readonly string[], marker = "  - "): string {
  const lines = [...new Set(items)].map((item) => marker + onOneLine(item));
  return lines.length === 0 ? "" : `\n\n${title}\n${lines.join("\n")}`;
}
