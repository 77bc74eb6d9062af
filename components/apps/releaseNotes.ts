/** What the program says about the release of an app that no difference of a resource shows. */
import * as pulumi from "@pulumi/pulumi";
import { irreversibleNote } from "../../lib/apps/releaseOutcome.ts";
import { unreleasedNote } from "../../lib/apps/unreleased.ts";
import type { ContainerPlace } from "./instanceArgs.ts";
import { unchangedContainer } from "./instanceSpec.ts";

/** @param place that of the app's first instance. */
export function announceRelease(place: ContainerPlace): void {
  if (pulumi.runtime.isDryRun()) {
    noteUnreleased(place);
    noteIrreversible(place);
  }
  warnOfNewAddresses(place);
}

/** A preview shows no change of a container that a failed `up` has created, although the next `up` releases it. */
function noteUnreleased({ plan: { generations }, groupApp: { instances } }: ContainerPlace): void {
  for (const { id, name } of instances.filter(({ name }) => generations.awaitsRelease(name))) {
    void pulumi.log.info(unreleasedNote(id, generations.recorded.releasedContainers.get(name)));
  }
}

function noteIrreversible({ plan, groupApp, instance }: ContainerPlace): void {
  const folders = plan.generations.recorded.apps.get(instance.name)?.volumes.keys() ?? [];
  const shared = Object.values(groupApp.app.sharedVolumes);
  const hasData = [...folders].some((path) => !shared.includes(path));
  if (hasData && unchangedContainer(plan, groupApp, instance) === undefined) {
    void pulumi.log.info(irreversibleNote(groupApp.group));
  }
}

/** Instances from before there were proxies have the group's name themselves, and take its addresses with them. */
function warnOfNewAddresses({ plan, groupApp, instance, hasProxy, image }: ContainerPlace): void {
  const { group, app } = groupApp;
  const recorded = plan.generations.recorded.apps.get(instance.name);
  const hasClients = plan.agents.apps.some(
    (other) => other !== groupApp && other.app.network === app.network && !other.app.schedule,
  );
  if (!hasClients || !recorded?.aliases.includes(group)) return;
  const advice = "Restart clients that resolve its name only once, such as nginx, after this `up`.";
  if (hasProxy) {
    void pulumi.log.warn(`${group} gets a stable address with this release. ${advice}`);
    return;
  }
  image.apply((id) => {
    if (id === recorded.image) return;
    void pulumi.log.warn(
      `The tag of ${group}'s image has moved, so its address changes. ${advice} Any change of its settings gives it a stable address.`,
    );
  });
}
