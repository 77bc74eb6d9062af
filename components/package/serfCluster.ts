import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import cluster from "../../index.ts";
import { balancerAddress } from "../../lib/apps/balancer/address.ts";
import { balancerEngine } from "../../lib/apps/plan/balancer.ts";
import type { EngineHost } from "../../lib/docker/host.ts";
import { UserError } from "../../lib/system/errors.ts";
import { isPulumiProgram } from "../../lib/pulumi/packageFolder.ts";
import { printable } from "../../lib/output/printable.ts";
import { clusterType, containerType } from "../../lib/naming/resourceTypes.ts";
import { providerArgs } from "../planning/engine/engineLink.ts";
import { watchResources } from "../rollout/userResources.ts";
import { appAddresses, byGroup } from "./addresses.ts";
import { programCluster, refuseOldNode } from "./programCluster.ts";
import { withInheritedOptions } from "../runtime/pulumiInternals.ts";
import type { SerfClusterArgs } from "./serfClusterArgs.ts";

export * from "./serfClusterArgs.ts";

// A program may await something between its own resources and its first cluster. An inline program has no run yet.
if (isPulumiProgram()) watchResources();

/** A member of a cluster. */
export interface SerfMember {
  readonly name: string;
  /** Its IPv4 address on the cluster's network, or the address in `advertise`. */
  readonly address: string;
  /** Its gossip port at that address. Always set with `advertise`; otherwise only if it is not 7946. */
  readonly port?: number;
  readonly status: string;
  readonly tags: Readonly<Record<string, string>>;
}

/** The member that the others join. */
export interface SerfSeed {
  readonly name: string;
  /** Its IPv4 address on the cluster's network. */
  readonly ip: string;
  /** `host:port` at which the engine's host reaches its gossip port; with `advertise`, a value for another cluster's `peers`. */
  readonly endpoint: string;
}

/** Where clients reach a balancer. */
export interface SerfBalancerAddress {
  /** The address at which its ports are published. */
  readonly address: string;
  /** For example `http://127.0.0.1:8080`; HTTPS if the balancer has a certificate. */
  readonly url: string;
}

type Outputs = Pick<SerfCluster, "members" | "groups" | "seed" | "network" | "apps" | "balancer">;

/** A HashiCorp Serf cluster on a Docker engine. It exists when all members see each other. */
export class SerfCluster extends pulumi.ComponentResource<Outputs> {
  /** The members, as the cluster saw them at the end of the last successful `up`. */
  readonly members: pulumi.Output<readonly SerfMember[]>;
  /** The same members by group; `seed`, `joiner`, `balancer` and `host` are groups as well. */
  readonly groups: pulumi.Output<Readonly<Record<string, readonly SerfMember[]>>>;
  readonly seed: pulumi.Output<SerfSeed>;
  /** The name of the cluster's Docker network, for containers of your own. */
  readonly network: pulumi.Output<string>;
  /**
   * Where containers on that network reach the apps, by group: `name:port`, or the name alone if the app has no port.
   */
  readonly apps: pulumi.Output<Readonly<Record<string, string>>>;
  /** Where clients reach the balancer; undefined if there is none. */
  readonly balancer: pulumi.Output<SerfBalancerAddress | undefined>;
  readonly #name: string;
  readonly #namesEngine: boolean;
  #provider: docker.Provider | undefined;
  /**
   * Resolves when the cluster is declared. The other outputs wait for its apps, which may need a container on the
   * network.
   */
  readonly #declared = Promise.withResolvers<Pick<Outputs, "network">>();
  /** The Docker engine that {@link provider} is configured with; set once the cluster has been planned. */
  #engine: EngineHost | undefined;

