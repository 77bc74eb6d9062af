import * as pulumi from "@pulumi/pulumi";
import type { MemberPreparationInput } from "../../lib/cluster/containers/preparation.ts";
import type { GracefulLeaveInput } from "../../lib/cluster/membership/convergence.ts";
import { storedVariables } from "../../lib/docker/storedEngines.ts";
import { leaveResourceName, preparationName } from "../../lib/naming/names.ts";
import type { GroupSettings } from "../../lib/serf/config.ts";
import { sourcesOf } from "../stack/outputValues.ts";
import { runScript } from "../stack/runScript.ts";
import { type StackEngines, writeJoinConfig } from "./engines.ts";
import { declareMember, type MemberArgs, type MemberContainer, type Members } from "./member.ts";

export interface JoinersArgs {
  /** How many joiners there are, in all groups together. */
  readonly count: number;
  /** The `host` or `host:port` of the member that the joiners join. */
  readonly joinAddress: pulumi.Input<string>;
  /** Describes the joiner with an index from 0 to `count - 1`. */
  readonly joiner: (index: number) => JoinerArgs;
  /** The tags and event handlers of each group of joiners. */
  readonly groups: readonly GroupSettings[];
  /** The Docker engines of the stack. Each gets the configuration of all groups. */
  readonly engines: StackEngines;
}

export interface JoinerArgs extends MemberArgs {
  /** Removed joiners with the same number leave one after the other. Default: the joiner leaves at once. */
  readonly leaveQueue?: number | undefined;
  /** The input of a command that runs right before the container is created. Default: no command runs. */
  readonly preparation?: MemberPreparationInput | undefined;
}

/**
 * The members that join the seed. No joiner depends on another, so a new count adds or removes the highest indices and
 * leaves the others alone. The join address goes into a configuration file, not into the containers, so neither a new
 * address nor a new seed replaces a joiner.
 */
export class Joiners extends pulumi.ComponentResource implements Members {
  readonly containers: readonly MemberContainer[];

  constructor(name: string, args: JoinersArgs, opts?: pulumi.ComponentResourceOptions) {
    const { count, joinAddress, groups, engines } = args;
    const joiners = Array.from({ length: count }, (_, index) => args.joiner(index));
    const addresses = joiners.map(({ container }) => ({
      name: container.name,
      ip: container.address,
    }));
    super("serf:cluster:Joiners", name, { joiners: addresses, joinAddress }, opts);

    const config = { part: "joiners", groups, joinAddress } as const;
    const writtenConfigs = new Map(
      engines.map((engine) => [engine, writeJoinConfig(name, engine, config, this)]),
    );
    this.containers = joiners.map((joiner) => {
      const writtenConfig = writtenConfigs.get(joiner.engine)!;
      const needed = [writtenConfig, ...this.#declarePreparation(joiner, writtenConfig)];
      const gracefulLeave = this.#declareGracefulLeave(joiner);
      return declareMember(joiner, {
        parent: this,
        dependsOn: [...needed, sourcesOf(joinAddress)],
        ...(gracefulLeave && { deletedWith: gracefulLeave }),
      });
    });
    this.registerOutputs({ joiners: addresses });
  }

  #declarePreparation(joiner: JoinerArgs, writtenConfig: pulumi.Resource): pulumi.Resource[] {
    const { id, engine, preparation: input } = joiner;
    if (input === undefined) return [];
    const run = { create: "memberPreparation", input, environment: storedVariables(engine) };
    return [runScript(preparationName(id), run, { parent: this, dependsOn: writtenConfig })];
  }

  /** Pulumi deletes all removed joiners at the same moment, so a command makes each one wait in its queue. */
  #declareGracefulLeave(joiner: JoinerArgs): pulumi.Resource | undefined {
    const { id, container, engine, labels, leaveQueue } = joiner;
    if (leaveQueue === undefined) return undefined;
    const input: GracefulLeaveInput = { name: container.name, turn: leaveQueue, labels };
    const run = { delete: "converge leave", input, environment: storedVariables(engine) };
    return runScript(leaveResourceName(id), run, {
      parent: this,
      deletedWith: engine.gracefulLeave,
    });
  }
}
