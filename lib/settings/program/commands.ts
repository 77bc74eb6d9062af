/** Settings that are commands: a list of arguments, or one string. */
import { parseJson } from "../../system/json.ts";
import { texts } from "../values/strings.ts";
import type { Described, Setting } from "../values/kinds.ts";
import type { Form } from "../values/reader.ts";

type Command = readonly string[];

/** A command whose string form is split into arguments, as in Docker Compose. */
export function argumentList(described: Described): Setting<Command> {
  return command(described, {
    allowed: "a list of strings, or one string with balanced quotes",
    parse: splitArguments,
    refusal: () => 'no shell runs it, so quote any of & | ; < >, or write [sh, -c, "COMMAND"]',
  });
}

/** The value of `checkCommand` that turns the image's HEALTHCHECK off. */
export const noCheck = "none";

/** The value of a workload's `checkCommand` that asks for the image's HEALTHCHECK; see docker/member/internal/workload/check.go. */
export const imageCheck = "image";

/**
 * A command whose string form is run by a shell, like the health checks of Docker.
 *
 * @param keywords the strings that are no commands.
 */
export function shellCommand(described: Described, keywords = [noCheck]): Setting<Command> {
  return command(described, {
    allowed: `a list of strings, one string for the image's /bin/sh, or ${keywords.join(" or ")}`,
    parse: (text) => (keywords.includes(text) ? [text] : ["/bin/sh", "-c", text]),
  });
}

function command(described: Described, stringForm: Form<Command>): Setting<Command> {
  const list = texts({ ...described, allowed: stringForm.allowed });
  return {
    ...list,
    read: (reader, key) => {
      const value = reader.values[key];
      const isString = typeof value === "string" && !Array.isArray(parseJson(value));
      return isString && value !== "" ? reader.read(key, [], stringForm) : list.read(reader, key);
    },
  };
}

/** A part of a word: in single quotes, in double quotes, an escaped character, or a plain one. */
const part = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)|([^\s'"\\;|&<>])/gs;

const word = new RegExp(`(?:${part.source})+`, "gs");

/**
 * Splits a string by the quoting rules of a POSIX shell, and expands nothing. The packages shlex and shellwords both
 * lose backslashes in single quotes.
 *
 * @returns undefined if a quote is not closed, or if the string has an operator that only a shell understands.
 */
export function splitArguments(text: string): string[] | undefined {
  if (text.replaceAll(word, "").trim() !== "") return undefined;
  const unquote = (_: string, single?: string, double?: string, escaped?: string, plain?: string) =>
    single ?? double?.replaceAll(/\\(["\\$`])/g, "$1") ?? escaped ?? plain!;
  return (text.match(word) ?? []).map((quoted) => quoted.replaceAll(part, unquote));
}
