import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { basename } from "node:path";

interface Ancestor {
  readonly parent: number;
  readonly program: string;
  readonly args: readonly string[];
  /** Its working directory. Default: not known. */
  readonly folder?: string;
}

/** The nearest of this process's ancestors that runs a program; undefined if there is none, or it cannot be read. */
export function findAncestor(program: string, maxDistance: number): Ancestor | undefined {
  for (let pid = process.ppid, left = maxDistance; left > 0 && pid > 0; left--) {
    const ancestor = process.platform === "linux" ? readFromProc(pid) : readFromPs(pid);
    if (ancestor === undefined || basename(ancestor.program) === program) return ancestor;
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

function readFromPs(pid: number): Ancestor | undefined {
  const read = (column: string) => {
    const options = ["-ww", "-o", `${column}=`, "-p", String(pid)];
    const { status, stdout } = spawnSync("ps", options, { encoding: "utf8" });
    return status === 0 ? stdout.trim() : undefined;
  };
  const [parent, program, line] = ["ppid", "comm", "args"].map(read);
  if (parent === undefined || program === undefined || line === undefined) return undefined;
  return { parent: Number(parent), program, args: argumentsIn(line, program) };
}

/** `ps` joins the program and its arguments with spaces. Words are joined again where they name a file together. */
function argumentsIn(line: string, program: string): string[] {
  const words = line.split(" ");
  const rest = words.slice(words.findIndex((word) => basename(word) === basename(program)) + 1);
  const args: string[] = [];
  while (rest.length > 0) {
    const joined = (count: number) => rest.slice(0, count).join(" ");
    const isFile = (count: number) => existsSync(joined(count).replace(/^--[\w-]+=/, ""));
    const last = rest.findLastIndex((_, index) => index === 0 || isFile(index + 1));
    args.push(rest.splice(0, last + 1).join(" "));
  }
  return args;
}
