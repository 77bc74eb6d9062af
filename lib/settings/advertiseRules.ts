/** How `advertise` affects the other settings. */
import { overlaps } from "../docker/subnet.ts";
import { byUsage, configCommand, setAdvice, unsetAdvice } from "../output/advice.ts";
import { gossipPort as defaultAgentPort } from "../serf/config.ts";
import { endpointTag, memberTags } from "../serf/tags.ts";
import { loopback } from "./advertise.ts";
import { auto } from "./allocate.ts";
import { maxTagBytes, tagBytes } from "./tags.ts";
import type { Configured, Settings } from "./types.ts";

/** With `advertise`, the settings of the seed and the host agent that have their defaults follow from it. */
export function withAdvertisedDefaults(configured: Configured): Configured {
  const { advertise, advertisePorts, gossipPort, hostAgentPort, publishAddress } = configured;
  if (advertise === undefined) return configured;
  return {
    ...configured,
    publishAddress: publishAddress === loopback ? advertise : publishAddress,
    gossipPort: gossipPort === auto ? advertisePorts.first : gossipPort,
    hostAgentPort: hostAgentPort === defaultAgentPort ? advertisePorts.first + 1 : hostAgentPort,
  };
}

/**
 * Errors for settings that conflict with `advertise`, or need it.
 *
 * @param hasUnknownKey whether `gossipKey` is an output that a preview does not know yet.
 */
export function advertiseErrors(settings: Settings, hasUnknownKey = false): string[] {
  const { advertise, peers, encryptGossip, gossipKey, requireGossipKey, publishAddress } = settings;
  const hasPeers = peers.length > 0;
  const setKey = byUsage(
    `run \`${configCommand("set", "--secret gossipKey")}\``,
    "set `gossipKey`",
  );
  return [
    advertise === undefined &&
      hasPeers &&
      "peers is set, but advertise is not, so the peers could not reach this stack's members; " +
        `${setAdvice("advertise", "192.0.2.10")} with the Docker host's address`,
    advertise === undefined &&
      !encryptGossip &&
      `encryptGossip is false, but advertise is not set, so there are no peers that need it; ${unsetAdvice("encryptGossip")}`,
    !encryptGossip &&
      (gossipKey !== undefined || requireGossipKey) &&
      `encryptGossip is false, but ${gossipKey === undefined ? "requireGossipKey is true" : "gossipKey is set"}; remove one of them`,
    encryptGossip &&
      hasPeers &&
      gossipKey === undefined &&
      !requireGossipKey &&
      !hasUnknownKey &&
      `peers is set, but gossipKey is not, and the peers cannot know a generated key; ${setKey} with their key`,
    advertise !== undefined &&
      overlaps("127.0.0.0/8", `${publishAddress}/32`) &&
      `publishAddress is ${publishAddress}, but advertise is set, and other machines cannot reach a loopback address; ` +
        unsetAdvice("publishAddress"),
    advertise !== undefined &&
      overlaps(settings.subnet.cidr, `${advertise}/32`) &&
      `advertise is ${advertise}, which is in the cluster's own subnet ${settings.subnet.cidr}; it must be an address ` +
        "of the Docker host that other machines reach",
    advertise !== undefined &&
      settings.gossipPort < 1024 &&
      `gossipPort is ${settings.gossipPort}, but with advertise it must be from 1024 to 65535`,
    ...(advertise === undefined ? [] : endpointTagErrors(settings, advertise)),
  ].filter((error) => typeof error === "string");
}

function endpointTagErrors({ groups, tags }: Settings, advertise: string): string[] {
  return groups.flatMap(({ name, workload, tags: groupTags }) => {
    if (workload?.port === undefined) return [];
    const declared = memberTags(name, tags, groupTags);
    const subject = `groups.${name}.tags and tags`;
    if (endpointTag in declared) {
      return `${subject} have ${endpointTag}, but with advertise that tag says where the workload's port is; rename it`;
    }
    const bytes = tagBytes({
      ...declared,
      [endpointTag]: `${workload.advertisePort ? advertise : "255.255.255.255"}:65535`,
    });
    return bytes > maxTagBytes
      ? `${subject} take ${bytes} bytes with the tag ${endpointTag}, but must fit into ${maxTagBytes}; shorten them`
      : [];
  });
}

/** Valid settings that do not do what they seem to. */
export function advertiseWarnings({
  advertise,
  publishAddress,
}: Pick<Settings, "advertise" | "publishAddress">): string[] {
  if (advertise !== undefined || overlaps("127.0.0.0/8", `${publishAddress}/32`)) return [];
  const address = publishAddress === "0.0.0.0" ? "ADDRESS" : publishAddress;
  return [
    `publishAddress is ${publishAddress}, but advertise is not set. An agent on another machine can join the seed, but ` +
      "cannot reach the members' addresses: its queries get no answer, and it declares healthy members failed. To make " +
      `it a full member, ${setAdvice("advertise", address)}.`,
  ];
}
