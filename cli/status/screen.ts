import type { HostCertificate } from "../../lib/apps/balancer/control.ts";
import { unretiredWarning } from "../../lib/apps/compose/containers.ts";
import { isOverdue } from "../../lib/apps/servers.ts";
import { lateAddressAdvice } from "../../lib/cluster/containers/lateAddress.ts";
import { peerNotes } from "../../lib/cluster/membership/peers.ts";
import { adviceOnUnanswered } from "../../lib/cluster/observe/unanswered.ts";
import { describeTemplateProblems } from "../../lib/cluster/templates/report.ts";
import { byUsage, ownCommand, stackTitle, upCommand } from "../../lib/output/advice.ts";
import { onOneLine } from "../../lib/output/printable.ts";
import { formatTable } from "../../lib/output/table.ts";
import { summarizeNames } from "../../lib/output/names.ts";
import type { Member } from "../../lib/serf/members.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { uncheckable } from "../drift/health.ts";
import { withData } from "../drift/rows.ts";
import type { VolumeStatus } from "../drift/topology.ts";
import { withoutRepeats } from "./causes.ts";
import { describeCertificate, describeDrift, describeServer } from "./details.ts";
import { jobNotes, jobRows } from "./jobs.ts";
import { groupRows, type GroupStatus, otherMemberRows } from "./groups.ts";
import type { Status } from "./types.ts";
import { payloadRows } from "./payloads.ts";

export const noStatus: Status = { groups: [], members: [], waiting: [], faults: [] };

/** Whether every app has all of its instances, and the only notes are on healthy certificates or overwritten files. */
export function isHealthy(status: Status): boolean {
  const hasAllInstances = ({ expected, app }: GroupStatus) =>
    (app?.running ?? expected) >= expected;
  const certificates = status.certificates?.filter(
    (certificate) => hasOrderFailed(certificate) || isOverdue(certificate),
  );
  const templateProblems =
    status.templateProblems?.filter(({ kind }) => kind !== "overwritten") ?? [];
  return (
    status.groups.every(hasAllInstances) &&
    statusNotes({ ...status, certificates, templateProblems }, false).length === 0
  );
}

/** Whether the last order for a host has failed. */
function hasOrderFailed({ fault: orderError }: HostCertificate): boolean {
  return orderError !== "";
}

/** A message for the user, with a sentence for each detail. */
export interface Note {
  readonly text: string;
  readonly details: readonly string[];
}

