/** What a preview does to each app, job and workload as a whole, and to the balancer. */
import { recordedData } from "../cluster/containers/volumes.ts";
import { dataMountsIn } from "../cluster/data/groupVolumes.ts";
import {
  appLabel,
  appRole,
  groupLabel,
  jobRole,
  labelsIn,
  roleLabel,
  workloadLabel,
} from "../naming/labels.ts";
import type { Outputs } from "../naming/resourceTypes.ts";
import { balancerGroup } from "../settings/apps/groups.ts";
import { actionOf, changedPaths, groupOf, inputsOf, type PreviewStep } from "./preview.ts";
import { memberCountOf } from "./services.ts";

/** A container or a service, as it is before or after its step. */
interface Instance {
  readonly kind: "app" | "job" | "workload" | "balancer";
  readonly group: string;
  readonly count: number;
  /** The names of its volumes and host folders. */
  readonly data: readonly string[];
  readonly step: PreviewStep;
}

export interface ProgramChange extends Pick<Instance, "kind" | "group"> {
  /** Like `after`, how many instances it has. */
  readonly before: number;
  readonly after: number;
  /** With what its instances are replaced; undefined if none is. */
  readonly replacement: "new image" | "same image" | undefined;
  /** Whether it loses instances whose data nothing uses afterwards. */
  readonly leavesData: boolean;
}

export function programChanges(steps: readonly PreviewStep[]): ProgramChange[] {
  const without = (op: string) => steps.filter((step) => actionOf(step) && step.op !== op);
  const before = without("create").flatMap((step) => instanceOf(step, step.oldState?.inputs));
  const after = without("delete").flatMap((step) => instanceOf(step));
  const dataInUse = new Set(after.flatMap(({ data }) => data));
  const programs = Map.groupBy([...before, ...after], ({ kind, group }) => `${kind} ${group}`);
  return [...programs.values()].map((instances) => {
    const { kind, group } = instances[0]!;
    const old = instances.filter((instance) => before.includes(instance));
    const replaced = old.map(({ step }) => step).filter(replacesInstance);
    const image = replaced.some(changesImage) ? "new image" : "same image";
    // A workload that becomes an app keeps its data, although a preview may not know the app's volumes yet.
    const inGroup = (all: Instance[]) => countOf(all.filter((other) => other.group === group));
    const isShrinking = inGroup(after) < inGroup(before);
    return {
      kind,
      group,
      before: countOf(old),
      after: countOf(instances) - countOf(old),
      replacement: replaced.length > 0 ? image : undefined,
      leavesData: isShrinking && old.some(({ data }) => data.some((name) => !dataInUse.has(name))),
    };
  });
}

function instanceOf(step: PreviewStep, inputs: Outputs = inputsOf(step)): Instance[] {
  const labels = labelsIn(inputs["labels"]);
  const kind = kindOf(labels);
  if (kind === undefined) return [];
  const mounts = kind === "workload" ? dataMountsIn(inputs) : recordedData(inputs);
  const data = kind === "balancer" ? [] : mounts.map(({ name }) => name);
  const count = Number(memberCountOf(inputs)) || 1;
  return [{ kind, group: groupOf(step, labels), count, data, step }];
}

function kindOf(labels: ReadonlyMap<string, string>): Instance["kind"] | undefined {
  const role = labels.get(roleLabel);
  if (role === appRole || role === jobRole) return role;
  if (role === "joiner" && labels.get(groupLabel) === balancerGroup) return "balancer";
  return labels.has(workloadLabel) ? "workload" : undefined;
}

function countOf(instances: readonly Instance[]): number {
  return instances.reduce((sum, { count }) => sum + count, 0);
}

/** Swarm replaces the tasks of a service that is updated. */
function replacesInstance(step: PreviewStep): boolean {
  return step.op === "replace" || changedPaths(step).some((path) => path.startsWith("taskSpec"));
}

/** A tag that has moved leaves the label as it is, and an instance that was never released shows no changed input. */
function changesImage(step: PreviewStep): boolean {
  const nameIn = (inputs?: Outputs) => labelsIn(inputs?.["labels"]).get(appLabel);
  const isRenamed = nameIn(step.oldState?.inputs) !== nameIn(inputsOf(step));
  return isRenamed || changedPaths(step).some((path) => /(^|\.)image$/.test(path));
}

export function removedDataWarnings(programs: readonly ProgramChange[]): string[] {
  return programs
    .filter(({ leavesData }) => leavesData)
    .map(({ kind, group, before, after }) => {
      const loss =
        after === 0
          ? "is removed, and its data goes offline"
          : `loses ${before - after} of ${before} instances, whose data goes offline`;
      return `The ${kind} ${group} ${loss}. That data stays on the engine, and is attached again if you revert this change.`;
    });
}
