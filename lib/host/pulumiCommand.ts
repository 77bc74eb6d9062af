/**
 * The command line of the Pulumi process that runs this program. Pulumi tells a program only whether it is a preview,
 * although it also runs the program for `refresh --run-program` and `destroy --run-program`, and can enforce a saved
 * plan. If the command line cannot be read, as on Windows or in an inline program, the program assumes a plain `up`.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, readlinkSync } from "node:fs";
import { basename, resolve } from "node:path";
import { isStartedByPulumi } from "./packageFolder.ts";

export interface PulumiCommand {
  /** Undefined for `up` and `preview`, and if it is not known. */
  readonly operation: "refresh" | "destroy" | undefined;
  /** The file of the saved plan that an `up` applies. */
  readonly planFile: string | undefined;
}

/** Pulumi's own variable for the option `--plan`. */
export const planVariable = "PULUMI_OPTION_PLAN";

/** The language host is between Pulumi and the program, and so may be the shim of a version manager. */
const maxAncestors = 4;

let cached: PulumiCommand | undefined;

export function pulumiCommand(): PulumiCommand {
  cached ??= readCommand();
  return cached;
}

function readCommand(): PulumiCommand {
  const { args = [], folder = "." } = (isStartedByPulumi() && findPulumi()) || {};
  const { operation, planFile = process.env[planVariable] } = parsePulumiArguments(args);
  return { operation, planFile: planFile ? resolve(folder, planFile) : undefined };
}

const operations: ReadonlyMap<string, PulumiCommand["operation"]> = new Map([
  ["refresh", "refresh"],
  ["destroy", "destroy"],
  ["down", "destroy"],
  ["dn", "destroy"],
]);

/**
 * An option's value can look like a command, as in `pulumi -s destroy up`. Ambiguous arguments count as `up`, which has
 * the most checks.
 */
export function parsePulumiArguments(args: readonly string[]): PulumiCommand {
  const mayBeUp = args.some((word) => ["up", "update", "watch", "preview"].includes(word));
  const operation = mayBeUp ? undefined : args.map((word) => operations.get(word)).find(Boolean);
  const plans = args.flatMap((word, index) =>
    word === "--plan" ? args.slice(index + 1, index + 2) : (/^--plan=(.*)$/s.exec(word)?.[1] ?? []),
  );
  return { operation, planFile: plans.at(-1) };
}

interface Ancestor {
  readonly parent: number;
  readonly program: string;
  readonly args: readonly string[];
  /** Its working directory. Default: not known. */
  readonly folder?: string;
}

function findPulumi(): Ancestor | undefined {
  for (let pid = process.ppid, left = maxAncestors; left > 0 && pid > 0; left--) {
    const ancestor = process.platform === "linux" ? readFromProc(pid) : readFromPs(pid);
    if (ancestor === undefined || basename(ancestor.program) === "pulumi") return ancestor;
    pid = ancestor.parent;
  }
  return undefined;
}

function readFromProc(pid: number): Ancestor | undefined {
  try {
    const [program = "", ...args] = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    const parent = Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
    return { parent, program, args, folder: readlinkSync(`/proc/${pid}/cwd`) };
  } catch {
    // The process has exited, or belongs to another user.
    return undefined;
  }
}

/** `ps` joins the arguments with spaces, so the path of a plan must not have any. */
function readFromPs(pid: number): Ancestor | undefined {
  const options = ["-ww", "-o", "ppid=", "-o", "args=", "-p", String(pid)];
  const { status, stdout } = spawnSync("ps", options, { encoding: "utf8" });
  if (status !== 0) return undefined;
  const [parent, program = "", ...args] = stdout.trim().split(/\s+/);
  return { parent: Number(parent), program, args };
}
