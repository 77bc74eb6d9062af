/** `npm run drift`: lists differences between the configuration, the state, the engine and the members. */
import { keptVolumeNotes, describeOwner } from "../lib/cluster/observe/leftovers.ts";
import { adviceOnUnanswered } from "../lib/cluster/observe/unanswered.ts";
import { readRecordedState } from "../lib/cluster/state/recorded.ts";
import { requireEngine } from "../lib/docker/engine.ts";
import { stackTitle } from "../lib/output/advice.ts";
import { print, printHighlighted, printNote } from "../lib/output/printable.ts";
import { formatTable, wrapCells } from "../lib/output/table.ts";
import { UserError } from "../lib/system/errors.ts";
import { inspectCommands } from "./commandLines/cluster.ts";
import { healthRows, staleKeyNote } from "./drift/health.ts";
import { unrecorded } from "./drift/inspect.ts";
import { plannedChanges } from "./drift/plannedChanges.ts";
import { eventRows, peerRows, templateRows } from "./drift/rows.ts";
import { topologyOf } from "./drift/topology.ts";
import { command } from "./stack/command.ts";
import type { CommandStack } from "./stack/load.ts";
import { refuseLargeConfig } from "./stack/settings.ts";
import { notUpError } from "./stack/refusals.ts";
import { refreshOptions } from "./start/up.ts";

await command(inspectCommands.drift, async ({ options: { json }, ...target }) => {
  const rows = await findDrift(target);
  // At most 40 characters in each column, so that a row fits on a wide terminal.
  const cells = rows.map(({ what, declared, found, side }) => [what, declared, found, side]);
  if (json) print(JSON.stringify(rows, null, 2));
  else if (rows.length === 0) print(`${stackTitle(target.stack)} is as declared, nothing differs.`);
  else
    printHighlighted(formatTable([["WHAT", "DECLARED", "FOUND", "SIDE"], ...wrapCells(cells, 40)]));
  return rows.length === 0 ? 0 : 1;
});

async function findDrift(selected: CommandStack) {
  const { stack, engine, resources } = selected;
  // Check first: installing the base images would start a Docker engine, which this command must not do.
  await requireEngine(engine);
  await refuseLargeConfig(stack, selected.env);
  const target = await selected.withTools();
  const { rows, others, kept } = await unrecorded(target);
  // On standard error, since another program may read the differences.
  for (const state of others) {
    printNote(`The engine has ${describeOwner(stack, state)}, which is not the current state.`);
  }
  for (const note of keptVolumeNotes(kept)) printNote(note);
  if (!readRecordedState(resources).hasResources) {
    if (rows.length > 0) return rows;
    throw notUpError(stack);
  }
  // Preview first: Pulumi keeps the CPUs busy, so agents might time out if they were queried at the same time.
  const planned = await plannedChanges(target, await refreshOptions(engine, resources));
  const observed = await topologyOf(target).inspect(true);
  if (observed.unanswered) {
    const advice = adviceOnUnanswered(observed.unanswered);
    throw new UserError(`Drift could not be determined, because no agent answers. ${advice}`);
  }
  const staleKey = await staleKeyNote(observed);
  if (staleKey !== undefined) printNote(staleKey);
  return [
    ...planned,
    ...rows,
    ...observed.faults,
    ...peerRows(observed.peers),
    ...eventRows(observed.eventProblems),
    ...templateRows(observed.templateProblems),
    ...(await healthRows(observed)),
  ];
}
