/** What the program contributes to a review. */
import * as pulumi from "@pulumi/pulumi";
import { commandInputs } from "../../lib/cluster/state/commands.ts";
import { storageType } from "../../lib/naming/resourceTypes.ts";
import { recordFact } from "../../lib/review/facts.ts";
import {
  hiddenValue,
  recordedSettings,
  type SettingChange,
  settingChanges,
  settingsRecord,
  type SettingsRecord,
} from "../../lib/review/settings.ts";
import { noKey } from "../../lib/serf/keyring.ts";
import { isPartialRun, isRefreshOrDestroy } from "../runtime/runMode.ts";
import type { StackPlan } from "./model/stackPlan.ts";

type PlannedStack = Pick<StackPlan, "cluster" | "recorded">;

/** Undefined for a cluster in another program: it has no review, and Pulumi shows how its arguments change. */
export function settingsToRecord({ cluster, recorded }: PlannedStack): SettingsRecord | undefined {
  if (cluster.resourcePrefix !== "") return undefined;
  const { values, ownValues, isSecret } = cluster.configuration;
  // Such a run does not apply all settings, but Pulumi records the outputs of every component.
  return isPartialRun()
    ? recordedSettings(recorded.resources)
    : settingsRecord(values, isSecret, ownValues);
}

/** Since the last `up` that has completed; undefined if that is not known. */
export function changedSettingsOf(plan: PlannedStack): SettingChange[] | undefined {
  const [before, after] = [recordedSettings(plan.recorded.resources), settingsToRecord(plan)];
  return before && after && settingChanges(before, after);
}

export function recordFacts(plan: StackPlan): void {
  if (!pulumi.runtime.isDryRun() || isRefreshOrDestroy()) return;
  const { recorded, settings, generations } = plan;
  const changes = changedSettingsOf(plan);
  if (recorded.hasResources) recordFact(recorded, { kind: "settings", changes });

  const [keys] = commandInputs(recorded.resources, storageType);
  if (settings.encryptGossip !== (keys?.gossipKey !== noKey))
    recordFact(recorded, {
      kind: "encryption",
      isOn: settings.encryptGossip,
      isDeployed: keys !== undefined,
    });

  // Otherwise the preflight has compared the engines.
  if (!generations.isOffline || !recorded.hasResources) return;
  for (const change of addressChanges(plan, changes)) {
    const isSecret = plan.cluster.configuration.isSecret(change.setting.replace(/\[.*/, ""));
    const hidden = isSecret && { before: hiddenValue, after: hiddenValue };
    recordFact(recorded, { kind: "engineAddress", ...change, ...hidden });
  }
}

function addressChanges(
  { recorded, settings }: StackPlan,
  changes: readonly SettingChange[] = [],
): SettingChange[] {
  const listed = settings.engines.map(({ name, host }, index) => ({
    setting: `engines[${index}].host`,
    before: recorded.engineHosts.find((engine) => engine.name === name)?.host ?? host,
    after: host,
  }));
  // The docker client's engine differs between machines, so it counts only if the setting was removed.
  const isRemoved = listed.length === 0 && changes.some(({ setting }) => setting === "dockerHost");
  const after = settings.dockerHost ?? (isRemoved ? "the docker client's engine" : undefined);
  const before = recorded.engineHost?.host;
  const single = before && after ? [{ setting: "dockerHost", before, after }] : [];
  return [...single, ...listed].filter((change) => change.before !== change.after);
}