  /**
   * @param name also part of the names of containers, networks and volumes on the engine.
   * @param args default: three joiners on the docker client's engine.
   * @param opts a Docker provider among them decides on which engine the cluster runs.
   */
  constructor(name: string, args: SerfClusterArgs = {}, opts?: pulumi.ComponentResourceOptions) {
    refuseOldNode();
    watchResources();
    const { gossipKey, registryPassword, secrets = {}, ...others } = args;
    // For programs in other languages the SDK makes one output of the whole map.
    const secretValues = pulumi.Output.isInstance(secrets)
      ? pulumi.secret(secrets)
      : Object.fromEntries(
          Object.entries(secrets).map(([key, text]) => [key, pulumi.secret(text)] as const),
        );
    super(
      clusterType,
      name,
      {
        ...others,
        ...(gossipKey !== undefined && { gossipKey: pulumi.secret(gossipKey) }),
        ...(registryPassword !== undefined && {
          registryPassword: pulumi.secret(registryPassword),
        }),
        ...(Object.keys(secrets).length > 0 && { secrets: secretValues }),
      },
      withInheritedOptions(clusterType, opts),
    );
    // Separate outputs, so that resources that use the network do not wait until the members are known.
    const outputs = this.getData();
    this.members = pulumi.output(outputs.then(({ members }) => members));
    this.groups = pulumi.output(outputs.then(({ groups }) => groups));
    this.seed = pulumi.output(outputs.then(({ seed }) => seed));
    outputs.catch(this.#declared.reject);
    this.network = pulumi.output(this.#declared.promise.then(({ network }) => network));
    this.apps = pulumi.output(outputs.then(({ apps }) => apps));
    this.balancer = pulumi.output(outputs.then(({ balancer }) => balancer));
    this.#name = name;
    this.#namesEngine = (args.engines ?? []).length > 0 || Boolean(args.dockerHost);
  }

  /**
   * The Docker provider for your own containers on the cluster's engine (the first, if there are several). This is the
   * provider passed to the cluster, unless an argument names the engine. Otherwise one is declared on first access.
   */
  get provider(): docker.Provider {
    if (!this.#namesEngine) {
      this.#provider ??= this.getProvider(containerType) as docker.Provider | undefined;
    }
    return (this.#provider ??= this.#declareProvider());
  }

  #declareProvider(): docker.Provider {
    const engineArgs = this.#declared.promise.then(() =>
      this.#engine ? providerArgs(this.#engine) : {},
    );
    const { host, certPath, context } = pulumi.output(engineArgs);
    const args = { host, certPath, context };
    return new docker.Provider(`${this.#name}-provider`, args, { parent: this });
  }

  /** @internal Pulumi calls this with the arguments that the constructor passes to `super`. */
  protected override async initialize(
    args: SerfClusterArgs,
    options: pulumi.ComponentResourceOptions = {},
    name: string,
  ): Promise<Outputs> {
    // Otherwise the program would exit while waiting for the Docker engine, before anything is declared.
    const finish = pulumi.runtime.rpcKeepAlive();
    try {
      const planned = await programCluster(this, name, options, { ...args });
      const { outputs, stableSeed, isDone, plan } = await cluster.declare(planned);
      const { members, network } = outputs;
      this.#engine = plan.providerEngine;
      this.#declared.resolve({ network });
      await isDone;
      return {
        members,
        groups: members.apply(byGroup),
        seed: pulumi.output(stableSeed),
        network,
        apps: pulumi.output(appAddresses(plan.settings)),
        balancer: pulumi.output(
          balancerAddress(plan.settings, balancerEngine(plan.engines, plan.agents).address.host),
        ),
      };
    } catch (error) {
      if (!pulumi.RunError.isInstance(error) && !(error instanceof UserError)) throw error;
      // Pulumi reports the error for the whole program, which may have several clusters.
      const namedError = new pulumi.RunError(`SerfCluster ${name}: ${printable(error.message)}`);
      // If the program itself has already finished, Pulumi shows the stack trace of any error that has one.
      namedError.stack = namedError.message;
      throw namedError;
    } finally {
      finish();
    }
  }
}
