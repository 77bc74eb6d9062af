/** Judges the members' health from their containers, and from how they see each other. */
import { keepsExiting } from "../../docker/restarts.ts";
import { summarizeNames } from "../../output/names.ts";
import type { Member } from "../../serf/members.ts";
import {
  notRunning,
  type WorkloadState,
  type WorkloadStates,
} from "../containers/workloadStates.ts";
import type { Health, MemberState } from "./member.ts";

/** A member that exists, whether the others see it or not. */
export interface PresentMember {
  readonly name: string;
  readonly isRunning: boolean;
  /** Default: false. */
  readonly isPaused?: boolean;
  /** Default: false. */
  readonly hasWorkload?: boolean;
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

/** By name. A member that is gone has no entry. */
export type ObservedMembers = ReadonlyMap<string, MemberState & Partial<WorkloadState>>;

/** Whether an agent responds but does not see the member alive. */
export function isMissingFrom({ seen }: MembersView, name: string): boolean {
  return seen !== undefined && seen.get(name)?.status !== "alive";
}

/**
 * @param established the members whose views count. A disagreement with one of the others counts against that one.
 * @param others new members, and those with a workload, which may not have joined yet.
 * @param containers of those that have been inspected.
 */
export function healthOf(
  established: readonly string[],
  others: readonly string[],
  { present, views }: RolloutView,
  containers: WorkloadStates,
): ObservedMembers {
  const found = new Map(present.map((member) => [member.name, member]));
  const readyViews = views.filter(({ viewer }) => containers.get(viewer)?.reason === undefined);
  const trusted = readyViews.filter(
    ({ viewer }) =>
      established.includes(viewer) &&
      !isCutOff(viewer, readyViews) &&
      !isLeftBehind(viewer, readyViews),
  );
  const isUnanswered = views.length > 0 && views.every(({ seen }) => seen === undefined);
  const judge = (member: PresentMember, mustSee: readonly string[]) => {
    const container = containers.get(member.name);
    const [health, reason] = containerProblem(member, container) ??
      gossipProblem(member.name, readyViews, trusted, mustSee) ??
      recoveryOf(member, container) ?? ["up"];
    const isOpen = isUnanswered && health !== "broken" && health !== "paused";
    const verdict = isOpen ? noAnswer : { health, reason };
    return [member.name, { restarts: 0, ...container, ...verdict }] as const;
  };
  const among = (names: readonly string[]) => names.flatMap((name) => found.get(name) ?? []);
  const judged = among(established).map((member) => judge(member, []));
  const up = judged.filter(([, { health }]) => health === "up").map(([name]) => name);
  return new Map([...judged, ...among(others).map((member) => judge(member, up))]);
}

const noAnswer = { health: "unanswered", reason: "no agent answers" } as const;

type Problem = readonly [health: Health, reason: string] | undefined;

function containerProblem(
  { isRunning, isPaused }: PresentMember,
  container: WorkloadState | undefined,
): Problem {
  if (isPaused) return ["paused", "its container is paused"];
  if (!isRunning) return ["broken", notRunning.text];
  if (container?.reason === undefined) return undefined;
  const isCrashing = container.isCrashLooping && keepsExiting(container.restarts);
  if (isCrashing) return ["broken", container.reason];
  return [container.kind === "uncheckable" ? "unknown" : "unready", container.reason];
}

function gossipProblem(
  name: string,
  views: readonly MembersView[],
  trusted: readonly MembersView[],
  mustSee: readonly string[],
): Problem {
  const own = views.find(({ viewer }) => viewer === name);
  if (own !== undefined && own.seen === undefined) return ["unknown", "its agent does not answer"];
  const isAlone = isCutOff(name, views);
  const doubter = (isAlone ? views : trusted).find((view) => isMissingFrom(view, name));
  if (doubter !== undefined) {
    const status = doubter.seen?.get(name)?.status ?? "missing";
    return [isAlone ? "unready" : "disputed", `${doubter.viewer} sees it as ${status}`];
  }
  const unseen = own === undefined ? [] : mustSee.filter((other) => isMissingFrom(own, other));
  return unseen.length === 0
    ? undefined
    : ["disputed", `it does not see ${summarizeNames(unseen)} alive`];
}

function recoveryOf({ hasWorkload }: PresentMember, container: WorkloadState | undefined): Problem {
  return hasWorkload && container?.isCrashLooping
    ? ["recovering", "its container has just been restarted"]
    : undefined;
}

/** Whether no other agent that knows a member sees it alive. A new agent has never heard of one that died before it joined. */
function isCutOff(name: string, views: readonly MembersView[]): boolean {
  const statuses = views
    .filter(({ viewer }) => viewer !== name)
    .flatMap(({ seen }) => seen?.get(name)?.status ?? []);
  return statuses.length > 0 && !statuses.includes("alive");
}

/** Whether an agent sees none of the others alive, while those see each other. All who knew it may have been replaced. */
function isLeftBehind(name: string, views: readonly MembersView[]): boolean {
  const seesAnother = ({ viewer, seen }: MembersView) =>
    views.some((other) => other.viewer !== viewer && seen?.get(other.viewer)?.status === "alive");
  const own = views.find(({ viewer }) => viewer === name)!;
  const others = views.filter((view) => view !== own);
  const isKnown = others.some(({ seen }) => seen?.has(name));
  return !isKnown && !seesAnother(own) && others.some(seesAnother);
}
