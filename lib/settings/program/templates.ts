/** The setting `templates` of a workload: files that each member renders from the member list. */
import { normalize } from "node:path/posix";
import { dataFolder } from "../../serf/config.ts";
import { isMap } from "../../system/json.ts";
import { argumentList } from "./commands.ts";
import { reservedPathAt } from "./memberPaths.ts";
import { isPrivateFile } from "./privateFiles.ts";
import { isAtOrBelow } from "../values/paths.ts";
import { flag, json, optionalText, readAll, type Setting, type Values } from "../values/kinds.ts";
import { matching, quote, type Report, type SettingsReader } from "../values/reader.ts";
import { usesMemberList } from "./templateText.ts";

const source = {
  description: "The local file with the template, in the language of Go's text/template",
  allowed: "the path of a file, for example ./haproxy.cfg.tmpl",
  parse: matching(/./),
  sharing: "printAndCopy",
} as const;

const signals = ["SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGWINCH"];

const restart = "restart";

const change =
  "the members render the file again and reload the workload, or are replaced if reload is restart";

const command = (description: string) =>
  argumentList({
    description,
    argument: "string | readonly string[]",
    meaning: "none",
    change,
    sharing: "copyOnly",
  });

export const templateSettings = {
  source: {
    ...optionalText({ ...source, meaning: "none; it must be set", change }),
    read: (reader, key) => reader.readRequired(key, source) ?? "",
  } satisfies Setting<string>,
  check: command(
    "A command that gets the path of a new file as its last argument, and exits with 0 if the file may be used",
  ),
  reload: command(
    `What makes the workload read a changed file, either a command or one of the signals ${signals.join(", ")}. With restart, an edit of the template replaces the members`,
  ),
  once: flag(false, {
    description:
      "Whether the file is left alone once it is written, for a program that keeps its state there",
    change,
    sharing: "printAndCopy",
  }),
};

export interface Template extends Values<typeof templateSettings> {
  /** The path of the file in the container. */
  readonly target: string;
  /** The content of `source`; see {@link withTemplateTexts}. */
  readonly text: string;
}

/** Whether an edit of the template replaces the members. */
export function restartsWorkload({ reload }: Template): boolean {
  return reload.length === 1 && reload[0] === restart;
}

/** The template as the members get it, to whom `restart` would be a command. */
export function forMembers(template: Template): Template {
  return restartsWorkload(template) ? { ...template, reload: [] } : template;
}

export const templatesSetting = json<readonly Template[]>("object", {
  argument: "Readonly<Record<string, SerfTemplateArgs>>",
  description: "Files that each member renders from the member list, and keeps up to date",
  allowed: "a map from absolute paths in the container to maps with source, check, reload and once",
  change,
  read: (reader, key) => {
    const entries = reader.within(key, "a map from absolute paths to maps with source");
    return Object.keys(entries.values)
      .sort()
      .flatMap((target) => readTemplate(entries, target));
  },
  sharing: "printAndCopy",
  each: {
    sharing: "printAndCopy",
    parts: templateSettings,
    copyAs: (template) =>
      isMap(template) && isPrivateFile(template["source"]) ? undefined : template,
  },
});

function readTemplate(entries: SettingsReader, target: string): Template[] {
  const targetError = whyNoTarget(target);
  if (targetError !== undefined) {
    entries.report(
      `${entries.prefix.slice(0, -1)} has the path ${quote(target)}, but ${targetError}`,
    );
    return [];
  }
  const reader = entries.within(target, "a map with source, and optionally check, reload and once");
  if (reader.errors.length > 0) return [];
  const template = readAll(templateSettings, reader);
  reader.refuseOthers(Object.keys(templateSettings));
  const [program = "", ...args] = template.reload;
  const looksLikeSignal =
    /^(SIG.*|[A-Z]+\d?|\d+)$/.test(program) ||
    /^(sig)?(hup|int|quit|term|usr[12]|winch)$/i.test(program);
  if (looksLikeSignal && args.length === 0 && !signals.includes(program))
    reader.refuse(
      "reload",
      program,
      `a command, or one of the signals ${signals.join(", ")}, or ${restart}`,
    );
  return reader.errors.length > 0 ? [] : [{ ...template, target, text: "" }];
}

function whyNoTarget(path: string): string | undefined {
  if (!/^\/\P{Cc}*[^/\p{Cc}]$/u.test(path) || normalize(path) !== path)
    return `a path must be absolute and name a file, without . or .., for example ${dataFolder}/haproxy.cfg`;
  const reserved = path.startsWith(`${dataFolder}/`) ? undefined : reservedPathAt(path);
  return reserved && `the stack itself uses ${reserved} in a member; choose another path`;
}

/** In kB. They reach a helper script in one environment variable, which Linux limits to twice as much. */
const maxTotalSize = 64;

interface TemplateGroup {
  readonly name: string;
  readonly workload?: {
    readonly templates: readonly Template[];
    readonly files: Readonly<Record<string, string>>;
    readonly joinFirst: boolean;
  };
}

/**
 * Reads the templates' sources, and reports those that are unusable or conflict.
 *
 * @param readText returns undefined if there is no such file, or if it is not text.
 */
export function withTemplateTexts<Group extends TemplateGroup>(
  groups: readonly Group[],
  readText: (path: string) => string | undefined,
  report: Report,
): Group[] {
  const completed = groups.map((group) => {
    const { name, workload } = group;
    if (workload === undefined) return group;
    const templates = workload.templates.map((template) => {
      const { target, source } = template;
      const setting = `groups.${name}.workload.templates.${target}`;
      const text = readText(source)?.replace(/^\ufeff/, "");
      if (text === undefined)
        report(
          `${setting}.source is ${source}, but that file is missing or is not in UTF-8; correct the path, or save it in UTF-8`,
        );
      const other = [
        ...Object.keys(workload.files).filter((path) => isAtOrBelow(path, target)),
        ...workload.templates
          .map((each) => each.target)
          .filter((path) => path.startsWith(`${target}/`)),
      ][0];
      if (other !== undefined)
        report(`${setting} is a file, but the workload also has ${other}; remove one of them`);
      return { ...template, text: text ?? "" };
    });
    // Otherwise the workload would start with files that list no other member.
    const joinFirst = workload.joinFirst || templates.some(({ text }) => usesMemberList(text));
    return { ...group, workload: { ...workload, templates, joinFirst } };
  });
  const all = completed.flatMap(({ workload }) => workload?.templates ?? []);
  const size = Buffer.byteLength(JSON.stringify(all)) / 1024;
  if (size > maxTotalSize)
    report(
      `groups has templates of ${Math.ceil(size)} kB, but must have at most ${maxTotalSize} kB in total; move the parts ` +
        "that never change into a file of their own, with files",
    );
  return completed;
}
