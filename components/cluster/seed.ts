import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { AgentContainer } from "../../lib/cluster/containers/description.ts";
import { withImage } from "../../lib/cluster/plan/agents.ts";
import { endpointOf } from "../../lib/cluster/plan/joining.ts";
import { isSeedLast } from "../../lib/cluster/rollout/plan.ts";
import { seedType } from "../../lib/naming/resourceTypes.ts";
import { gossipPort } from "../../lib/serf/config.ts";
import { knownValue } from "../runtime/outputValues.ts";
import type { ClusterBase, MemberContainer, Members } from "./clusterBase.ts";
import { declareMember } from "./member.ts";
import { refuseFurtherChildren, withUserOptions } from "./resourceOptions.ts";

export interface SeedArgs {
  /** The name by which the seed's Docker engine knows the Serf image. */
  readonly image: string;
  /** The network, the volumes and the keys. */
  readonly base: ClusterBase;
}

/** The member that the others join. It keeps its address when it is replaced. */
export class Seed extends pulumi.ComponentResource implements Members {
  /** The name of the member's container, which Docker's DNS resolves on the cluster's network. */
  readonly memberName: pulumi.Output<string>;
  /** The container's address on the cluster's network. If a rolling change replaces the seed last, it is known at once. */
  readonly ip: pulumi.Output<string>;
  /** The `host:port` at which the host, and with `advertise` any machine, reaches the seed's gossip port. */
  readonly endpoint: pulumi.Output<string>;
  readonly containers: readonly MemberContainer[];

  constructor(name: string, args: SeedArgs, opts: pulumi.ComponentResourceOptions = {}) {
    const { image, base } = args;
    const { plan } = base;
    const seed = withImage(plan.agents.seed, image);
    const options = withUserOptions(name, base.options, opts);
    super(seedType, plan.nameOf(name), { container: seed.container }, options);

    const container = declareMember(base, seed, { parent: this });
    const requested = addressesOf(seed.container);
    // A rolling change replaces the seed after the joiners, so they must not wait for its new container.
    const addresses = isSeedLast(plan, seed)
      ? pulumi.output(requested)
      : reportedAddresses(container.resource, seed.container);
    this.memberName = addresses.memberName;
    this.ip = addresses.ip;
    this.endpoint = addresses.endpoint;
    this.containers = [container];

    refuseFurtherChildren(this);
    // The next `up` reads these from the state, even if the container could not be created.
    this.registerOutputs(requested);
  }
}

type SeedAddresses = Readonly<Record<"memberName" | "ip" | "endpoint", string>>;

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
  // The URN is known in a preview too, and makes the result depend on the container.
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
