/** `npm stop`: destroys what `npm start` created. */
import { rm } from "node:fs/promises";
import { stackLabel, stateLabel } from "../lib/naming/labels.ts";
import { namesOf, project } from "../lib/naming/names.ts";
import { UserError } from "../lib/system/errors.ts";
import { claimantOf } from "../lib/cluster/neighbourTable/demand.ts";
import { releaseEntries } from "../lib/cluster/neighbourTable/limits.ts";
import { withDataLock } from "../lib/cluster/data/dataLock.ts";
import { recordLastUse } from "../lib/cluster/data/lastUse.ts";
import { pinNamedImages } from "../lib/docker/images/pinned.ts";
import { deployCommands } from "./commandLines/deploy.ts";
import { confirmDefaultStack } from "./stack/question.ts";
import { command } from "./stack/command.ts";
import { keptVolumes, ownerOf } from "./stack/owner.ts";
import { recover, removeEmptyStack, removeStaleLocks } from "./stack/recovery.ts";
import { hasEmbeddedBackend, archiveState } from "./backend/stateFiles.ts";
import { destroy } from "./stop/destroy.ts";
import { settlePinnedImages } from "./stop/keptData.ts";
import { findKilledRestore, withSettledData } from "./backup/killedRestore.ts";
import { removeLost } from "./stop/lostState.ts";
import { refuseOtherEngine, refuseProtected } from "./stop/destroyChecks.ts";
import { recordCurrentEngine } from "./start/up.ts";
import { print, printNote } from "../lib/output/printable.ts";
import { readRecordedState } from "../lib/cluster/state/recorded.ts";

await command(deployCommands.stop, async ({ options, isNamed, ...selected }) => {
  const { yes = false, state: states, volumes: removesData } = options;
  const { stack, engine, exists, stateError } = selected;
  refuseProtected(selected);
  const owner = ownerOf(selected);
  const { hasResources: isUp } = readRecordedState(selected.resources);
  // Before the toolchain, which would start an engine on this machine.
  const hasMoved = isUp && (await refuseOtherEngine(selected, yes));
  const isConfirmed =
    !isUp || isNamed || yes || (await confirmDefaultStack(selected, "Destroy", "stop"));
  if (!isConfirmed) return 1;
  const target = await selected.withTools();
  // Check again: the toolchain may have started a Docker engine that could not be inspected before.
  if (isUp) await refuseOtherEngine(selected, yes);
  if (stateError !== undefined && !hasEmbeddedBackend(target.env)) throw new UserError(stateError);
  await recover(target);
  const removed = [owner.labels];
  // The last `up` may have had other settings, or have pinned nothing.
  for (const each of target.engines) {
    await pinNamedImages(each, owner.labels, target.settings.groups);
    await recordLastUse(each, owner.labels);
  }
  if (await findKilledRestore(target))
    await withSettledData(target, "restore", () => Promise.resolve());
  const lock = { engines: target.engines, labels: owner.labels, onWait: printNote };
  if (isUp) {
    const current = hasMoved ? await recordCurrentEngine(target) : target;
    const code = await withDataLock(lock, "destroy", () => destroy(current, removesData, states));
    if (code !== 0) return code;
  } else {
    // Objects that the current state created but did not record need no --state option.
    const { [stateLabel]: currentStateId = [] } = owner.labels;
    const consent = { yes, removesData, states: [...states, currentStateId].flat() };
    const lost = await withDataLock(lock, "destroy", () => removeLost(target, consent));
    if (lost === undefined) return 1;
    removed.push(...lost);
  }
  await settlePinnedImages(owner.labels, target.engines, keptVolumes(target, removesData));
  for (const each of target.engines) await recordLastUse(each, owner.labels);
  const { hostAgentDir } = namesOf(project, owner.labels[stackLabel]);
  await rm(hostAgentDir, { recursive: true, force: true });
  // Also neighbour table entries that the state does not record, such as those of a lost state.
  for (const labels of removed) await releaseEntries(engine, claimantOf(labels));
  if (stateError !== undefined) {
    await removeStaleLocks(stack);
    print(`The unreadable state was moved to ${await archiveState(stack)}.`);
  }
  if (exists && (await removeEmptyStack(target))) {
    // After a destroy, Pulumi advises that command, which would also delete the stack's file.
    print(`Stack ${stack} is removed, and so is its state; \`pulumi stack rm\` is not needed.`);
  }
  return 0;
});
