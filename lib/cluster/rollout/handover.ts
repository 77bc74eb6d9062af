/** A member hands over its work with its `preStopCommand`, and its data with its `leaveCommand`; see docker/member/internal/workload/leave.go. */
import { EngineError, engineRetries } from "../../docker/api.ts";
import { statPath } from "../../docker/archive.ts";
import { executeUntil, isExecuting } from "../../docker/exec.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { endingOf } from "../../docker/logs.ts";
import { containerMask } from "../../docker/secrets.ts";
import { retry } from "../../system/poll.ts";
import { quoted } from "../../output/printable.ts";
import { memberProgram } from "../../naming/names.ts";
import { workloadAgentFolder } from "../../serf/config.ts";
import type { Handover } from "./graph.ts";

/**
 * It is not repeated, not even after a failed request: only its author knows whether that is safe.
 *
 * @returns what has gone wrong, as the rest of a sentence about the command; undefined if it has succeeded, or if
 *   the group has none.
 */
export async function runInMember(
  { id, name, engine, isRunning }: FoundContainer,
  group: string,
  setting: "preStopCommand" | "leaveCommand",
  { command: leaveCommand, preStopCommand = [], timeout }: Handover,
): Promise<string | undefined> {
  const command = { preStopCommand, leaveCommand }[setting];
  if (command.length === 0) return undefined;
  if (!isRunning)
    return `cannot run, since the container does not. \`docker start ${name}\` starts it.`;
  const words = [memberProgram, "exec", ...command];
  const advice = `Wait for it, or end it with \`docker restart ${name}\`.`;
  try {
    if (await isExecuting(engine, id, words))
      return `is still running from an earlier \`up\`. ${advice}`;
    const end = await executeUntil(
      engine,
      id,
      { Cmd: words, Env: [`SERF_LEAVING=${setting}`] },
      timeout * 1000,
    );
    if (end === "succeeded") return undefined;
    const late = `has not ended within ${timeout} s (groups.${group}.workload.startTimeout)`;
    return end === "stopped"
      ? `${late}, and was stopped.`
      : `${late}, and is still running. ${advice}`;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const mask = await containerMask(engine, id);
    return `has failed:\n${quoted(endingOf(mask(error.reason), 12))}`;
  }
}

export function describePreStop(name: string): string {
  return `${name} has run its preStopCommand.`;
}

/** Whether no container of the member has been ready since it was added. Without its folder, that is unknown. */
export async function wasNeverReady({ id, name, engine }: FoundContainer): Promise<boolean> {
  const stat = (path: string) =>
    retry(() => statPath(engine, id, `${workloadAgentFolder}/${path}`), engineRetries);
  // Go's flag for a folder is the highest bit.
  const hasFolder = ((await stat(name))?.mode ?? 0) >= 2 ** 31;
  // The second is where a member of an earlier version has it.
  return hasFolder && !(await stat(".was-ready")) && !(await stat(`${name}/.was-ready`));
}
