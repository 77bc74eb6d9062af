/** Logs the effects of an app's release that no resource diff shows. */
import * as pulumi from "@pulumi/pulumi";
import type { AppPlan } from "../../lib/apps/plan/app.ts";
import type { AppContext } from "../../lib/apps/plan/context.ts";
import type { GroupApp } from "../../lib/apps/plan/groupApps.ts";
import type { AppImagePlan } from "../../lib/apps/plan/images.ts";
import { hasGroupAlias, unchangedContainer } from "../../lib/apps/plan/instanceSpec.ts";
import { takesOverData } from "../../lib/apps/rollback.ts";
import { irreversibleNote } from "../../lib/apps/release/outcome.ts";
import { recordFact } from "../../lib/review/facts.ts";

/** The length of Docker's short container IDs. */
const shortIdLength = 12;

export function logReleaseNotes(context: AppContext, groupApp: GroupApp, { image }: AppPlan): void {
  if (pulumi.runtime.isDryRun()) {
    noteUnreleased(context, groupApp);
    noteIrreversible(context, groupApp);
  }
  warnOfNewAddresses(context, groupApp, image);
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
  if (
    takesOverData(groupApp.app, data) &&
    unchangedContainer(context, groupApp, instance) === undefined
  ) {
    void pulumi.log.info(irreversibleNote(groupApp.group));
  }
}

/** Instances of state formats 2 and 3 have the group's DNS name, so replacing them changes its addresses. */
function warnOfNewAddresses(context: AppContext, groupApp: GroupApp, image: AppImagePlan): void {
  const { group, app } = groupApp;
  const instance = groupApp.instances[0]!;
  const recorded = context.recordedApps.apps.get(instance.name);
  const hasClients = context.apps.some(
    (other) => other !== groupApp && other.app.network === app.network && !other.app.schedule,
  );
  if (!hasClients || !recorded?.aliases.includes(group)) return;
  const advice = "Restart clients that resolve its name only once, such as nginx, after this `up`.";
  if (!hasGroupAlias(context, groupApp)) {
    void pulumi.log.warn(`${group} gets a stable address with this release. ${advice}`);
  } else if (image.kind === "pulled" && image.tagOn(instance.engine).hasMoved) {
    void pulumi.log.warn(
      `The tag of ${group}'s image has moved, so its address changes. ${advice} Any change of its settings gives it a stable address.`,
    );
  }
}
