/** The files that an image is built from. */
import dockerignore from "@balena/dockerignore";
import { createHash } from "node:crypto";
import {
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
} from "node:fs";
import { homedir } from "node:os";
import { join, relative, sep } from "node:path";
import { ownFolder } from "../../host/projectFiles.ts";

export interface ImageSource {
  /** The folder, as its user has written it; see {@link expandHome}. */
  readonly context: string;
  /** Below the folder. Default: `Dockerfile`. */
  readonly dockerfile?: string | undefined;
  /** The stage that becomes the image. Default: the last one. */
  readonly target?: string | undefined;
  readonly args: Readonly<Record<string, string>>;
  /** The names of the secrets that the build may mount. Default: none, as for the next. */
  readonly secrets?: readonly string[] | undefined;
  /** SSH agents and keys, each as `ID` or `ID=PATH`. */
  readonly ssh?: readonly string[] | undefined;
}

/** States have the path with `~`, which holds for every user. */
export function expandHome(path: string): string {
  return path.startsWith("~/") ? join(homedir(), path.slice(2)) : path;
}

/** 12 hexadecimal digits, the same for the same inputs on every machine, wherever the folder is. */
export function hashBuild(
  contextDir: string,
  buildArgs: Readonly<Record<string, string>>,
  { dockerfile, target }: Pick<ImageSource, "dockerfile" | "target"> = {},
): string {
  const hash = createHash("sha256");
  // The length before each part keeps, for example, "ab" + "c" different from "a" + "bc".
  const add = (part: string | Buffer) => hash.update(`${part.length}:`).update(part);
  for (const file of sentFiles(contextDir, dockerfile)) {
    const path = join(contextDir, file);
    const stat = lstatSync(path);
    const isLink = stat.isSymbolicLink();
    add(file);
    add(isLink ? "link" : stat.mode & 0o100 ? "executable" : "plain");
    add(isLink ? readlinkSync(path) : readFileSync(path));
  }
  const sorted = Object.keys(buildArgs).sort();
  const options = [
    ...sorted.map((name) => [name, buildArgs[name]] as const),
    // No argument has such a name.
    ...Object.entries({ "--file": dockerfile, "--target": target }),
  ];
  for (const part of options.filter(([, value]) => value !== undefined).flat()) add(part!);
  return hash.digest("hex").slice(0, 12);
}

/**
 * The files and links that the engine gets to build an image, with paths from the folder. A link is sent as a link, whatever
 * it leads to. BuildKit prefers the Dockerfile's own list of what to leave out, and the older builder does not know it
 * (https://docs.docker.com/build/concepts/context/#filename-and-location), so a file counts if one of them sends it.
 */
export function sentFiles(dir: string, dockerfile = "Dockerfile"): string[] {
  const own = join(dir, `${dockerfile}.dockerignore`);
  const lists = [join(dir, ".dockerignore"), ...(existsSync(own) ? [own] : [])].map((list) =>
    dockerignore
      .default({ ignorecase: false })
      .add(existsSync(list) ? readFileSync(list, "utf8") : ""),
  );
  return filesIn(dir)
    .filter((file) => file === dockerfile || lists.some((list) => !list.ignores(file)))
    .sort();
}

/** The files and links in a folder and below. Node.js itself sometimes follows a link, also one that leads in a circle. */
function filesIn(dir: string, below = ""): string[] {
  return readdirSync(join(dir, below), { withFileTypes: true }).flatMap((entry) => {
    const path = `${below}${entry.name}`;
    if (entry.isDirectory()) return filesIn(dir, `${path}/`);
    return entry.isFile() || entry.isSymbolicLink() ? [path] : [];
  });
}

/**
 * Finds a file with secrets of a deployment that an image built from a folder could get. Everybody who has the image has the
 * file, and each `up` would change the image.
 *
 * @param others files with secrets that the user keeps elsewhere, if they exist.
 * @returns its path from the folder, or undefined.
 */
export function secretFileIn(
  folder: string,
  others: readonly string[],
  dockerfile?: string,
): string | undefined {
  const place = realpathSync(folder);
  const project = realpathSync(".");
  const named = new Set(others.filter(existsSync).map((file) => realpathSync(file)));
  // They have the state, the passphrase and the agents: this project's folder, and that of Pulumi's own backends.
  const secretFolders = [ownFolder, ".pulumi"];
  return sentFiles(place, dockerfile).find((file) => {
    const path = join(place, file);
    // From the project: where that is itself does not matter.
    const parts = relative(project, path).split(sep);
    return named.has(path) || parts.some((part) => secretFolders.includes(part));
  });
}
