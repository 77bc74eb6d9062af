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

function instructionsOf(dockerfile: string): string[] {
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
