/** Looks at a cluster once, for `npm run status` in all its forms. */
import { unfinishedGroups } from "../../../lib/apps/releaseMarks.ts";
import {
  balancedServers,
  certificatesOfAll,
  connectionsOfAll,
  hostCertificates,
  openConnections,
  serversOfAll,
} from "../../../lib/apps/servers.ts";
import { whose } from "../../../lib/cluster/observe/leftovers.ts";
import { readRecordedState } from "../../../lib/cluster/state/recorded.ts";
import { unknownIfRefused } from "../../../lib/docker/images/pull.ts";
import { ownCommand } from "../../../lib/host/advice.ts";
import { UserError } from "../../../lib/host/errors.ts";
import { roleLabel, schedulerRole } from "../../../lib/naming/labels.ts";
import { answersOf, restartedInstances } from "../drift/health.ts";
import {
  type DriftObservation,
  inspectForDrift,
  isComplete,
  unrecorded,
} from "../drift/inspect.ts";
import { notUp, type Stack } from "../stack/state.ts";
import { jobsOf } from "./jobs.ts";
import { groupsOf, membersOf, sightsOf } from "./members.ts";
import type { Status } from "./screen.ts";

/** @throws UserError if no `up` has completed. */
export async function look(place: Stack): Promise<Status> {
  const { stack, fault } = place;
  if (fault !== undefined) throw new UserError(fault);
  const { hasServices } = readRecordedState(place.resources);
  if (isComplete(place)) return await statusOf(await inspectForDrift(place), hasServices);
  const [other] = (await unrecorded(place)).others;
  if (other === undefined) throw notUp(stack);
  throw new UserError(
    `The engine has ${whose(stack, other)}, which is not the current state. ${ownCommand("drift")} lists what it has.`,
  );
}

async function statusOf(sight: DriftObservation, hasServices: boolean): Promise<Status> {
  const { members = [], containers, views, balancers, faults } = sight;
  const ask = <T>(question: (balancer: string) => Promise<T>) =>
    answersOf(balancers, ({ name }) => question(name));
  const clocks = containers.filter(
    (one) => one.labels[roleLabel] === schedulerRole && one.isRunning,
  );
  const [answers, connections, certificates, sights, jobs, restarted, unfinished] =
    await Promise.all([
      ask(async (name) => ({ name, servers: await balancedServers(name) })),
      ask(openConnections).then(connectionsOfAll),
      ask(hostCertificates).then(certificatesOfAll),
      sightsOf(members, views),
      jobsOf(clocks),
      restartedInstances(containers),
      // No release marks the tasks of services. A container that an `up` removes meanwhile is no error.
      hasServices ? [] : unfinishedGroups(containers).catch(unknownIfRefused),
    ]);
  const servers = serversOfAll(answers.map((one) => one.servers));
  const found = { ...sight, servers };
  return {
    groups: groupsOf(found),
    members: membersOf(found, sights),
    ...jobs,
    restarted,
    unfinished,
    silent: balancers
      .map(({ name }) => name)
      .filter((name) => !answers.some((one) => one.name === name)),
    faults,
    waiting: (servers ?? []).filter(({ status }) => status !== "up"),
    connections,
    certificates,
  };
}
