/** Checks the links, commands, configuration keys and paths in a document against the project. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import type { ParserOptions } from "prettier";
import { parsers } from "prettier/plugins/markdown";
import { parse } from "yaml";

/** A part of a document (https://github.com/syntax-tree/mdast). */
interface Part {
  readonly type: string;
  readonly value?: string;
  readonly url?: string;
  readonly lang?: string | null;
  readonly position: { readonly start: { readonly line: number } };
  readonly children?: readonly Part[];
}

/** A cache of parsed documents, since a document is the target of many links. */
const parsed = new Map<string, readonly Part[]>();

/** The parts of a document of these types, however deep. */
function partsOf(markdown: string, ...types: readonly string[]): Part[] {
  const within = (part: Part): Part[] => [part, ...(part.children ?? []).flatMap(within)];
  const parts =
    parsed.get(markdown) ?? within(parsers.markdown.parse(markdown, {} as ParserOptions) as Part);
  parsed.set(markdown, parts);
  return parts.filter(({ type }) => types.includes(type));
}

/** The inline code, also in comments, each on one line. */
function inlineCodeIn(markdown: string): string[] {
  const comments = partsOf(markdown, "html").flatMap(({ value }) => value!.match(/`[^`]+`/g) ?? []);
  const codes = [...partsOf(markdown, "inlineCode").map(({ value }) => value!), ...comments];
  return codes.map((code) => code.replaceAll("`", "").replaceAll(/\s+/g, " "));
}

/** The blocks of code, fenced or indented. */
export function codeBlocksIn(markdown: string) {
  return partsOf(markdown, "code").map(({ value = "", lang, position }) => ({
    text: value,
    language: lang ?? undefined,
    line: position.start.line,
  }));
}

/** All code, with continued lines joined. */
function codeIn(markdown: string): string[] {
  const blocks = partsOf(markdown, "code").flatMap(({ value }) =>
    value!.replaceAll(/\\\n\s*/g, " ").split("\n"),
  );
  return [...blocks, ...inlineCodeIn(markdown)];
}

/** The anchors of a document's headings, as GitHub generates them. */
function anchorsOf(markdown: string): Set<string> {
  const counts = new Map<string, number>();
  const textOf = ({ value, children = [] }: Part): string => value ?? children.map(textOf).join("");
  const anchors = partsOf(markdown, "heading").map((heading) => {
    const text = textOf(heading).toLowerCase();
    const slug = text.replaceAll(/[^\p{L}\p{N}\p{M}_ -]/gu, "").replaceAll(" ", "-");
    const count = counts.get(slug) ?? 0;
    counts.set(slug, count + 1);
    return count === 0 ? slug : `${slug}-${count}`;
  });
  return new Set(anchors);
}

/**
 * The broken links within the project.
 *
 * @param file the document's path, relative to the project's folder.
 */
export function linkErrors(file: string, markdown: string): string[] {
  return partsOf(markdown, "link", "image", "definition").flatMap(({ url: link = "" }) => {
    if (/^[a-z][a-z+.-]*:/.test(link)) return [];
    const [path = "", anchor] = link.split("#");
    const target = path === "" ? file : normalize(join(dirname(file), decodeURI(path)));
    const isOwn = target === normalize(file);
    if (!isOwn && !existsSync(target)) return [`${link}: there is no ${target}`];
    if (anchor === undefined) return [];
    if (!target.endsWith(".md")) return [`${link}: ${target} has no anchors`];
    const text = isOwn ? markdown : readFileSync(target, "utf8");
    return anchorsOf(text).has(anchor) ? [] : [`${link}: ${target} has no heading #${anchor}`];
  });
}

/** The files of the project that a document links to. */
export function linkedFiles(file: string, markdown: string): string[] {
  return partsOf(markdown, "link").map(({ url }) =>
    normalize(join(dirname(file), url!.replace(/#.*/, ""))),
  );
}

/** Scripts that npm runs without the word `run`. */
const scriptCommands = ["start", "stop", "test", "restart"];

/** Other npm commands that the documents mention. */
const npmCommands = ["ci", "install", "pack"];

/** The npm scripts in a document that do not exist. */
export function commandErrors(
  markdown: string,
  scripts: Readonly<Record<string, string>>,
): string[] {
  return codeIn(markdown).flatMap((code) =>
    [...code.matchAll(/\bnpm (run )?(?:--\S+ )*([\w:-]+)/g)].flatMap(
      ([command, run, name = ""]) => {
        const isScript = name in scripts && (run !== undefined || scriptCommands.includes(name));
        const isKnown = isScript || (run === undefined && npmCommands.includes(name));
        return isKnown ? [] : [`${command}: package.json has no such script`];
      },
    ),
  );
}

/** Options of `config set` that take a value. */
const optionsWithValue = ["--stack", "-s", "--type", "--config-file", "--cwd", "-C"];

/** The unknown configuration keys in a document: in `config set KEY`, and as `serf:KEY:` in a file. */
export function settingErrors(markdown: string, declared: Readonly<Record<string, unknown>>) {
  const keys = codeIn(markdown).flatMap((code) => [
    ...[...code.matchAll(/\bconfig set\s+(.*)/g)].map(([, rest = ""]) => keyIn(rest)),
    ...[...code.matchAll(/(?<![\w:])serf:(\w+):(?=\s|$)/g)].map(([, key]) => key!),
  ]);
  return keys.flatMap((key) => (key in declared ? [] : [`${key}: Pulumi.yaml has no such key`]));
}

/** The key in the arguments of `config set`, without the project and without a path inside the value. */
function keyIn(args: string): string {
  const words = args.split(/\s+/);
  while (words[0]?.startsWith("-")) words.splice(0, optionsWithValue.includes(words[0]) ? 2 : 1);
  return (words[0] ?? "").replace(/^'?(serf:)?/, "").replace(/[.[].*$/, "");
}

/** The keys declared in Pulumi.yaml. */
export function declaredSettings(): Readonly<Record<string, unknown>> {
  const { config } = parse(readFileSync("Pulumi.yaml", "utf8")) as {
    readonly config: Readonly<Record<string, unknown>>;
  };
  return config;
}

/** The missing paths: in inline code, starting with a folder of the project. */
export function pathErrors(markdown: string): string[] {
  const folders = readdirSync(".", { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !/^(\.|node_modules$)/.test(entry.name))
    .map(({ name }) => name);
  const words = inlineCodeIn(markdown).flatMap((code) => code.split(/[\s=,;()'"]+/));
  return words.flatMap((word) => {
    const path = word.replace(/^\.\//, "").replace(/[.:]$/, "");
    const [folder = "", ...rest] = path.split("/");
    if (rest.length === 0 || !folders.includes(folder)) return [];
    // For a pattern, check only the part before it.
    const fixed = /[*{<]/.test(path) ? dirname(path.replace(/[*{<].*$/, "x")) : path;
    return existsSync(fixed) ? [] : [`${word}: there is no ${fixed}`];
  });
}
