/** Errors in a stack's configuration file that Pulumi does not report. */
import { existsSync } from "node:fs";
import { isPair, parse, parseDocument, visit } from "yaml";
import { readYaml } from "../host/projectFiles.ts";
import { isMap } from "../host/json.ts";
import { table } from "./table.ts";

/** @throws UserError when the file is not in UTF-8. */
export function stackFileErrors(file: string): string[] {
  return existsSync(file) ? errorsIn(file, readYaml(file)) : [];
}

/** Other top-level keys are allowed: they may be the user's own, for example a map that `config` merges. */
export function errorsIn(file: string, text: string): string[] {
  let content: unknown;
  try {
    content = parse(text, { merge: true });
  } catch {
    // Pulumi reports invalid YAML.
  }
  if (!isMap(content)) return [];
  const misplaced = Object.keys(content)
    .filter((key) => key.includes(":") || key in table)
    .map(
      (key) =>
        `${file} has ${key} outside of its section config, where Pulumi ignores it; move it, indented, below the ` +
        "line `config:`",
    );
  return [...misplaced, ...respellingErrors(text)];
}

/** Errors for app values that Pulumi would alter, such as 007 to 7. Only the file has the original spelling. */
function respellingErrors(text: string): string[] {
  const errors: string[] = [];
  visit(parseDocument(text), {
    Scalar(key, { type, source = "" }, path) {
      const keys = path.filter(isPair).map((pair) => String(pair.key));
      const [section, setting = "", , app, kind = ""] = keys;
      const isText =
        section === "config" &&
        setting.replace("serf:", "") === "groups" &&
        app === "app" &&
        ["environment", "command"].includes(kind);
      if (key === "key" || !isText || type !== "PLAIN" || !isRespelled(source)) return;
      const entry = ["groups", ...keys.slice(2, 6)].join(".");
      errors.push(
        `${entry} has ${source}, which YAML takes for a number and spells differently; quote it`,
      );
    },
  });
  return errors;
}

/** Whether Go's YAML parser reads a string as an integer that it would print differently. */
function isRespelled(text: string): boolean {
  const isNumber =
    /^[-+]?(0x[\da-f_]+|0o?[0-7_]+|0b[01_]+|\d[\d_]*|\d[\d_]*(\.[\d_]*)?e[-+]?\d+)$/i.test(text);
  return isNumber && !/^(0|-?[1-9]\d*)$/.test(text);
}
