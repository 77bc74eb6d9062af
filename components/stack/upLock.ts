import * as pulumi from "@pulumi/pulumi";
import { awaitBackup, lockData } from "../../lib/cluster/data/dataLock.ts";
import type { DesiredStack } from "../../lib/cluster/desiredStack.ts";
import { isStartedByPulumi } from "../../lib/host/packageFolder.ts";
import { appLabel, workloadLabel } from "../../lib/naming/labels.ts";
import { labelIn } from "../../lib/naming/resourceTypes.ts";
import { isReadOnlyRun } from "./runMode.ts";

/** An `up`'s hold on the lock that keeps it apart from backups, from before it inspects the engines. It usually lasts until the last change. */
export class UpLock {
  #unlock: (() => Promise<void>) | undefined;

  async take(
    input: Pick<DesiredStack, "settings" | "engines" | "owner" | "recorded">,
  ): Promise<void> {
    const { settings, engines, owner } = input;
    if (settings.swarm === "services" || !mayHaveData(input)) return;
    const onWait = (sentence: string) => void pulumi.log.info(sentence);
    const lock = { engine: engines[0], labels: owner.labels, onWait };
    if (isReadOnlyRun()) await awaitBackup(lock, false);
    else this.#unlock = await lockData(lock, "up");
  }

  /** An inline program does not learn that Pulumi has stopped, and would keep the lock for as long as its process runs. */
  async releaseIfInline(): Promise<void> {
    if (!isStartedByPulumi()) await this.release();
  }

  async release(): Promise<void> {
    await this.#unlock?.();
  }
}

/** Only apps and workloads have data, also those that this `up` removes. */
function mayHaveData({ settings, recorded }: Pick<DesiredStack, "settings" | "recorded">): boolean {
  return (
    settings.groups.some((group) => "app" in group || group.workload) ||
    recorded.resources.some(
      ({ outputs }) => labelIn(outputs, workloadLabel) ?? labelIn(outputs, appLabel),
    )
  );
}
