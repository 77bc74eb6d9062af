import { spawnSync } from "node:child_process";
import { readFileSync, readlinkSync } from "node:fs";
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

/** `ps` joins the arguments with spaces, so an argument that has one is split. */
function readFromPs(pid: number): Ancestor | undefined {
  const options = ["-ww", "-o", "ppid=", "-o", "args=", "-p", String(pid)];
  const { status, stdout } = spawnSync("ps", options, { encoding: "utf8" });
  if (status !== 0) return undefined;
  const [parent, program = "", ...args] = stdout.trim().split(/\s+/);
  return { parent: Number(parent), program, args };
}
