/** Finds the resources that Pulumi's option `--replace` must leave alone. */
import { partsOf } from "../../naming/urn.ts";
import { destroyCommand } from "../../output/advice.ts";
import { whyInstanceStays } from "../../migrations/earlyInstances.ts";
import {
  commandType,
  containerType,
  dockerProviderType,
  imageType,
  networkType,
  volumeType,
} from "../../naming/resourceTypes.ts";
import { summarizeNames } from "../../output/names.ts";
import type { StateResource } from "../state/resources.ts";

/** The command line of a helper script, in a clone or in the installed package; see `scriptCommand`. */
const helperScript = /\bprograms\/|serf-cluster\/run/;

/** The delete command that only stops the host agent, which its replacement starts again. */
const hostAgentStop = /\bhostAgent(\.ts)? stop$/;

const providerReason = "all Docker objects, including the volumes, belong to their provider";

/** Why a replacement would damage the cluster; undefined if it is safe, or if the user has added the resource. */
function whyIrreplaceable({ identity, type, outputs }: StateResource): string | undefined {
  if (identity === undefined) return undefined;
  switch (type) {
    case commandType: {
      if (identity.role === "rpcToken") return "the running agents accept only their RPC token";
      if (identity.role === "leave") return "a member would leave without waiting for its permit";
      const { delete: line } = outputs;
      const isTeardown =
        typeof line === "string" && helperScript.test(line) && !hostAgentStop.test(line);
      return isTeardown ? "a step of the destroy would run on the live cluster" : undefined;
    }
    case volumeType:
    case networkType:
      return "networks and volumes are in use, and a new volume is empty";
    case imageType:
      // The provider removes such an image by its name, which the replacement has too.
      return outputs["keepLocally"]
        ? undefined
        : "an image would be removed while containers use it";
    case containerType:
      return whyInstanceStays(outputs);
    case dockerProviderType:
      return providerReason;
    default:
      return undefined;
  }
}

/**
 * The error for a replacement of these resources; undefined if all of them can be replaced.
 *
 * @param provider the URN of the provider that another program has given the cluster, if that is replaced too.
 */
export function replacementError(
  replaced: readonly StateResource[],
  provider?: string,
): string | undefined {
  const refused = replaced.flatMap((resource) => {
    const reason = whyIrreplaceable(resource);
    return reason === undefined ? [] : [{ urn: resource.urn, reason }];
  });
  if (provider !== undefined) refused.push({ urn: provider, reason: providerReason });
  if (refused.length === 0) return undefined;
  const lines = [...Map.groupBy(refused, ({ reason }) => reason)].map(
    ([reason, all]) =>
      `  - ${summarizeNames(all.map(({ urn }) => partsOf(urn).name))}: ${reason}\n`,
  );
  return (
    `--replace matches resources that cannot be replaced in a running cluster:\n${lines.sort().join("")}` +
    "Replace containers or services instead, for example all containers with `--replace '**:Container::*'`. " +
    `To create everything anew, run ${destroyCommand()} first.`
  );
}
