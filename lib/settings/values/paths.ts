import { normalize } from "node:path/posix";
import { matching } from "./reader.ts";

export const absolutePath = { allowed: "an absolute path below /", parse: matching(/^\/./) };

export function isAtOrBelow(path: string, folder: string): boolean {
  return normalize(`${path}/`).startsWith(normalize(`${folder}/`));
}
