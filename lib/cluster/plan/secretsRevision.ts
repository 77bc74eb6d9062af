import { isDeepStrictEqual } from "node:util";
import { secretsRevisionLabel } from "../../naming/labels.ts";
import { labelIn, recordedContainer, type RecordedResource } from "../../naming/resourceTypes.ts";
import {
  hasSecretValues,
  recordedUploads,
  recordedVariables,
  secretFilesAmong,
  type Variables,
} from "../containers/userContainer.ts";

/**
 * The `secretsRevision` of a member's workload: that in the state, or the next one if a secret, or a variable of an env file, has another value now.
 *
 * @param resources with their secrets in plain text.
 * @param isPlanned whether a saved plan replaces the member in any case, because it did not know a value.
 */
export function secretsRevision(
  member: string,
  workload: Variables,
  files: ReadonlyMap<string, string>,
  resources: readonly RecordedResource[],
  isPlanned = false,
): string {
  const outputs = recordedContainer(resources, member);
  const recorded = labelIn(outputs, secretsRevisionLabel);
  if (recorded === undefined) return "1";
  const isSame =
    isDeepStrictEqual(secretFilesAmong(recordedUploads(outputs)), files) &&
    hasSecretValues(recordedVariables(outputs), workload);
  return isSame && !isPlanned ? recorded : String(Number(recorded) + 1);
}
