/** Reads the folder of the setting `handlerFolder` as members get it, in a volume or in an image. */
import { createHash } from "node:crypto";
import {
  accessSync,
  constants,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, isAbsolute, join, relative } from "node:path";
import { UserError } from "../../system/errors.ts";
import { decodedText, filesBelow, isWithin, realPath, sizeOf } from "../../system/localFiles.ts";
import { onOneLine } from "../../output/printable.ts";
import type { ArchiveEntry } from "../archive.ts";
import { ignoreRules } from "./buildContext.ts";

/** What editors, file managers and tools leave beside a script. It differs between checkouts, and changes during an `up`. */
export const litter =
  /(^|\/)([^/]*(~|\.kate-swp|___jb_(tmp|old)___|:Zone\.Identifier)|\.[^/]+\.sw[a-p]|#[^/]*#|\.(#|_|~lock\.)[^/]*|\.DS_Store|Thumbs\.db|desktop\.ini|__pycache__|\.git)(\/|$)/;

/** The paths are relative to the folder. */
interface Listing {
  readonly files: string[];
  /** The links that stay links, since members get their targets too, with those targets. */
  readonly links: Map<string, string>;
  /** All other links. Members get a copy of what they lead to. */
  readonly outwardLinks: string[];
  readonly errors: string[];
}

export function listHandlerFolder(folder: string): Listing {
  const listing: Listing = { files: [], links: new Map(), outwardLinks: [], errors: [] };
  const rules = ignoreRules(folder);
  const isLeftOut = (path: string) => litter.test(path) || rules.isIgnored(path);
  const refuse = (path: string, problem: string) =>
    listing.errors.push(
      onOneLine(
        `handlerFolder has ${join(folder, path)}, which ${problem}, or exclude it in ${join(folder, ".dockerignore")}`,
      ),
    );
  const addFile = (path: string) => {
    try {
      accessSync(join(folder, path), constants.R_OK);
      listing.files.push(path);
    } catch {
      refuse(path, "cannot be read; correct its permissions");
    }
  };
  /** @param roots the real paths of the folder and of the linked folders that lead here, by their paths in the listing. */
  const addFolder = (start: string, roots: ReadonlyMap<string, string>) => {
    const skips = (path: string) => litter.test(path) || rules.skips(join(start, path));
    for (const name of filesBelow(join(folder, start), skips)) {
      const path = join(start, name);
      if (isLeftOut(path)) continue;
      if (lstatSync(join(folder, path), { throwIfNoEntry: false })?.isSymbolicLink())
        addLink(path, roots);
      else addFile(path);
    }
  };
  const addLink = (path: string, roots: ReadonlyMap<string, string>) => {
    const source = join(folder, path);
    const real = realPath(source) ?? "";
    const [start, root] = [...roots].find(([, root]) => real && isWithin(real, root)) ?? [];
    const target = root && join(start!, relative(root, real));
    if (target && (target === "." || !isLeftOut(target))) {
      listing.links.set(path, relative(dirname(path), target) || ".");
      return;
    }
    listing.outwardLinks.push(path);
    const problem = linkProblem(source, real, [...roots.values()]);
    if (problem !== undefined) refuse(path, `is a link to ${readlinkSync(source)}${problem}`);
    else if (sizeOf(source) === "folder") addFolder(path, new Map([...roots, [path, real]]));
    else addFile(path);
  };
  addFolder(".", new Map([[".", realPath(folder)!]]));
  return listing;
}

/** Why members cannot get a copy of a link's target, as the middle of a sentence. */
function linkProblem(link: string, real: string, roots: readonly string[]): string | undefined {
  if (sizeOf(link) === undefined) return ", where there is no file or folder; correct it";
  if (roots.some((root) => isWithin(root, real)))
    return ", a folder that contains it; link to a subfolder";
  // It may mean a file of the image, as in Python's virtual environments.
  if (isAbsolute(readlinkSync(link)) && !isWithin(real, realPath(".")!))
    return ", a path of this machine; make the link relative, call the image's file from a script";
  return undefined;
}

/** @throws UserError if the folder has something that members cannot get. */
export function readHandlerFolder(folder: string): ArchiveEntry[] {
  const { files, links, errors } = listHandlerFolder(folder);
  if (errors.length > 0) throw new UserError(errors.join("\n"));
  return [
    ...files.map((path) => ({ path, ...readFile(join(folder, path)) })),
    ...[...links].map(([path, link]) => ({ path, link, content: Buffer.alloc(0) })),
  ];
}

/** Adds the files to another folder, for a build. */
export function writeHandlerFolder(folder: string, destination: string): void {
  for (const { path, content, mode, link } of readHandlerFolder(folder)) {
    const target = join(destination, path);
    mkdirSync(dirname(target), { recursive: true });
    if (link === undefined) writeFileSync(target, content, { mode });
    else symlinkSync(link, target);
  }
}

/** Members run as other users, whatever the umask of the checkout. */
function readFile(source: string): Pick<ArchiveEntry, "content" | "mode"> {
  const content = readFileSync(source);
  const isUtf16 = /^(fffe|feff)/.test(content.toString("hex", 0, 2));
  const inUtf8 = isUtf16 ? Buffer.from(decodedText(source) ?? "\0") : content;
  // Latin-1 keeps every byte.
  const text = inUtf8.includes(0)
    ? undefined
    : inUtf8.toString("latin1").replace(/^\xef\xbb\xbf/, "");
  // Windows has no executable bit.
  const isExecutable = (statSync(source).mode & 0o100) !== 0 || text?.startsWith("#!") === true;
  const isScript = text !== undefined && (isExecutable || /\.(sh|bash|env)$/.test(source));
  return {
    content: isScript ? Buffer.from(withoutCrlf(text), "latin1") : content,
    mode: isExecutable ? 0o755 : 0o644,
  };
}

/** `RepairScript` in docker/member does this for the scripts of an image. Both pass test/support/scriptCases.json. */
function withoutCrlf(script: string): string {
  // A script that has a CR only in between means it.
  const ends = [script.indexOf("\n"), script.lastIndexOf("\n")];
  return ends.some((end) => script[end - 1] === "\r") ? script.replaceAll("\r\n", "\n") : script;
}

/** 12 hexadecimal digits, the same for the files of this machine and for their copy in a volume. */
export function hashFiles(files: readonly ArchiveEntry[]): string {
  const hash = createHash("sha256");
  const sorted = files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
  for (const { path, content, mode = 0, link } of sorted)
    hash.update(JSON.stringify([path, link ?? mode & 0o777, content.length])).update(content);
  return hash.digest("hex").slice(0, 12);
}
