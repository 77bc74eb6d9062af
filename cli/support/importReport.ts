/** What an import tells its user: first what needs a decision, then how to move the data, then the rest. */
import type { ImportNote } from "../../lib/apps/compose/conversion.ts";
import type { ImportedStack } from "../../lib/apps/compose/convert.ts";
import { moveCommand } from "../../lib/apps/compose/dataMoves.ts";
import type { ParsedProject } from "../../lib/apps/compose/read.ts";
import { onOneLine } from "../../lib/host/printable.ts";

export interface ImportReport {
  readonly text: string;
  readonly needsDecision: boolean;
}

const ofAllApps =
  "all services: a container has a host name of the stack's, always restarts, cannot gain privileges as with sudo, and has to be healthy for a start to succeed.";

const unknownEnvFiles =
  "env_file: this Compose does not say which files it has read. Check that none is outside the project, or install version 2.35 or newer.";

export function importReport(parsed: ParsedProject, imported: ImportedStack): ImportReport {
  const { notes, moves, takesOverFolders } = imported;
  const linesOf = (needsDecision: boolean) =>
    noteLines(notes.filter((note) => note.needsDecision === needsDecision));
  const decisions = [...linesOf(true), ...(parsed.listsEnvFiles ? [] : [unknownEnvFiles])];
  const disabled = parsed.disabled.map(
    (service) =>
      `${service}: is left out, since only a profile enables it. COMPOSE_PROFILES selects profiles.`,
  );
  const stop = `${parsed.program} --project-name ${parsed.project.name} stop`;
  const commands = moves.length > 0 || takesOverFolders ? [stop, ...moves.map(moveCommand)] : [];
  const purpose =
    moves.length > 0
      ? "To copy the data, run this on the Docker host before the first start. A copy fails if its volume is not empty:"
      : "Run this on the Docker host before the first start, or Compose and the stack write to the same folders:";
  const text = [
    list("Decide before you start, or the site may break or lose data:", decisions),
    list(purpose, commands, "    "),
    list("What else differs from Compose:", [...linesOf(false), ...disabled, ofAllApps]),
  ].join("");
  return { text, needsDecision: decisions.length > 0 };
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
