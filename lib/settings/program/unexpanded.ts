/** Refuses a command that names a variable although no shell reads it: the program would get `$PASSWORD` as its password. */
import { isMap, parseJson } from "../../system/json.ts";
import { splitArguments } from "./commands.ts";
import { type Program, type ProgramGroup, programsOf } from "./program.ts";

/** Every container has these, and a workload those that begin with `SERF_`. */
const givenVariable = /^(HOME|HOSTNAME|PATH|SERF_\w+)$/;

/**
 * Only a command that is written as one string counts. A list keeps its text.
 *
 * @param text the setting `groups`, as the user has written it.
 */
export function unexpandedErrors(
  text: string | undefined,
  groups: readonly ProgramGroup[],
): string[] {
  const written = partsOf(parseJson(text ?? ""));
  return groups.flatMap((group) =>
    programsOf([group]).flatMap(({ kind, setting, program }) =>
      errorsOf(setting, partsOf(written[group.name])[kind], program),
    ),
  );
}

const partsOf = (value: unknown) => (isMap(value) ? value : {});

function errorsOf(setting: string, written: unknown, program: Program): string[] {
  const isVariable = (name: string) =>
    Object.hasOwn({ ...program.environment, ...program.secretEnvironment }, name) ||
    givenVariable.test(name);
  return commandsIn(written).flatMap(([key, text]) => {
    if (typeof text !== "string" || Array.isArray(parseJson(text))) return [];
    const before = key === "command" || key === "release" ? program.entrypoint : [];
    const names = literalWords(before, splitArguments(text) ?? []).flatMap((word) =>
      [...word.matchAll(/\$\{?([A-Za-z_]\w*)/g)].map(([, name]) => name!),
    );
    const name = names.find(isVariable);
    // The message omits the command, which may have a password.
    return name === undefined
      ? []
      : `${setting}.${key} has $${name}, but no shell runs it, so the program would get that text; write ` +
          '[sh, -c, "exec COMMAND"], or a list of arguments to keep the text';
  });
}

function commandsIn(written: unknown): [key: string, value: unknown][] {
  const { command, entrypoint, release, templates } = partsOf(written);
  const ofTemplates = Object.entries(partsOf(templates)).flatMap(([target, template]) =>
    ["check", "reload"].map((key): [string, unknown] => [
      `templates.${target}.${key}`,
      partsOf(template)[key],
    ]),
  );
  return [...Object.entries({ command, entrypoint, release }), ...ofTemplates];
}

/** All words but the script of a shell, which follows an option such as `-c` or `-ec`. */
function literalWords(before: readonly string[], words: readonly string[]): string[] {
  const all = [...before, ...words];
  const shell = all.findIndex((word) => /(^|\/)((ba|da|a|k|z)?sh|su|runuser)$/.test(word));
  const option = all.findIndex((word, index) => index > shell && /^-[a-z]*c$/.test(word));
  const script = shell >= 0 && option >= 0 ? option + 1 : -1;
  return words.filter((_, index) => before.length + index !== script);
}
