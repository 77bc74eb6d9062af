/** The files that an image is built from. */
import dockerignore from "@balena/dockerignore";
import { createHash } from "node:crypto";
import { existsSync, lstatSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { filesBelow } from "../../system/localFiles.ts";

export interface ImageSource {
  /** The folder as the user wrote it; it may begin with `~/`. */
  readonly context: string;
  /** Relative to the context. Default: `Dockerfile`. */
  readonly dockerfile?: string | undefined;
  /** The stage that becomes the image. Default: the last one. */
  readonly target?: string | undefined;
  readonly args: Readonly<Record<string, string>>;
  /** The names of the secrets that the build may mount. Default: none. */
  readonly secrets?: readonly string[] | undefined;
  /** SSH agents and keys, each as `ID` or `ID=PATH`. Default: none. */
  readonly ssh?: readonly string[] | undefined;
  /** Whether the image follows the tags of its base images. Default: no. */
  readonly pull?: boolean | undefined;
  /** With `pull`, the digests of those tags, as far as they are known. */
  readonly bases?: Readonly<Record<string, string>> | undefined;
}

/**
 * 12 hexadecimal digits, the same for the same inputs on every machine, wherever the folder is.
 *
 * @param files default: all that are sent to the engine.
 */
export function hashBuild(
  contextDir: string,
  buildArgs: Readonly<Record<string, string>>,
  { dockerfile, target, bases }: Pick<ImageSource, "dockerfile" | "target" | "bases"> = {},
  files = contextFiles(contextDir, dockerfile),
): string {
  const hash = createHash("sha256");
  // The length before each part keeps, for example, "ab" + "c" different from "a" + "bc".
  const add = (part: string | Buffer) => hash.update(`${part.length}:`).update(part);
  for (const file of files) {
    const path = join(contextDir, file);
    const stat = lstatSync(path);
    const isLink = stat.isSymbolicLink();
    add(file);
    const fileKind = stat.mode & 0o100 ? "executable" : "plain";
    add(isLink ? "link" : fileKind);
    add(isLink ? readlinkSync(path) : readFileSync(path));
  }
  const argNames = Object.keys(buildArgs).sort();
  const options = [
    ...argNames.map((name) => [name, buildArgs[name]] as const),
    // No build argument can have these names.
    ...Object.entries({
      "--file": dockerfile,
      "--target": target,
      "--pull": bases && JSON.stringify(bases),
    }),
  ];
  for (const part of options.filter(([, value]) => value !== undefined).flat()) add(part!);
  return hash.digest("hex").slice(0, 12);
}

/**
 * The files and symlinks that are sent to the engine for a build, relative to the folder. Symlinks are not followed.
 * BuildKit prefers a Dockerfile-specific ignore file, which the legacy builder does not support
 * (https://docs.docker.com/build/concepts/context/#filename-and-location), so a file counts if either builder sends it.
 */
export function contextFiles(dir: string, dockerfile = "Dockerfile"): string[] {
  const { isIgnored, skips } = ignoreRules(dir, dockerfile);
  return filesBelow(dir, skips).filter((file) => file === dockerfile || !isIgnored(file));
}

export function ignoreRules(dir: string, dockerfile = "Dockerfile") {
  const specificIgnoreFile = join(dir, `${dockerfile}.dockerignore`);
  const texts = [
    join(dir, ".dockerignore"),
    ...(existsSync(specificIgnoreFile) ? [specificIgnoreFile] : []),
  ].map((list) => (existsSync(list) ? readFileSync(list, "utf8") : ""));
  const lists = texts.map((text) => dockerignore.default({ ignorecase: false }).add(text));
  const isIgnored = (path: string) => lists.every((list) => list.ignores(path));
  // An ignored folder such as node_modules is not read, unless an exception could bring a file in it back.
  const hasExceptions = texts.some((text) => /^\s*!/m.test(text));
  const skips = (folder: string) =>
    !hasExceptions && !dockerfile.startsWith(`${folder}/`) && isIgnored(folder);
  return { isIgnored, skips };
}
