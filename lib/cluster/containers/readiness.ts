/** Whether the workloads of members are ready. The first process of each container decides that; see docker/member. */
import { EngineError, ignoreEngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { execute } from "../../docker/exec.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { inspect } from "../../docker/inventory.ts";
import { stateOf } from "../../docker/requests.ts";
import { keepsExiting } from "../../docker/restarts.ts";
import { containerMask } from "../../docker/secrets.ts";
import { isMap, parseJson } from "../../system/json.ts";
import { onOneLine, quoted } from "../../output/printable.ts";
import { mapParallel } from "../../system/run.ts";
import { groupLabel, workloadLabel } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import { type EventSettings, eventsOf, runTimeOf } from "../../settings/groupEvents.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { memberLog } from "./lifecycle.ts";
import { pollAloud } from "../../output/waits.ts";
import { engineTime } from "../../docker/engineInfo.ts";

type Container = Pick<FoundContainer, "name" | "engine">;

interface Member {
  readonly name: string;
  /** Undefined if it has no container. */
  readonly engine: Engine | undefined;
  /** When the part of its log ends that matters, since a restart may have pushed it out of sight. Default: now. */
  readonly until?: number | undefined;
  /** When that part begins, in milliseconds by this machine's clock. Default: with its container. */
  readonly since?: number | undefined;
}

export function hasWorkload({ labels }: Pick<FoundContainer, "labels">): boolean {
  return workloadLabel in labels;
}

/** See docker/member/internal/workload/reason.go. */
const memberKinds = [
  "starting",
  "waiting",
  "portClosed",
  "checkFailed",
  "eventFailed",
  "exited",
] as const;

/** Why a workload is not ready. */
export interface NotReady {
  /** `opaque`: the member has given only a sentence, or a kind that is unknown here. */
  readonly kind: (typeof memberKinds)[number] | "notRunning" | "uncheckable" | "opaque";
  /** For people: a sentence about the member, masked and on one line. */
  readonly text: string;
}

/** @returns undefined if the workload is ready. */
export async function whyWorkloadIsNotReady({
  name,
  engine,
}: Container): Promise<NotReady | undefined> {
  try {
    const output = (await execute(engine, name, [memberProgram, "ready", "--json"])).trim();
    if (output === "") return undefined;
    const { kind, text } = parseReason(output);
    // These are what a wait mostly finds. They have no program's output, and reading the secrets takes time.
    const isOwnText = kind === "starting" || kind === "portClosed";
    const mask = isOwnText ? String : await containerMask(engine, name);
    return { kind, text: onOneLine(mask(text)) };
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    return { kind: "uncheckable", text: "its workload cannot be checked" };
  }
}

function parseReason(output: string): NotReady {
  const parsed = parseJson(output);
  const { kind, text } = isMap(parsed) ? parsed : {};
  if (typeof text !== "string") return { kind: "opaque", text: output };
  return { kind: memberKinds.find((known) => known === kind) ?? "opaque", text };
}

export const adviceOnFailure = "Fix it or restore the previous configuration, and run `up` again.";

/** @param details as from {@link describeWorkloads}. */
export function describeExits(details: string): string {
  return `A workload keeps exiting.${details}\n${adviceOnFailure}`;
}

export const maxParallelChecks = 8;

/** When many workloads fail, the reason is usually the same. */
const maxLogs = 3;

/** Milliseconds. Each check starts a process in the container. */
const pollInterval = 500;

/** The default of a workload's `minUptime`, which docker/member applies. */
export const defaultMinUptime = 5;

/** Seconds until a new member's workload must be ready, by group. */
export type ReadyTimeouts = Readonly<Record<string, number>>;

export function readyTimeouts(
  settings: EventSettings & Pick<ClusterSettings, "convergenceTimeout">,
): ReadyTimeouts {
  const { groups, convergenceTimeout } = settings;
  return Object.fromEntries(
    groups.flatMap(({ name, workload }) => {
      if (workload === undefined) return [];
      const { startTimeout = convergenceTimeout, minUptime = defaultMinUptime } = workload;
      return [[name, startTimeout + runTimeOf(eventsOf(settings, name)) + minUptime]];
    }),
  );
}

/**
 * Waits until workloads are ready.
 *
 * @throws Error with their logs at the deadline of a group, or as soon as a workload keeps exiting.
 */
export async function awaitWorkloads(
  containers: readonly (Container & Pick<FoundContainer, "labels">)[],
  timeouts: ReadyTimeouts,
): Promise<void> {
  const start = Date.now();
  const initialRestarts = new Map<string, number>();
  let waiting = containers;
  const check = async () => {
    const seconds = (Date.now() - start) / 1000;
    const failures = new Map<Container, NotReady>();
    const crashing = new Map<Container, string>();
    await mapParallel(waiting, maxParallelChecks, async (container) => {
      const { name, engine } = container;
      const reason = await whyWorkloadIsNotReady(container);
      if (reason === undefined) return;
      failures.set(container, reason);
      const { restarts } = await stateOf(engine, name);
      if (!initialRestarts.has(name)) initialRestarts.set(name, restarts);
      if (keepsExiting(restarts, initialRestarts.get(name)))
        crashing.set(container, `its container exited ${restarts} times`);
    });
    if (crashing.size > 0) throw new Error(describeExits(await describeWorkloads(crashing)));
    waiting = waiting.filter((container) => failures.has(container));
    const late = waiting.find(({ labels }) => seconds > (timeouts[labels[groupLabel]!] ?? 0));
    if (late === undefined) return failures;
    const group = late.labels[groupLabel]!;
    const advice = await adviceOnLateWorkload(group, late, failures.get(late)!.kind);
    const texts = new Map([...failures].map(([member, { text }]) => [member, text]));
    throw new Error(
      `A workload is not ready after ${timeouts[group] ?? 0} s.${await describeWorkloads(texts)}\n${advice}`,
    );
  };
  await pollAloud(check, {
    until: () => waiting.length === 0,
    interval: pollInterval,
    waitsFor: (failures) => [...failures].map(([{ name }, { text }]) => [name, text]),
  });
}

/** @param kind why that member of the group is not ready; undefined if it is down for another reason. */
export async function adviceOnLateWorkload(
  group: string,
  { name, engine }: Member,
  kind: NotReady["kind"] | undefined,
): Promise<string> {
  if (kind === "eventFailed") return "Fix the payload or the handler.";
  const isPortClosed = kind === "portClosed";
  const failsCheck = isPortClosed || kind === "checkFailed";
  const mayNeedPeers = failsCheck && engine !== undefined && (await joinsLater({ name, engine }));
  return (
    `If it needs longer, raise groups.${group}.workload.startTimeout.` +
    (mayNeedPeers
      ? " If it waits for other members before it is ready, set joinFirst there."
      : "") +
    (isPortClosed ? " It has to accept connections at `port` on all addresses." : "")
  );
}

/** Whether a member is known to run without `joinFirst`. */
async function joinsLater({ name, engine }: Container): Promise<boolean> {
  const found = await inspect(engine, name).catch(ignoreEngineError);
  if (found === undefined) return false;
  return !found.Config.Env?.some((variable) => /^SERF_WORKLOAD=.*"joinFirst":true/.test(variable));
}

/** A line for each member and its reason, to append to an error. */
export async function describeWorkloads(failures: ReadonlyMap<Member, string>): Promise<string> {
  const descriptions = [...failures].map(async ([member, reason], index) => {
    const { name } = member;
    const log = index < maxLogs ? await logOf(member) : "";
    return `\n${name}: ${reason}.${log === "" ? "" : ` Its log ends:\n${quoted(log)}`}`;
  });
  return (await Promise.all(descriptions)).join("");
}

async function logOf({ name, engine, until, since }: Member): Promise<string> {
  if (engine === undefined) return "";
  const sinceOnEngine = since && since + (await engineTime(engine)) - Date.now();
  return await memberLog(engine, name, until, sinceOnEngine);
}
