/** The rollout order: which members are replaced next if only a limited number of members may be down at once. */
import type { Engines } from "../../docker/engine.ts";
import type { AgentIdentity } from "../../serf/start.ts";
import type { Labels } from "../../naming/labels.ts";
import { compareNames, type Member } from "../../serf/members.ts";
import type { View } from "./views.ts";
import { quoted } from "../../host/printable.ts";

export interface Rolling {
  readonly labels: Labels;
  /** How many members may be down at once; infinite if only the {@link serial} members are replaced one at a time. */
  readonly maxUnavailable: number;
  /** Seconds until all members must be up again after each step. */
  readonly timeout: number;
  /** Milliseconds between two checks. Default: 200. */
  readonly interval?: number;
  readonly seed: AgentIdentity;
  /** The declared members of the groups without a workload. */
  readonly agents: readonly string[];
  readonly engines: Engines;
  /** The host agent, with the folder of its files if it is a process. Default: the host does not join. */
  readonly host?: AgentIdentity & {
    readonly port: number;
    readonly dir: string;
    readonly view: View;
  };
  /** The members that are replaced one at a time, and only while the rest of them are up. */
  readonly serial: readonly string[];
}

/** A member that exists, whether the others see it or not. */
export interface PresentMember extends AgentIdentity {
  readonly isRunning: boolean;
}

export interface MembersView {
  readonly viewer: string;
  /** By name; undefined if the agent does not answer. */
  readonly seen: ReadonlyMap<string, Pick<Member, "status">> | undefined;
}

export interface RolloutView {
  readonly present: readonly PresentMember[];
  readonly views: readonly MembersView[];
}

/** Leaves out all other members, and what they see. */
export function among({ present, views }: RolloutView, names: readonly string[]): RolloutView {
  return {
    present: present.filter(({ name }) => names.includes(name)),
    views: views.filter(({ viewer }) => names.includes(viewer)),
  };
}

/** Whether an agent responds but does not see the member alive. */
export function isMissingFrom({ seen }: MembersView, name: string): boolean {
  return seen !== undefined && seen.get(name)?.status !== "alive";
}

/** The members that are not running, do not answer, or are not alive in at least one view. */
export function downMembers({ present, views }: RolloutView): string[] {
  const isDown = ({ name, isRunning }: PresentMember) =>
    !isRunning ||
    views.some((view) => isMissingFrom(view, name) || (!view.seen && view.viewer === name));
  return present.filter(isDown).map(({ name }) => name);
}

/**
 * Whether taking a member down makes no difference: it does not exist, is not running, or is not alive in the view of
 * any other agent that knows it. A new agent has never heard of a member that died before it joined.
 */
export function isAlreadyDown(name: string, { present, views }: RolloutView): boolean {
  const member = present.find((other) => other.name === name);
  if (member?.isRunning !== true) return true;
  const statuses = views
    .filter(({ viewer }) => viewer !== name)
    .flatMap(({ seen }) => seen?.get(name)?.status ?? []);
  return statuses.length > 0 && !statuses.includes("alive");
}

/**
 * The members to replace next. Members that are down come first, since replacing them takes no other member down; if
 * they do not come up, no other member is touched. After that, the batch is as large as `maxUnavailable` allows,
 * counting the members that are already down, and may be empty.
 */
export function nextBatch(
  waiting: readonly string[],
  observed: RolloutView,
  { maxUnavailable, serial }: Pick<Rolling, "maxUnavailable" | "serial">,
): string[] {
  const alreadyDown = waiting.filter((name) => isAlreadyDown(name, observed));
  if (alreadyDown.length > 0) return alreadyDown;
  const down = downMembers(observed);
  const areSerialMembersUp = !down.some((name) => serial.includes(name));
  const nextSerial = waiting.find((name) => serial.includes(name));
  return waiting
    .filter((name) => !serial.includes(name) || (areSerialMembersUp && name === nextSerial))
    .slice(0, Math.max(0, maxUnavailable - down.length));
}

/** Members that were removed from the configuration, in the order in which they leave: highest index first. */
export function inLeavingOrder<T extends { readonly name: string }>(members: readonly T[]): T[] {
  return members.toSorted((a, b) => compareNames(b.name, a.name));
}

