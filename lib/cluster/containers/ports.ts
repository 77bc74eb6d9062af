/** How the published ports of a container reach the provider. */
import { isDeepStrictEqual } from "node:util";
import { recordedContainer, type RecordedResource } from "../../naming/resourceTypes.ts";
import type { PublishedPort } from "../../settings/program/publishedPorts.ts";

export interface PortArgs {
  readonly internal: number;
  readonly external: number;
  readonly ip: string;
  readonly protocol: "tcp" | "udp";
}

export function portArgs({ internal, port, address, protocol }: PublishedPort): PortArgs {
  return { internal, external: port, ip: address, protocol };
}

/** A part of `Generations`. */
interface RecordedContainers {
  readonly recorded: { readonly resources: readonly RecordedResource[] };
  readonly runs: (name: string) => boolean;
}

/** The ports of a container in the state. None if it does not run, since that is what `up --refresh` is going to find. */
export function recordedPortsOf(
  generations: RecordedContainers,
  name: string,
): readonly PortArgs[] {
  const { ports } = recordedContainer(generations.recorded.resources, name);
  return generations.runs(name) && Array.isArray(ports) ? (ports as PortArgs[]) : [];
}

/**
 * The inputs that the provider must not compare. It reads ports back in the engine's order, takes another order for a
 * change, and would replace the container in every `up`. A replacement gets the state's value of an ignored input, so
 * the state must have exactly the declared ports.
 */
export function settledPorts(
  declared: readonly PortArgs[] = [],
  recorded: readonly PortArgs[] = [],
): string[] {
  const sorted = (list: readonly PortArgs[]) =>
    list
      .map(({ ip, external, internal, protocol }) => [ip, external, internal, protocol].join())
      .sort();
  return declared.length > 1 && isDeepStrictEqual(sorted(declared), sorted(recorded))
    ? ["ports"]
    : [];
}