/** @param isUnderMaintenance whether the balancer answers every request with its maintenance page. */
export function statusNotes(status: Status, isUnderMaintenance: boolean): Note[] {
  const { groups, jobs = [], connections, certificates = [] } = status;
  const { waiting, faults, silent = [], eventProblems = [] } = withoutRepeats(status);
  const { unfinished = [], unreleased = [], rejected = [], unconfigured = [] } = status;
  const notes: Note[] = [];
  const addNote = (text: string, details: Note["details"] = []) => notes.push({ text, details });
  const { unanswered, pausedByBackup } = status;
  if (unanswered)
    addNote(
      `No agent answers, so the members' state is unknown. ${adviceOnUnanswered(unanswered)}`,
    );
  if (pausedByBackup)
    addNote(`A backup has paused ${summarizeNames(pausedByBackup)} until its copy is complete.`);
  if (status.isSiteDown) {
    const reason = pausedIn(balancerGroup, status) ?? "the balancer does not run";
    addNote(`The site is down: ${reason}. ${upCommand()} brings it back.`);
  } else if (isUnderMaintenance) {
    addNote("Every request gets the maintenance page, until `balancer.maintenance` is false.");
  }
  if (status.unretired !== undefined) addNote(unretiredWarning(status.unretired));
  for (const [address, names] of namesByAddress(status.unbound)) {
    addNote(
      `Docker could not start ${names}, because the host did not have the address ${address}, as when a VPN comes up late ` +
        `after a reboot. Run ${upCommand()} once it has. ${lateAddressAdvice(address)}`,
    );
  }
  for (const balancer of silent) {
    addNote(
      unconfigured.includes(balancer)
        ? `${balancer} serves nothing until a release has succeeded.`
        : `${balancer} runs, but HAProxy does not answer in time, so it is unknown whether clients are served. Unless the host is overloaded, ` +
            `${ownCommand("logs", "balancer")} shows why.`,
    );
  }
  if (connections && connections.open >= connections.most) {
    addNote(
      `All ${connections.most} connections of the balancer are taken, and new clients wait; raise ` +
        "balancer.maxConnections.",
    );
  }
  for (const { group, app } of groups) {
    // The group that it succeeds may still answer them.
    if (app?.up === 0 && app.running !== 0 && !unreleased.includes(group))
      addNote(`Nothing answers the requests for ${group}.`);
    if (app?.running !== 0 || (pausedByBackup && pausedIn(group, status))) continue;
    addNote(
      unreleased.includes(group)
        ? `${group} has not been released yet. Fix the error that the last \`up\` reported, and run ${upCommand()} again.`
        : `${group} is down: ${pausedIn(group, status) ?? "no instance runs"}. ${upCommand()} brings it back.`,
    );
  }
  if (unfinished.length > 0) {
    addNote(
      `The release of ${unfinished.join(", ")} has not finished. Unless an \`up\` is still running, ${upCommand()} brings ` +
        "it to an end: it completes the release or rolls it back.",
    );
  }
  if (rejected.length > 0) {
    addNote(
      `The new version of ${rejected.join(", ")} has not been released, and the previous one still runs. Unless an \`up\` is ` +
        `still running, fix the error that it reported or restore the settings, and then run ${upCommand()}.`,
    );
  }
  for (const { member, restarts, isCrashLooping } of status.restarted ?? []) {
    if (!isCrashLooping) continue;
    addNote(
      `The app of ${member} has just exited, and is at restart number ${restarts}; ${ownCommand("logs", member)} shows why.`,
    );
  }
  for (const { member, failure, getsRequests } of status.unhealthy ?? []) {
    const advice = getsRequests
      ? " That does not keep requests from it, since its container is read-only or from before an upgrade. If it serves HTTP, set `check`."
      : "";
    addNote(`The app of ${member} is unhealthy: it ${failure}.${advice}`);
  }
  for (const { member, failure } of status.unready ?? []) {
    addNote(`The workload of ${member} ${failure}; ${ownCommand("logs", member)} shows its log.`);
  }
  for (const text of [...(status.schedulerErrors ?? []), ...jobs.flatMap(jobNotes)]) addNote(text);
  // The agent leaves with a workload that exits, which the note above has reported.
  const templateProblems = (status.templateProblems ?? []).filter(
    ({ member, isMemberDown }) =>
      !isMemberDown || !status.unready?.some((workload) => workload.member === member),
  );
  for (const text of describeTemplateProblems(templateProblems)) addNote(text);
  if (eventProblems.length > 0) {
    addNote(
      `These members do not run the events of the last \`up\`. ${upCommand()} rolls out those that the settings declare now. ` +
        "If a member fails a payload, or is not ready with it, first fix or revert that:",
      eventProblems.map(({ member, reason }) => `${member}: ${reason}`),
    );
  }
  if (status.staleKey !== undefined) addNote(status.staleKey);
  for (const text of peerNotes(status.peers ?? [])) addNote(text);
  for (const [address, names] of namesByAddress(status.failedOtherMembers)) {
    addNote(
      `Members at ${address} have failed: ${names}. Check that machine and the network to it, and run \`status\` there. If it is gone for ` +
        `good, run ${ownCommand("forget", address)}.`,
    );
  }
  if (waiting.length > 0) {
    addNote("These instances get no requests:", waiting.map(describeServer));
  }
  if (certificates.length > 0) {
    addNote(
      certificates.some(hasOrderFailed)
        ? "Certificates are missing. By `balancer.tls.email` they are ordered again, for which the authority asks http://HOST " +
            "at port 80; that has to lead to balancer.port:"
        : "HTTPS has certificates for these hosts:",
      certificates.map(describeCertificate),
    );
  }
  const overdue = certificates
    .filter((certificate) => isOverdue(certificate))
    .map(({ host }) => host);
  if (overdue.length > 0) {
    addNote(
      `The certificate of ${overdue.join(", ")} is overdue for renewal. Browsers refuse it once it has expired.`,
    );
  }
  if (faults.length > 0) {
    const condition = status.staleKey === undefined ? "" : " with the new key";
    const preview = byUsage(ownCommand("preview"), "`pulumi preview`");
    const text = faults.some(({ declared }) => declared === withData)
      ? `Data is lost. An \`up\` starts without it only if \`detachedVolumes\` allows that. ${preview} says what to do:`
      : `The next ${upCommand()}${condition} repairs:`;
    addNote(text, faults.map(describeDrift));
  }
  return notes;
}

