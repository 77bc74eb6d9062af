/** What the program contributes to a review, and to a preview without one. */
import * as pulumi from "@pulumi/pulumi";
import { containerArgs, withMounts } from "../../lib/cluster/containers/args.ts";
import { describeContainer } from "../../lib/cluster/containers/description.ts";
import type { Secrets } from "../../lib/cluster/configuration/configurations.ts";
import { imageMounts } from "../../lib/cluster/data/imageFolders.ts";
import { workloadData } from "../../lib/cluster/data/instanceData.ts";
import { keepsContainer } from "../../lib/cluster/rollout/plan.ts";
import { commandInputs } from "../../lib/cluster/state/recorded.ts";
import { labelList, labelsIn, memberLabel, workloadLabel } from "../../lib/naming/labels.ts";
import { containerType } from "../../lib/naming/resourceTypes.ts";
import { isReviewed, recordFact } from "../../lib/review/facts.ts";
import type { PreviewStep } from "../../lib/review/preview.ts";
import { programChanges, removedDataWarnings } from "../../lib/review/programs.ts";
import {
  hiddenValue,
  recordedSettings,
  type SettingChange,
  settingChanges,
  settingsRecord,
  type SettingsRecord,
} from "../../lib/review/settings.ts";
import { workloadSummary } from "../../lib/review/workloads.ts";
import { noKey } from "../../lib/serf/keyring.ts";
import { warn } from "./checks/preflight.ts";
import { isPartialRun, isRefreshOrDestroy } from "../runtime/runMode.ts";
import type { StackPlan } from "./model/stackPlan.ts";

/** Undefined for a cluster in another program: it has no review, and Pulumi shows how its arguments change. */
export function settingsToRecord({ cluster, recorded }: StackPlan): SettingsRecord | undefined {
  if (cluster.resourcePrefix !== "") return undefined;
  const { values, ownValues, isSecret } = cluster.configuration;
  // Such a run does not apply all settings, but Pulumi records the outputs of every component.
  return isPartialRun()
    ? recordedSettings(recorded.resources)
    : settingsRecord(values, isSecret, ownValues);
}

export function describeChange(plan: StackPlan): void {
  if (!pulumi.runtime.isDryRun() || isRefreshOrDestroy()) return;
  if (isReviewed()) {
    recordFacts(plan);
    return;
  }
  // A review says the same, from Pulumi's own steps.
  const steps = expectedSteps(plan);
  const { warnings, notes } = workloadSummary(steps, plan.settings.maxUnavailable);
  const apps = programChanges(steps).filter(({ kind }) => kind === "app");
  warn([...warnings, ...notes, ...removedDataWarnings(apps)]);
}

function recordFacts(plan: StackPlan): void {
  const { recorded, settings, generations } = plan;
  const [before, after] = [recordedSettings(recorded.resources), settingsToRecord(plan)];
  const changes = before && after && settingChanges(before, after);
  if (recorded.hasResources) recordFact({ kind: "settings", changes });

  const [keys] = commandInputs(recorded.resources, /:Command::storage$/) as Secrets[];
  if (settings.encryptGossip !== (keys?.gossipKey !== noKey))
    recordFact({
      kind: "encryption",
      isOn: settings.encryptGossip,
      isDeployed: keys !== undefined,
    });

  // Otherwise the preflight has compared the engines.
  if (!generations.isOffline || !recorded.hasResources) return;
  for (const change of addressChanges(plan, changes)) {
    const isSecret = plan.cluster.configuration.isSecret(change.setting.replace(/\[.*/, ""));
    const hidden = isSecret && { before: hiddenValue, after: hiddenValue };
    recordFact({ kind: "engineAddress", ...change, ...hidden });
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

/** The steps that Pulumi is going to plan for the recorded containers, as far as they are those of joiners and apps. */
function expectedSteps(plan: StackPlan): PreviewStep[] {
  const { recorded, agents } = plan;
  const data = workloadData(plan, agents.joiners);
  const planned = new Map(agents.joiners.map((member) => [member.name, member]));
  const containers = recorded.resources.filter(({ type }) => type === containerType);
  return containers.map(({ urn, type, outputs }) => {
    const oldState = { type, inputs: outputs };
    // Of an app's instance, only whether it stays matters here.
    if (planned.has(labelsIn(outputs["labels"]).get(memberLabel) ?? ""))
      return { op: "same", urn, oldState, newState: oldState };
    const member = planned.get(String(outputs["name"]));
    if (member === undefined) return { op: "delete", urn, oldState };
    const { name, container } = member;
    const labels = labelList(
      container.workload ? { [workloadLabel]: container.workload.source } : {},
    );
    const ofImage = data.has(name) ? imageMounts(data.get(name)!) : [];
    const volumes = withMounts(
      containerArgs(name, describeContainer(container), {}).volumes,
      ofImage,
    );
    return {
      op: keepsContainer(plan, member) ? "same" : "replace",
      urn,
      oldState,
      newState: { type, inputs: { labels, volumes } },
    };
  });
}
