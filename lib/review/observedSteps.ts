/** The steps of a preview, for the program. Pulumi does not tell it those, but its answer for each resource shows the step. */
import { isDeepStrictEqual } from "node:util";
import { commandInputs } from "../cluster/state/commands.ts";
import type { StateResource } from "../cluster/state/resources.ts";
import { groupLabel } from "../naming/labels.ts";
import { hostAgentType, labelIn, memberEventsType, type Outputs } from "../naming/resourceTypes.ts";
import { isResourceType, type PreviewStep } from "./preview.ts";
import type { SettingChange } from "./settings.ts";

export interface PreviewedResource extends StateResource {
  readonly inputs: Outputs;
  /** The preview knows no ID for a resource that is created or replaced, unless it is a command. */
  readonly isNew: boolean;
  /** Whether it is a command whose output the preview does not know. */
  readonly runs: boolean;
  /** Default: false. */
  readonly hasAliases?: boolean;
}

interface Stack {
  /** A program can read only their outputs, which stand for the previous inputs. */
  readonly recorded: readonly StateResource[];
  readonly settings: readonly SettingChange[];
  readonly retainData: boolean;
  /** Whether the previewed resources are all that the program declares, with the user's own. Default: false. */
  readonly isWholeStack?: boolean;
}

export function observedSteps(
  previewed: readonly PreviewedResource[],
  stack: Stack,
): PreviewStep[] {
  // Without the parents, which an alias may change.
  const keyOf = ({ type, name }: StateResource) => `${type} ${name}`;
  // Only Pulumi knows which resource in the state an alias of the user's stands for.
  const aliased = previewed.filter(({ hasAliases }) => hasAliases).map(({ type }) => type);
  const isKnown = ({ identity, type }: StateResource) =>
    identity !== undefined ||
    (stack.isWholeStack === true && isResourceType(type) && !aliased.includes(type));
  const [before, after] = [stack.recorded.filter(isKnown), previewed.filter(isKnown)];
  const recorded = new Map(before.map((resource) => [keyOf(resource), resource]));
  const declared = new Set(after.map(keyOf));
  const deleted = before
    .filter((resource) => !declared.has(keyOf(resource)))
    .map((old) => ({
      op: "delete",
      urn: old.urn,
      identity: old.identity,
      oldState: oldStateOf(old, {}, stack),
    }));
  const others = after.map((resource): PreviewStep => {
    const { urn, identity, type, inputs, isNew, runs } = resource;
    const [old, newState] = [recorded.get(keyOf(resource)), { type, inputs }];
    if (old === undefined) return { op: "create", urn, identity, newState };
    const oldState = oldStateOf(old, inputs, stack);
    const diffReasons = Object.keys(inputs).filter(
      (key) => !isDeepStrictEqual(inputs[key], oldState.inputs[key]),
    );
    const isUpdated =
      runs ||
      (isScripted(type) && after.some((child) => child.identity?.role === type && child.runs));
    const isReplaced =
      isNew || (runs && !isDeepStrictEqual(inputs["triggers"], old.outputs["triggers"]));
    if (!isReplaced && !isUpdated) return { op: "same", urn, identity, oldState, newState };
    return {
      op: isReplaced ? "replace" : "update",
      urn,
      identity,
      oldState,
      newState,
      diffReasons,
    };
  });
  return [...others, ...deleted];
}

function oldStateOf(resource: StateResource, wanted: Outputs, stack: Stack) {
  const { identity, type, outputs } = resource;
  // A program cannot read that option in the state, so no loss of a user's volume is claimed.
  const retainOnDelete =
    stack.retainData || identity === undefined || identity.role === "dataVolume";
  const [input = outputs] = isScripted(type) ? commandInputs(stack.recorded, type) : [];
  const inputs: Record<string, unknown> = { ...input };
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
function isScripted(type: string): type is typeof hostAgentType | typeof memberEventsType {
  return type === hostAgentType || type === memberEventsType;
}
