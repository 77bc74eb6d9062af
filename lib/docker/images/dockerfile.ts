/** What a Dockerfile needs of its builder. Source: https://docs.docker.com/reference/dockerfile/ */

export interface BuildKitFeature {
  /** For messages, for example `RUN --mount`. */
  readonly name: string;
  /** Whether the BuildKit in Docker 20.10 lacks it. */
  readonly isRecent: boolean;
}

/** The options that the legacy builder knows, and those that the BuildKit in Docker 20.10 adds. */
const legacyOptions = ["--from", "--chown"];
const earlyOptions = ["--mount", "--chmod"];

/** The feature that needs the newest builder; undefined if the legacy builder is enough. */
export function buildKitFeature(dockerfile: string): BuildKitFeature | undefined {
  const features = instructionsOf(dockerfile).flatMap(featuresOf);
  return features.find(({ isRecent }) => isRecent) ?? features[0];
}

/** The {@link basesOf} a Dockerfile that a tag names. */
export function taggedBases(dockerfile: string, args: Readonly<Record<string, string>>): string[] {
  return basesOf(dockerfile, args).filter((image) => !image.includes("@"));
}

/** The images in `FROM`, with the values of the build arguments. `FROM build` may name an earlier stage, which is left out. */
export function basesOf(dockerfile: string, args: Readonly<Record<string, string>>): string[] {
  const values = new Map<string, string>();
  const expand = (text: string) =>
    text
      .replaceAll(/["']/g, "")
      .replaceAll(
        /\$(\w+)|\$\{(\w+)(?::?-([^}]*))?\}/g,
        (written, bare?: string, braced?: string, fallback?: string) => {
          const value = values.get(bare ?? braced!);
          return value || (fallback ?? value ?? written);
        },
      );
  const stages = new Set<string>();
  const images = new Set<string>();
  for (const line of instructionsOf(dockerfile)) {
    // Only the arguments before the first stage count in FROM.
    const declared = stages.size === 0 ? /^\s*ARG\s(.*)/i.exec(line)?.[1] : undefined;
    for (const [, name = "", value = ""] of declared?.matchAll(/(\w+)(?:=(\S*))?/g) ?? [])
      values.set(name, args[name] ?? expand(value));
    const [, base, stage = ""] =
      /^\s*FROM\s+(?:--\S+\s+)*(\S+)(?:\s+AS\s+(\S+))?\s*$/i.exec(line) ?? [];
    if (base === undefined) continue;
    if (!stages.has(expand(base).toLowerCase())) images.add(expand(base));
    stages.add(stage.toLowerCase());
  }
  return [...images].filter((image) => image !== "scratch");
}

export function instructionsOf(dockerfile: string): string[] {
  return dockerfile
    .split(/\r?\n/)
    .filter((line) => !/^\s*(#|$)/.test(line))
    .join("\n")
    .replaceAll(/\\[ \t]*\n/g, "")
    .split("\n");
}

function featuresOf(instruction: string): BuildKitFeature[] {
  const [, keyword, options = "", rest = ""] =
    /^\s*(RUN|COPY|ADD)\s+((?:--\S+\s+)*)(.*)$/is.exec(instruction) ?? [];
  if (keyword === undefined) return [];
  const features = [...options.matchAll(/(?<!\S)--[a-z-]+/g)]
    .filter(([option]) => !legacyOptions.includes(option))
    .map(([option]) => ({
      name: `${keyword.toUpperCase()} ${option}`,
      isRecent: !earlyOptions.includes(option),
    }));
  // Inside quotes, `<<` is part of a string.
  const unquoted = rest.replaceAll(/(?<!<<-?)("(?:[^"\\]|\\.)*"|'[^']*')/g, "");
  const hasHeredoc = /(?<!\S)\d*<<-?["']?[a-zA-Z_]/.test(unquoted);
  return hasHeredoc ? [...features, { name: "a heredoc", isRecent: true }] : features;
}

/** The line `# syntax=IMAGE`, which counts only among the directives at the top. */
const syntaxDirective =
  /^(\uFEFF?(?:[ \t]*#[ \t]*\w+[ \t]*=.*\r?\n)*?)[ \t]*#[ \t]*syntax[ \t]*=[ \t]*(\S+).*/i;

/** The frontend image that the Dockerfile requests. */
export function frontendOf(dockerfile: string): string | undefined {
  return syntaxDirective.exec(dockerfile)?.[2];
}

/** The Dockerfile for BuildKit's built-in frontend. Other directives and line numbers are preserved. */
export function withoutFrontend(dockerfile: string): string {
  const [matched, before = ""] = syntaxDirective.exec(dockerfile) ?? [];
  if (matched === undefined) return dockerfile;
  const rest = dockerfile.slice(matched.length).replace(/^\r?\n/, "");
  const [laterDirectives] = /^(?:[ \t]*#[ \t]*\w+[ \t]*=.*\r?\n)*/.exec(rest)!;
  return `${before}${laterDirectives}\n${rest.slice(laterDirectives.length)}`;
}
