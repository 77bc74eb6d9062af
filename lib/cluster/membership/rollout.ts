/** The rollout order: which members are replaced next if only a limited number of members may be down at once. */
import type { AgentIdentity } from "../../serf/config.ts";
import type { Labels } from "../../naming/labels.ts";
import { compareNames, type Member } from "../../serf/members.ts";
import type { NamedEngine } from "../../docker/scope.ts";
import type { View } from "./views.ts";
import { quoted } from "../../host/printable.ts";

export interface Rolling {
  readonly labels: Labels;
  /** How many members may be down at once; infinite if only the {@link serial} ones are replaced one at a time. */
  readonly maxUnavailable: number;
  /** Seconds until all members must be up again after each step. */
  readonly timeout: number;
  readonly seed: AgentIdentity;
  /** Where the members run; empty if the stack has one engine. */
  readonly engines: readonly NamedEngine[];
  /** The host's agent, with the folder of its files if it is a process. Default: the host does not join. */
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
  readonly looks: readonly MembersView[];
}

/** Whether an agent answers, and does not see a member alive. */
export function misses({ seen }: MembersView, name: string): boolean {
  return seen !== undefined && seen.get(name)?.status !== "alive";
}

/** The members that are not running, do not answer, or are not alive in at least one view. */
export function downMembers({ present, looks }: RolloutView): string[] {
  const isDown = ({ name, isRunning }: PresentMember) =>
    !isRunning || looks.some((one) => misses(one, name) || (!one.seen && one.viewer === name));
  return present.filter(isDown).map(({ name }) => name);
}

/**
 * Whether taking a member down makes no difference: it does not exist, is not running, or is not alive in the view of
 * any other agent that knows it. A new agent has never heard of a member that died before it joined.
 */
export function isDownAnyway(name: string, { present, looks }: RolloutView): boolean {
  const member = present.find((other) => other.name === name);
  if (member?.isRunning !== true) return true;
  const statuses = looks
    .filter(({ viewer }) => viewer !== name)
    .flatMap(({ seen }) => seen?.get(name)?.status ?? []);
  return statuses.length > 0 && !statuses.includes("alive");
}

/**
 * The members to replace next. Members that are down come first, since replacing them takes no other member down;
 * if they do not come up, no other member is touched. After that, as many members as may be down in addition to
 * those that are down already; none if there is no room.
 */
export function nextBatch(
  waiting: readonly string[],
  scene: RolloutView,
  { maxUnavailable, serial }: Pick<Rolling, "maxUnavailable" | "serial">,
): string[] {
  const free = waiting.filter((name) => isDownAnyway(name, scene));
  if (free.length > 0) return free;
  const down = downMembers(scene);
  const isServed = !down.some((name) => serial.includes(name));
  const nextSerial = waiting.find((name) => serial.includes(name));
  return waiting
    .filter((name) => !serial.includes(name) || (isServed && name === nextSerial))
    .slice(0, Math.max(0, maxUnavailable - down.length));
}

/** Members that have been taken out of the configuration, in the order in which they leave: the highest index first. */
export function inLeavingOrder<T extends { readonly name: string }>(members: readonly T[]): T[] {
  return members.toSorted((a, b) => compareNames(b.name, a.name));
}

export type StepState = Readonly<ReturnType<typeof judgeStep>>;

/**
 * Compares the views with the state after a complete step: the new members are alive in all other views, and all
 * other members are alive in the new members' views.
 *
 * @param batch the names of the new members.
 * @param excused the names of the members that were down before.
 * @returns why new members are not up yet, by name, and the other members that went down in the meantime.
 */
export function judgeStep(
  batch: readonly string[],
  { present, looks }: RolloutView,
  excused: readonly string[],
) {
  const isOther = (name: string) => !batch.includes(name) && !excused.includes(name);
  const others = present.filter(({ name }) => isOther(name));
  const otherLooks = looks.filter(({ viewer }) => isOther(viewer));
  const lost = downMembers({ present: others, looks: otherLooks });
  const faults = new Map<string, string>();
  for (const name of batch) {
    const fault = faultOf(name);
    if (fault !== undefined) faults.set(name, fault);
  }
  return { faults, lost };

  function faultOf(name: string): string | undefined {
    if (present.find((member) => member.name === name)?.isRunning !== true) {
      return "its container is not running";
    }
    const own = looks.find(({ viewer }) => viewer === name);
    if (own !== undefined && own.seen === undefined) return "its agent does not answer";
    const blind = otherLooks.find((one) => misses(one, name));
    if (blind) return `${blind.viewer} sees it as ${blind.seen?.get(name)?.status ?? "missing"}`;
    const unseen = others
      .map((other) => other.name)
      .filter((other) => !lost.includes(other) && own && misses(own, other));
    return unseen.length === 0 ? undefined : `it does not see ${nameSome(unseen)} alive`;
  }
}

/** The first few names, in natural order. */
export function nameSome(names: readonly string[]): string {
  const most = 4;
  const shown = names.toSorted(compareNames).slice(0, most).join(", ");
  return names.length > most ? `${shown} and ${names.length - most} more` : shown;
}

/** Says which members are down, so that no other member may be taken down, and what to do. */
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
    `${nameSome(down)} ${have} been down for ${timeout} s, and ${reason}. Bring ${them} up first, for example with ` +
    "`up` and the previous configuration."
  );
}

interface StoppedRoll extends Pick<StepState, "lost"> {
  /** The members that did not come up, with the ends of their logs. */
  readonly failures: readonly {
    readonly name: string;
    readonly reason: string;
    readonly log: string;
  }[];
  /** How many members were to be replaced, and how many have been replaced. */
  readonly wanted: number;
  readonly changed: number;
}

/** Says why a rolling change has stopped, and in which state it leaves the cluster. */
export function describeStop({ failures, lost, wanted, changed }: StoppedRoll): string {
  const members = wanted === 1 ? "member was" : "members were";
  return [
    ...lost.map((name) => `${name} went down in the meantime.`),
    `The change has stopped: ${changed} of ${wanted} ${members} replaced, and no other member was touched. The ` +
      "next `up` repairs the cluster, with this configuration or the previous one.",
    ...failures.flatMap(({ name, reason, log }) => [
      `${name} did not come up: ${reason}.`,
      ...(log === "" ? [] : ["Its log ends:", quoted(log)]),
    ]),
  ].join("\n");
}
