/** What a Dockerfile says about its image. Variables are not expanded, so an instruction with one counts as unknown. */
import { join, posix, resolve } from "node:path";
import { instructionsOf } from "../../docker/images/dockerfile.ts";
import { parseJson } from "../../system/json.ts";
import { readText } from "../../system/localFiles.ts";
import { shell } from "../entrypoint.ts";
import type { ComposeBuild } from "./model.ts";

/** The stage that becomes the image, together with the stages that it is based on. */
export interface Dockerfile {
  /** The image that the first of these stages starts from. */
  readonly base: string;
  readonly workdir: string;
  /** What is copied from the build context: an absolute local path, and its path in the image. */
  readonly copies: readonly { readonly source: string; readonly target: string }[];
  /** As in `8000/tcp`. */
  readonly ports: readonly string[];
  readonly volumes: readonly string[];
  /** These four are undefined if the base image decides. */
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly user?: string;
  readonly hasHealthCheck?: boolean;
}

/** Undefined if the file cannot be read, or lacks the target. */
export function readDockerfile(build: ComposeBuild): Dockerfile | undefined {
  const { context, dockerfile = "Dockerfile", target } = build;
  const lines = instructionsOf(readText(resolve(context, dockerfile)) ?? "").join("\n");
  const named = new Map<string, Dockerfile>();
  let stage: Dockerfile | undefined;
  let name = "";
  for (const [, word, rest] of lines.matchAll(/^\s*([a-z]+)[ \t]+(.*\S)/gim)) {
    const keyword = word!.toUpperCase();
    // The end of the pattern tells the instruction from Python's `from x import y` in a heredoc.
    const from = keyword === "FROM" && /^(?:--\S+\s+)*(\S+)(?:\s+as\s+(\S+))?$/i.exec(rest!);
    if (from) {
      const base = from[1]!;
      const empty = { base, workdir: "/", copies: [], ports: [], volumes: [] };
      stage = named.get(base.toLowerCase()) ?? empty;
      name = from[2]?.toLowerCase() ?? "";
    } else if (stage !== undefined) {
      stage = { ...stage, ...changeBy(keyword, rest!, stage, context) };
    }
    if (stage !== undefined) named.set(name, stage);
  }
  return target === undefined ? stage : named.get(target.toLowerCase());
}

function changeBy(
  keyword: string,
  text: string,
  stage: Dockerfile,
  context: string,
): Partial<Dockerfile> {
  const operands = text.replace(/^(--\S+\s+)*/, "");
  const parsed = parseJson(operands);
  const list = Array.isArray(parsed) ? parsed.map(String) : undefined;
  const words = list ?? operands.split(/\s+/);
  const literal = words.filter((word) => !word.includes("$"));
  switch (keyword) {
    case "WORKDIR":
      return { workdir: posix.resolve(stage.workdir, text) };
    case "COPY":
    case "ADD": {
      const target = posix.resolve(stage.workdir, words.at(-1)!);
      const sources = /--from=/.test(text) ? [] : words.slice(0, -1);
      const copies = sources.map((source) => ({ source: join(context, source), target }));
      return { copies: [...stage.copies, ...copies] };
    }
    case "EXPOSE":
      return { ports: [...stage.ports, ...words.map((port) => port.replace(/^\d+$/, "$&/tcp"))] };
    case "VOLUME":
      return { volumes: [...stage.volumes, ...literal] };
    case "ENTRYPOINT":
      // It resets the command of the base image.
      return { entrypoint: list ?? [shell, "-c", text], command: stage.command ?? [] };
    case "CMD":
      return { command: list ?? [shell, "-c", text] };
    case "USER":
      return { user: text };
    case "HEALTHCHECK":
      return { hasHealthCheck: !/^none$/i.test(text) };
    default:
      return {};
  }
}
