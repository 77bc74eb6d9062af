import { isRepository } from "../docker/images/registry.ts";
import { defaultSerfVersion, refusedSerf, serfChecksums } from "../serf/image.ts";
import {
  baseImage,
  flag,
  integer,
  json,
  oneOf,
  optionalText,
  type Setting,
  text,
} from "./values/kinds.ts";
import { matching, type SettingsReader } from "./values/reader.ts";

export const allContainers = "the agent containers are replaced; apps keep running";

/** Converts a `ttl` to seconds; undefined if the string is invalid. */
export function ttlSeconds(text: string): number | undefined {
  const units: Readonly<Record<string, number>> = { m: 60, h: 3600, d: 86_400 };
  const [, count, unit = ""] = /^([1-9]\d{0,4})([mhd])$/.exec(text) ?? [];
  return count === undefined ? undefined : Number(count) * units[unit]!;
}

/** A container's resource limits, with the defaults for agents. */
export const limitSettings = {
  memory: integer([32, 65536], {
    description: "The memory limit in MiB",
    default: "128",
    change: allContainers,
  }),
  cpus: text({
    argument: "number",
    description: "The CPU limit, as a number of CPUs",
    default: "1",
    allowed: "a number from 0.1 to 64",
    parse: (received) => {
      const cpus = /^\d+(\.\d+)?$/.test(received) ? Number(received) : 0;
      return cpus >= 0.1 && cpus <= 64 ? cpus : undefined;
    },
    change: allContainers,
  }),
};

/** @param read decides whether unset limits get their default or are omitted. */
export function limits<T>(
  read: (settings: typeof limitSettings, reader: SettingsReader) => T,
  described: Pick<Setting<T>, "description" | "meaning" | "change">,
): Setting<T> {
  const { memory, cpus } = limitSettings;
  return json("object", {
    ...described,
    argument: "SerfLimitsArgs",
    allowed: `a map with memory, ${memory.allowed} MiB, and cpus, ${cpus.allowed}`,
    read: (reader, key) => {
      const limitsReader = reader.within(key);
      limitsReader.refuseOthers(Object.keys(limitSettings));
      return read(limitSettings, limitsReader);
    },
  });
}

/** A group of joiners can override these settings. */
export const imageSettings = {
  serfVersion: oneOf(
    [
      defaultSerfVersion,
      ...Object.keys(serfChecksums).filter((version) => version !== defaultSerfVersion),
    ],
    { description: "The Serf version in the image", change: baseImage.change },
    refusedSerf,
  ),
  builderImage: optionalText({
    ...baseImage,
    allowed: "an image reference, for example registry.example/golang:1.26-alpine",
    description:
      "The image that Serf is compiled in, instead of the one pinned in docker/Dockerfile",
  }),
  runtimeImage: optionalText({
    ...baseImage,
    allowed: "an image reference, for example registry.example/busybox:1.37",
    description: "The image that Serf runs in, instead of the one pinned in docker/Dockerfile",
  }),
};

export const swarmSettings = {
  swarm: oneOf(["off", "services"], {
    description:
      "Whether to run the members as services across all nodes of the Docker engine's Swarm",
    change: "the stack moves to or from a Swarm; destroy the stack first",
  }),
  registry: optionalText({
    description: "The repository that the image is pushed to and that Swarm nodes pull it from",
    meaning: "none; required with engines or swarm",
    allowed:
      "a repository with its registry's host and without a tag, for example registry.example:5000/team/serf",
    parse: (received) => (isRepository(received) ? received : undefined),
    change: "all tasks are replaced",
  }),
  registryUser: optionalText({
    description: "The registry username",
    meaning: "no login",
    allowed: "a name",
    parse: (received) => received,
  }),
  registryPassword: optionalText({
    argument: "pulumi.Input<string>",
    description: "The registry password (a secret)",
    meaning: "no login",
    allowed: "a string",
    parse: (received) => received,
  }),
  registryInsecure: flag(false, {
    description: "Whether the registry is insecure (does not use TLS)",
  }),
  startAfterPowerLoss: flag(false, {
    description:
      "Whether each of the engines runs a container that mounts the Docker socket and starts the containers that Docker " +
      "leaves stopped after a power loss",
    change: "these containers are added or removed",
  }),
};

const changesOwnershipRecord = "the stack's ownership record is replaced; no member is affected";

export const ownershipSettings = {
  owner: optionalText({
    description: "The owner of the stack, as shown by `npm run stacks`",
    meaning: "the user who first deployed the stack",
    allowed: "at most 64 letters, digits, spaces and characters of . _ @ + -",
    parse: matching(/^[\p{L}\p{N}][\p{L}\p{N} ._@+-]{0,63}$/u),
    change: changesOwnershipRecord,
  }),
  ttl: optionalText({
    description:
      "The age, measured from creation, after which `npm run stacks -- --prune` destroys the stack",
    meaning: "never",
    allowed: "a whole number of minutes, hours or days, for example 90m, 8h or 3d",
    parse: (received) => (ttlSeconds(received) === undefined ? undefined : received),
    change: changesOwnershipRecord,
  }),
};