export interface StepState {
  /** Why new members are not up yet, by name. */
  readonly failures: Map<string, string>;
  /** The other members that went down in the meantime. */
  readonly lost: string[];
}

/**
 * Compares the views with the state after a complete step: the new members are alive in all other views, and all
 * other members are alive in the new members' views.
 *
 * @param batch the names of the new members.
 * @param excused the names of the members that were down before.
 */
export function evaluateStep(
  batch: readonly string[],
  { present, views }: RolloutView,
  excused: readonly string[],
): StepState {
  const isOther = (name: string) => !batch.includes(name) && !excused.includes(name);
  const others = present.filter(({ name }) => isOther(name));
  const otherViews = views.filter(({ viewer }) => isOther(viewer));
  const lost = downMembers({ present: others, views: otherViews });
  const reasons = new Map<string, string>();
  for (const name of batch) {
    const reason = whyNotUp(name);
    if (reason !== undefined) reasons.set(name, reason);
  }
  return { failures: reasons, lost };

  function whyNotUp(name: string): string | undefined {
    if (present.find((member) => member.name === name)?.isRunning !== true) {
      return "its container is not running";
    }
    const ownView = views.find(({ viewer }) => viewer === name);
    if (ownView !== undefined && ownView.seen === undefined) return "its agent does not answer";
    const viewWithoutMember = otherViews.find((view) => isMissingFrom(view, name));
    if (viewWithoutMember) {
      return `${viewWithoutMember.viewer} sees it as ${viewWithoutMember.seen?.get(name)?.status ?? "missing"}`;
    }
    const unseen = others
      .map((other) => other.name)
      .filter((other) => !lost.includes(other) && ownView && isMissingFrom(ownView, other));
    return unseen.length === 0 ? undefined : `it does not see ${summarizeNames(unseen)} alive`;
  }
}

/** The first few names, in natural order. */
export function summarizeNames(names: readonly string[]): string {
  const maxNames = 4;
  const shown = names.toSorted(compareNames).slice(0, maxNames).join(", ");
  return names.length > maxNames ? `${shown} and ${names.length - maxNames} more` : shown;
}

/** The beginning of a sentence, which a reason completes. */
export function notReplaced(names: readonly string[]): string {
  return `${summarizeNames(names)} ${names.length === 1 ? "was" : "were"} not replaced: `;
}

/** Explains which members are down and block the rollout, and what to do. */
export function describeDown(
  down: readonly string[],
  { maxUnavailable, timeout }: Pick<Rolling, "maxUnavailable" | "timeout">,
): string {
  const [have, them] = down.length === 1 ? ["has", "it"] : ["have", "them"];
  const reason =
    maxUnavailable === Infinity
      ? "nobody else would take requests"
      : `maxUnavailable is ${maxUnavailable}`;
  return (
    `${summarizeNames(down)} ${have} been down for ${timeout} s, and ${reason}. Bring ${them} up first, for example with ` +
    "`up` and the previous configuration."
  );
}

/** How many members were to be replaced, and how many have been replaced. */
export interface Progress {
  readonly wanted: number;
  readonly changed: number;
}

interface StoppedRollout extends Pick<StepState, "lost">, Progress {
  /** The members that did not come up, with the tails of their logs. */
  readonly failures: readonly {
    readonly name: string;
    readonly reason: string;
    readonly log: string;
  }[];
}

/** Explains why a rolling change has stopped, and in which state it leaves the cluster. */
export function describeStop({ failures, lost, wanted, changed }: StoppedRollout): string {
  const members = wanted === 1 ? "member was" : "members were";
  return [
    ...lost.map((name) => `${name} went down in the meantime.`),
    `The change has stopped: ${changed} of ${wanted} ${members} replaced successfully, and no further member was touched. The ` +
      "next `up` repairs the cluster, with this configuration or the previous one.",
    ...failures.flatMap(({ name, reason, log }) => [
      `${name} did not come up: ${reason}.`,
      ...(log === "" ? [] : ["Its log ends:", quoted(log)]),
    ]),
  ].join("\n");
}
