/** What an `up` would change besides the gossip key. */
import { commandType, secretType, serviceType } from "../naming/resourceTypes.ts";
import { stepsSinceRelease } from "./apps.ts";
import { changedSettings } from "./facts.ts";
import { changedScripts, memberChanges } from "./members.ts";
import {
  actionOf,
  changedPaths,
  isResource,
  isUsersResource,
  partsOf,
  type Preview,
  type PreviewStep,
} from "./preview.ts";

const keySettings = ["gossipKey", "keyRotation"];

/** Whether the preview has more than a new key, or the rest of an interrupted rotation. The repair of a member is more. */
export function hasOtherChanges(preview: Preview): boolean {
  const steps = stepsSinceRelease(preview);
  const changed = steps.filter((step) => isResource(step) && (actionOf(step) ?? "same") !== "same");
  const hasNewSecret = changed.some(isKeyringSecret);
  return (
    changedSettings(preview).some(({ setting }) => !keySettings.includes(setting)) ||
    changed.some((step) => !passesKeyOn(step, hasNewSecret)) ||
    // The commands that pass the key on also deliver tags, handlers and templates.
    memberChanges(steps, new Map(), []).some(({ outcome }) => outcome !== "stays") ||
    changedScripts(steps).length > 0
  );
}

function isKeyringSecret({ urn }: PreviewStep): boolean {
  const { type, name } = partsOf(urn);
  return type === secretType && name === "swarm-secrets-keyring";
}

/** Where a service differs if it gets another secret. The provider then also reports the host name, `sysctl` and the labels. */
const secretPaths = /^(labels\b|taskSpec\.containerSpec\.(secrets\b|hostname$|sysctl$))/;

function passesKeyOn(step: PreviewStep, hasNewSecret: boolean): boolean {
  if (isUsersResource(step)) return false;
  const { type, name } = partsOf(step.urn);
  if (type === commandType) return step.op === "update" || name === "secrets-gossip-key";
  if (type !== serviceType) return isKeyringSecret(step);
  return (
    hasNewSecret &&
    step.op === "update" &&
    changedPaths(step).every((path) => secretPaths.test(path))
  );
}
