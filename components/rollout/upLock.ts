import * as pulumi from "@pulumi/pulumi";
import type { Claim } from "../../lib/cluster/data/claim.ts";
import {
  awaitBackup,
  type DataLock,
  type HeldLock,
  lockData,
} from "../../lib/cluster/data/dataLock.ts";
import type { DesiredStack } from "../../lib/cluster/desiredStack.ts";
import { isStartedByPulumi } from "../../lib/pulumi/packageFolder.ts";
import { appLabel, workloadLabel } from "../../lib/naming/labels.ts";
import { labelIn } from "../../lib/naming/resourceTypes.ts";
import { isReadOnlyRun } from "../runtime/runMode.ts";

/** An `up`'s hold on the lock that keeps it apart from backups, from before it inspects the engines. It usually lasts until the last change. */
export class UpLock {
  #held: HeldLock | undefined;

  async take(input: LockInput & Pick<DesiredStack, "settings" | "recorded">): Promise<void> {
    if (input.settings.swarm === "services" || !mayHaveData(input)) return;
    if (isReadOnlyRun()) await awaitBackup(lockOf(input));
    else await this.hold(input);
  }

  /** Takes the lock even for a stack without data, unless it is held already. */
  async hold(input: LockInput): Promise<Claim> {
    return (this.#held ??= await lockData(lockOf(input), "up"));
  }

  /** An inline program does not learn that Pulumi has stopped, and would keep the lock for as long as its process runs. */
  async endPlanning(): Promise<void> {
    await this.#held?.confirm();
    if (!isStartedByPulumi()) await this.release();
  }

  async release(): Promise<void> {
    await this.#held?.release();
  }
}

type LockInput = Pick<DesiredStack, "engines" | "owner">;

function lockOf({ engines, owner }: LockInput): DataLock {
  const onLoss = ({ message }: Error) => {
    // Pulumi's SDK would let the rollout continue after an error. The process of an inline program is the user's.
    if (isStartedByPulumi()) void pulumi.log.error(message).finally(() => process.exit(1));
  };
  return { engines, labels: owner.labels, onWait: (text) => void pulumi.log.info(text), onLoss };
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
