/** The host agent for `logs` and `shell`, where it is a process on this machine and has no container. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { maskOf } from "../../lib/output/masking.ts";
import { print } from "../../lib/output/printable.ts";
import { namesOf } from "../../lib/naming/names.ts";
import { type AgentFiles, agentFiles } from "../../lib/serf/process.ts";
import { shortNameOf } from "../stack/clusters.ts";
import { currentProject } from "../stack/owner.ts";

/** Undefined unless the member is that process. */
export function hostProcessFiles(stack: string, member: string): AgentFiles | undefined {
  const files = agentFiles(namesOf(currentProject(), stack).hostAgentDir);
  return shortNameOf(stack, member) === "host" && existsSync(files.log) ? files : undefined;
}

/** @param lines a number, or `all`. */
export async function printHostLog(
  files: AgentFiles,
  lines: string,
  follow: boolean,
): Promise<number> {
  const secrets = [files.keyring, files.token].filter(existsSync).map((file) => readFileSync(file));
  const mask = maskOf(secrets.join("\n").match(/[\w+/=-]+/g) ?? []);
  const flags = ["-n", lines === "all" ? "+1" : lines, ...(follow ? ["-F"] : [])];
  const tail = spawn("tail", [...flags, files.log], { stdio: ["ignore", "pipe", "inherit"] });
  createInterface(tail.stdout).on("line", (line) => print(`host  ${mask(line)}`));
  // The reader closed the pipe, for example `head`.
  process.stdout.once("error", () => tail.kill());
  await once(tail, "close");
  return tail.killed ? 0 : (tail.exitCode ?? 1);
}
