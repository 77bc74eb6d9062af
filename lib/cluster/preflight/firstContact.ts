import { parseJson } from "../../system/json.ts";
import { unknownString } from "../../naming/resourceTypes.ts";
import { configFile, type ReloadableConfig } from "../../serf/config.ts";
import { gossipEndpoint } from "../../serf/start.ts";
import { agentOptionsOf } from "../../settings/groups.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { summarizeNames } from "../../output/names.ts";
import type { ObservedCluster } from "../observe/observedCluster.ts";

/** Says what docker/member/internal/agent/contact.go cannot prevent, before the seed gets a peer that it does not have yet. */
export function firstContactWarnings(
  settings: ClusterSettings,
  { files }: Pick<ObservedCluster, "files">,
): string[] {
  const deployed = parseJson(files?.get(configFile("seed")) ?? "") as ReloadableConfig | undefined;
  const ownSeed = gossipEndpoint({ address: settings.advertise ?? "", port: settings.gossipPort });
  const added = settings.peers
    .filter((peer) => peer !== ownSeed && !deployed?.peers?.includes(peer))
    .map((peer) => (peer === unknownString ? "another stack's output" : peer));
  if (added.length === 0) return [];
  const handlers =
    agentOptionsOf(settings, "seed")?.["replay_on_join"] === true
      ? "run the other side's past events, because replay_on_join is set"
      : "skip the other side's past events, unless both sides began among plain agents";
  return [
    `peers adds ${summarizeNames(added)}. If the two sides have never met, this stack's handlers ${handlers}. Plain agents ` +
      "may run past events, and an event that is sent in the seconds of the contact may be lost; " +
      'see "The first contact" in docs/teams/peers.md.',
  ];
}
