import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { endpointOf } from "../../lib/cluster/plan/agents.ts";
import { gossipPort } from "../../lib/serf/config.ts";
import { seedType } from "../../lib/naming/resourceTypes.ts";
import type { AgentContainer } from "../../lib/cluster/containers/description.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { declareMember, type MemberContainer, type Members } from "./member.ts";
import {
  componentName,
  componentOptions,
  describeMember,
  memberArgs,
  type MemberBase,
} from "./memberBase.ts";

export interface SeedArgs {
  /** The name by which the seed's Docker engine knows the Serf image. */
  readonly image: string;
  /** The network, the volumes and the names. */
  readonly base: MemberBase;
}

/** The member that the others join. It keeps its address when it is replaced. */
export class Seed extends pulumi.ComponentResource implements Members {
  /** The name of the member's container, which Docker's DNS resolves on the cluster's network. */
  readonly memberName: pulumi.Output<string>;
  /** The container's address on the cluster's network. */
  readonly ip: pulumi.Output<string>;
  /** The `host:port` at which the host, and with `advertise` any machine, reaches the seed's gossip port. */
  readonly endpoint: pulumi.Output<string>;
  readonly containers: readonly MemberContainer[];

  constructor(name: string, args: SeedArgs, opts?: pulumi.ComponentResourceOptions) {
    const { image, base } = args;
    const place = { name: base.names.seed, id: "seed", group: "seed", address: base.subnet.seed };
    const member = memberArgs(base, describeMember(base, place, image));
    const options = componentOptions(base.seedOptions, opts);
    super(seedType, componentName(base, name), { container: member.container }, options);

    const container = declareMember(member, { parent: this });
    const requested = addressesOf(member.container);
    // The one case without a dependency on the container: the joiners would wait for a seed that waits for them.
    const addresses = member.isReplacedLast
      ? pulumi.output(requested)
      : reportedAddresses(container.resource, member.container);
    this.memberName = addresses.memberName;
    this.ip = addresses.ip;
    this.endpoint = addresses.endpoint;
    this.containers = [container];
    // The next `up` reads these from the state, even if the container could not be created.
    this.registerOutputs({ ...requested });
  }
}

interface SeedAddresses {
  readonly memberName: string;
  readonly ip: string;
  readonly endpoint: string;
}

function addressesOf(seed: AgentContainer): SeedAddresses {
  return { memberName: seed.name, ip: seed.address, endpoint: endpointOf(seed) };
}

/**
 * The addresses that Docker reports for the container. It reports none in the preview of a new container, or for a
 * stopped one. The requested addresses are used then, so that such a preview shows no change of the other members.
 */
function reportedAddresses(
  container: docker.Container,
  seed: AgentContainer,
): pulumi.Output<SeedAddresses> {
  const { network, address, port = gossipPort, publish } = seed;
  return container.urn.apply(async () => {
    const networks = await knownValue(container.networkDatas);
    const ports = await knownValue(container.ports);
    const attachment = networks?.find(({ networkName }) => networkName === network);
    const published = ports?.find(({ internal }) => internal === port);
    return addressesOf({
      ...seed,
      address: attachment?.ipAddress || address,
      ...(publish && { publish: { ...publish, port: published?.external || publish.port } }),
    });
  });
}
