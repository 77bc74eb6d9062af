/** The steps of a preview, for the program. Pulumi does not tell it those, but its answer for each resource shows the step. */
import { isDeepStrictEqual } from "node:util";
import { clusterType } from "../cluster/state/ownResources.ts";
import { groupLabel } from "../naming/labels.ts";
import {
  appType,
  commandType,
  hostAgentType,
  labelIn,
  memberEventsType,
  type Outputs,
  type RecordedResource,
} from "../naming/resourceTypes.ts";
import { isUsersResource, partsOf, type PreviewStep } from "./preview.ts";
import type { SettingChange } from "./settings.ts";

/** The types of a `SerfCluster` and its parents, in the URN of a child. */
const clusterParents = new RegExp(`(?<=::)((?!::).)*${clusterType}\\$`);

export interface PreviewedResource extends RecordedResource {
  readonly inputs: Outputs;
  /** The preview knows no ID for a resource that is created or replaced. */
  readonly isNew: boolean;
  /** Whether it is a command whose output the preview does not know. */
  readonly runs: boolean;
}

interface Stack {
  /** A program can read only their outputs, which stand for the previous inputs. */
  readonly recorded: readonly RecordedResource[];
  readonly settings: readonly SettingChange[];
  readonly retainData: boolean;
}

export function observedSteps(
  previewed: readonly PreviewedResource[],
  stack: Stack,
): PreviewStep[] {
  // Without the parents, which an alias may change.
  const keyOf = ({ urn }: RecordedResource) => JSON.stringify(partsOf(urn));
  const recorded = new Map(stack.recorded.map((resource) => [keyOf(resource), resource]));
  const declared = new Set(previewed.map(keyOf));
  const deleted = stack.recorded
    .filter((resource) => !declared.has(keyOf(resource)))
    .map((old) => ({ op: "delete", urn: old.urn, oldState: oldStateOf(old, {}, stack) }));
  const others = previewed.map((resource): PreviewStep => {
    const { urn, type, inputs, isNew, runs } = resource;
    const [old, newState] = [recorded.get(keyOf(resource)), { type, inputs }];
    if (old === undefined) return { op: "create", urn, newState };
    const oldState = oldStateOf(old, inputs, stack);
    const diffReasons = Object.keys(inputs).filter(
      (key) => !isDeepStrictEqual(inputs[key], oldState.inputs[key]),
    );
    const isUpdated = runs || commandOf(resource, previewed)?.runs;
    if (!isNew && !isUpdated) return { op: "same", urn, oldState, newState };
    return { op: isNew ? "replace" : "update", urn, oldState, newState, diffReasons };
  });
  return [...others, ...deleted].filter(isOfCluster);
}

/** A user's resource may also have a `SerfCluster` as its parent. */
function isOfCluster({ op, urn }: PreviewStep): boolean {
  return !isUsersResource({ op, urn: urn.replace(clusterParents, "") });
}

function oldStateOf(resource: RecordedResource, wanted: Outputs, stack: Stack) {
  const { urn, type, outputs = {} } = resource;
  const retainOnDelete = stack.retainData || urn.includes(`${appType}$`);
  const stdin = commandOf(resource, stack.recorded)?.outputs?.["stdin"];
  const inputs = { ...(typeof stdin === "string" ? (JSON.parse(stdin) as Outputs) : outputs) };
  // The host agent's command gets the keys besides.
  delete inputs["gossipKey"];
  delete inputs["rpcToken"];
  // Docker reports the image's user too.
  const userSetting = `groups.${labelIn(outputs, groupLabel) ?? ""}.`;
  const isUserChanged = stack.settings.some(
    ({ setting }) => setting.startsWith(userSetting) && /\.(app|workload)\.user$/.test(setting),
  );
  if (!("user" in wanted) && !isUserChanged) delete inputs["user"];
  return { type, inputs, outputs, retainOnDelete };
}

/** A review reads the inputs of these two components. Pulumi's answer shows no change of a component, but its command has the same. */
function commandOf<T extends RecordedResource>(
  { urn, type }: RecordedResource,
  resources: readonly T[],
): T | undefined {
  if (type !== hostAgentType && type !== memberEventsType) return undefined;
  return resources.find((other) =>
    other.urn.endsWith(`${type}$${commandType}::${partsOf(urn).name}`),
  );
}
