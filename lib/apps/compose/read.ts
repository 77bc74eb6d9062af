/** Lets Docker Compose parse a project. */
import { UserError } from "../../host/errors.ts";
import { isNestedTooDeeply, nestingError } from "../../host/json.ts";
import { onOneLine } from "../../host/printable.ts";
import { CommandError, run, runWithErrorOutput } from "../../host/run.ts";
import type { ComposeProject } from "./model.ts";

/** The plugin of the docker client, and the standalone program. */
const candidates = [["docker", "compose"], ["docker-compose"]] as const;

const options = { timeout: 60_000 };

export interface ParsedProject {
  readonly project: ComposeProject;
  /** The services that only a profile enables, which the project does not have. */
  readonly disabled: readonly string[];
}

/** @param files later ones override earlier ones. Empty: those that Compose finds in the current folder. */
export async function readCompose(files: readonly string[]): Promise<ParsedProject> {
  const [program, ...prefix] = await findCompose();
  const compose = [...prefix, ...files.flatMap((file) => ["--file", file])];
  try {
    const config = [...compose, "config", "--format", "json"];
    const { stdout, stderr } = await runWithErrorOutput(program, config, options);
    refuseUnsetVariables(stderr);
    const project = parseProject(stdout);
    const all = await run(program, [...compose, "--profile", "*", "config", "--services"], options);
    const disabled = all.split("\n").filter((name) => name !== "" && !project.services?.[name]);
    return { project, disabled };
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    // An empty variable is a common cause of other errors.
    refuseUnsetVariables(error.stderr);
    const lines = error.stderr.split("\n").filter((line) => !/level=warning|^WARN/.test(line));
    // After a timeout Compose has printed nothing.
    const reason = lines.join(" ").trim() || error.message;
    throw new UserError(`Compose refuses the file, so nothing was written: ${onOneLine(reason)}`);
  }
}

/** The command that runs Compose. */
export async function findCompose(): Promise<readonly [string, ...string[]]> {
  for (const candidate of candidates) {
    const [program, ...args] = candidate;
    const version = await run(program, [...args, "version", "--short"], options).catch(() => "");
    // Version 1 cannot print JSON. Some builds report a word instead of a number.
    if (version !== "" && !version.startsWith("1.")) return candidate;
  }
  throw new UserError(
    "The import needs Docker Compose 2 or newer to read the file, and it is not installed; see " +
      "https://docs.docker.com/compose/install.",
  );
}

/** Compose only warns, and uses an empty string, which could become an empty password. */
function refuseUnsetVariables(warnings: string): void {
  const names = [...warnings.matchAll(/The \\?"(\w+)\\?" variable is not set/g)].map(
    ([, name]) => name!,
  );
  if (names.length === 0) return;
  throw new UserError(
    `The Compose file uses variables without a value, so nothing was written; set ${[...new Set(names)].join(", ")} in ` +
      "the environment, or in the file .env beside it.",
  );
}

/** Compose writes `$` as `$$`, so that its output is a Compose file again. */
function parseProject(json: string): ComposeProject {
  if (isNestedTooDeeply(JSON.parse(json))) {
    throw new UserError(`${nestingError("The Compose file")}. Nothing was written.`);
  }
  return JSON.parse(json, (_, value: unknown) =>
    typeof value === "string" ? value.replaceAll("$$", "$") : value,
  ) as ComposeProject;
}
