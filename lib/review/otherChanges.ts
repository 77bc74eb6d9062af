/** What an `up` would change besides the gossip key. */
import { identityOf } from "../cluster/state/resources.ts";
import {
  commandType,
  keyRotationType,
  secretType,
  serviceType,
  storageType,
} from "../naming/resourceTypes.ts";
import { stepsSinceRelease } from "./apps.ts";
import { changedSettings, factsOf } from "./facts.ts";
import { changedScripts, memberChanges } from "./members.ts";
import {
  changedPaths,
  changesResource,
  hasRole,
  type Preview,
  type PreviewStep,
  typeOf,
} from "./preview.ts";

const keySettings = ["gossipKey", "keyRotation"];

/** Whether the preview has more than a new key, or the rest of an interrupted rotation. The repair of a member is more. */
export function hasOtherChanges(preview: Preview): boolean {
  const steps = stepsSinceRelease(preview);
  const changed = steps.filter(changesResource);
  const rotates = changed.some(writesKey);
  return (
    changedSettings(preview).some(({ setting }) => !keySettings.includes(setting)) ||
    changed.some((step) => !rotates || !followsKey(step)) ||
    // The commands that follow the key also deliver tags, handlers and templates.
    memberChanges(steps, new Map(), []).some(({ outcome }) => outcome !== "stays") ||
    changedScripts(steps).length > 0 ||
    factsOf(preview, "difference").length > 0
  );
}

/** These commands are the first to get a new key, or the key that the members should have. */
function writesKey(step: PreviewStep): boolean {
  return hasRole(step, commandType, storageType) || hasRole(step, commandType, keyRotationType);
}

/** Where a service differs if it gets another secret. The provider then also reports the host name, `sysctl` and the labels. */
const secretPaths = /^(labels\b|taskSpec\.containerSpec\.(secrets\b|hostname$|sysctl$))/;

function followsKey(step: PreviewStep): boolean {
  const [type, role] = [typeOf(step), identityOf(step)?.role];
  if (role === undefined) return false;
  const isUpdate = step.op === "update";
  if (type === commandType) return isUpdate || role === "gossipKey";
  if (type === secretType) return role === "keyring";
  return (
    type === serviceType && isUpdate && changedPaths(step).every((path) => secretPaths.test(path))
  );
}