/** Says which instances or balancers of a group are paused; undefined if none is. */
function pausedIn(group: string, { members }: Status): string | undefined {
  const paused = members
    .filter((member) => member.group === group && (member.app ?? member).status === "paused")
    .map(({ name }) => name);
  if (paused.length === 0) return undefined;
  return `${summarizeNames(paused)} ${paused.length === 1 ? "is" : "are"} paused`;
}

function namesByAddress(found: readonly Pick<Member, "name" | "address">[] = []) {
  return [...Map.groupBy(found, ({ address }) => address)].map(
    ([address, named]) => [address, summarizeNames(named.map(({ name }) => name))] as const,
  );
}

export function formatHeadline(stack: string, status: Status): string {
  if (status.unanswered) return `${stackTitle(stack)} does not answer.`;
  if (isHealthy(status)) return `${stackTitle(stack)} is healthy.`;
  const verdict = isHealthy(onlyAnswers(status)) ? "cannot be checked completely" : "is unhealthy";
  return `${stackTitle(stack)} ${verdict}.`;
}

/** Without the questions that have not been answered, as on an overloaded host. */
function onlyAnswers(status: Status): Status {
  return {
    ...status,
    silent: status.unconfigured ?? [],
    schedulerErrors: [],
    unready: status.unready?.filter(({ failure }) => failure !== uncheckable) ?? [],
  };
}

/** The status as text for people. {@link statusNotes} describes the last argument, which is false by default. */
export function formatStatus(stack: string, status: Status, isUnderMaintenance = false): string {
  const { groups, jobs = [], otherMembers = [], restarted = [], volumes = [] } = status;
  const parts = [formatHeadline(stack, status)];
  if (!status.unanswered) parts.push(formatTable(groupRows(groups)));
  if (status.payloads) parts.push(formatTable(payloadRows(status.payloads)));
  if (otherMembers.length > 0) parts.push(formatTable(otherMemberRows(otherMembers)));
  if (restarted.length > 0) {
    const rows = restarted.map(({ member, restarts }) => [member, String(restarts)]);
    parts.push(formatTable([["APP OF", "RESTARTS"], ...rows]));
  }
  if (volumes.length > 0) parts.push(formatTable(volumeRows(volumes)));
  if (jobs.length > 0) parts.push(formatTable(jobRows(jobs)));
  for (const { text, details } of statusNotes(status, isUnderMaintenance)) {
    parts.push(onOneLine(text));
    if (details.length > 0) parts.push(details.map((line) => `  ${onOneLine(line)}`).join("\n"));
  }
  return parts.join("\n\n");
}

/** A row for each folder of a group, since a group may have many instances. */
function volumeRows(volumes: readonly VolumeStatus[]): string[][] {
  const byFolder = Map.groupBy(volumes, ({ group, path }) => `${group} ${path}`);
  const rows = [...byFolder.values()].map(([first, ...others]) => {
    const { group, path, name } = first!;
    return [group, path, others.length === 0 ? name : `${name} and ${others.length} more`];
  });
  return [["DATA OF", "FOLDER", "VOLUME"], ...rows];
}
