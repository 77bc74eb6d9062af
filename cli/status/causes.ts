/** One failure shows in several places: in Docker, in the cluster and in the balancer. `status` reports only its cause. */
import type { BalancedServer } from "../../lib/apps/balancer/control.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import type { DriftRow } from "../drift/rows.ts";
import { isLeaving, isServerOf } from "./members.ts";
import type { Status } from "./types.ts";

/** The servers, the drift, the silent balancers and the events' problems that repeat neither a note nor each other. */
export function withoutRepeats(
  status: Status,
): Pick<Status, "waiting" | "faults" | "silent" | "eventProblems"> {
  const {
    groups,
    members,
    waiting,
    faults,
    unready = [],
    unhealthy = [],
    restarted = [],
    unbound = [],
    pausedByBackup = [],
  } = status;
  const isStopped = (name: string) =>
    groups.some(({ group, app }) => group === name && app?.running === 0);
  const crashing = restarted
    .filter(({ isCrashLooping }) => isCrashLooping)
    .map(({ member }) => member);
  const stoppedApps = [
    ...members.filter(({ group }) => isStopped(group)).map(({ name }) => name),
    ...crashing,
  ];
  // The members whose own container has a note.
  const noted = [
    ...unready.map(({ member }) => member),
    ...unbound.map(({ name }) => name),
    ...pausedByBackup,
    ...members
      .filter(
        ({ group, status: state }) =>
          status.isSiteDown && group === balancerGroup && state !== "alive",
      )
      .map(({ name }) => name),
  ];
  const down = faults.filter(({ declared }) => declared === "running");
  // A member leaves, and stops answering, some seconds before its container exits.
  const stopping = members.filter((member) => isLeaving(member.status)).map(({ name }) => name);

  const isRepeatedDrift = (row: DriftRow): boolean => {
    const [, kind, name = ""] = /^(container|member) (.+)$/.exec(row.what) ?? [];
    if (stopping.some((member) => name === `${member}: agent`)) return true;
    if (kind === "container")
      return (
        down.includes(row) &&
        (noted.includes(name) || stoppedApps.some((member) => isAppOf(row, member)))
      );
    const hasCause = noted.includes(name) || down.some(({ what }) => what.endsWith(` ${name}`));
    return kind === "member" && hasCause && !row.found.startsWith("wrong");
  };
  const isRepeatedServer = (server: BalancedServer): boolean => {
    const { name = "", app } =
      members.find(
        (member) => member.group === server.backend && isServerOf(server, member.name),
      ) ?? {};
    // An app's status is the balancer's only while its container runs.
    const isGone = server.address === "" || app?.status !== server.status;
    return (
      isStopped(server.backend) ||
      crashing.includes(name) ||
      unhealthy.some(({ member }) => member === name) ||
      (isGone && down.some((row) => isAppOf(row, name)))
    );
  };
  return {
    waiting: waiting.filter((server) => !isRepeatedServer(server)),
    faults: faults.filter((row) => !isRepeatedDrift(row)),
    silent: (status.silent ?? []).filter((name) => !stopping.includes(name)),
    eventProblems: (status.eventProblems ?? []).filter(({ member }) => !stopping.includes(member)),
  };
}

function isAppOf({ what }: DriftRow, member: string): boolean {
  return what.startsWith(`container ${member}-app-`);
}
