/** Tells a preview the effects of an app's release that no resource diff shows. */
import * as pulumi from "@pulumi/pulumi";
import type { AppContext } from "../../lib/apps/plan/context.ts";
import type { GroupApp } from "../../lib/apps/plan/groupApps.ts";
import { unchangedContainer } from "../../lib/apps/plan/instanceSpec.ts";
import { takesOverData } from "../../lib/apps/rollback.ts";
import { irreversibleNote } from "../../lib/apps/release/outcome.ts";
import { recordFact } from "../../lib/review/facts.ts";

/** The length of Docker's short container IDs. */
const shortIdLength = 12;

export function logReleaseNotes(context: AppContext, groupApp: GroupApp): void {
  if (!pulumi.runtime.isDryRun()) return;
  noteUnreleased(context, groupApp);
  noteIrreversible(context, groupApp);
}

/** A preview shows no change of a container that a failed `up` has created, although the next `up` releases it. */
function noteUnreleased({ appState, recordedApps }: AppContext, { instances }: GroupApp): void {
  for (const { id, name } of instances.filter(({ name }) => appState.awaitsRelease(name))) {
    const released = recordedApps.releasedContainers.get(name);
    const previous =
      released === undefined ? "" : ` It succeeds ${released.slice(0, shortIdLength)}.`;
    void pulumi.log.info(`${id} has a container that the last \`up\` did not release.${previous}`);
    recordFact({ kind: "unreleased", instance: id, released });
  }
}

function noteIrreversible(context: AppContext, groupApp: GroupApp): void {
  const instance = groupApp.instances[0]!;
  const { data = [] } = context.recordedApps.apps.get(instance.name) ?? {};
  if (!takesOverData(groupApp.app, data) || unchangedContainer(context, groupApp, instance)) return;
  void pulumi.log.info(irreversibleNote(groupApp.group));
}
