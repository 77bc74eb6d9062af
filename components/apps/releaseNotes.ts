/** Tells a preview the effects of an app's release that no resource diff shows. */
import * as pulumi from "@pulumi/pulumi";
import type { GroupApp } from "../../lib/apps/plan/groupApps.ts";
import { recordFact } from "../../lib/review/facts.ts";
import type { AppsPlan } from "./layer.ts";

/** The length of Docker's short container IDs. */
const shortIdLength = 12;

/** A preview shows no change of a container that a failed `up` has created, although the next `up` releases it. */
export function noteUnreleased(plan: AppsPlan, { instances }: GroupApp): void {
  if (!pulumi.runtime.isDryRun()) return;
  const { appState, recorded, recordedApps } = plan;
  for (const { id, name } of instances.filter(({ name }) => appState.awaitsRelease(name))) {
    const released = recordedApps.releasedContainers.get(name);
    const previous =
      released === undefined ? "" : ` It succeeds ${released.slice(0, shortIdLength)}.`;
    void pulumi.log.info(`${id} has a container that the last \`up\` did not release.${previous}`);
    recordFact(recorded, { kind: "unreleased", instance: id, released });
  }
}
