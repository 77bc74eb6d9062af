import * as pulumi from "@pulumi/pulumi";
import type { GracefulLeaveInput } from "../../lib/cluster/rollout/leaveQueue.ts";
import type { PlannedMember, SizedGroup } from "../../lib/cluster/plan/agents.ts";
import { assignAddresses } from "../../lib/cluster/plan/members.ts";
import { storedVariables } from "../../lib/docker/storedEngines.ts";
import { setAdvice } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import {
  joinerId,
  joinerName,
  leaveResourceName,
  preparationName,
} from "../../lib/naming/names.ts";
import { defaultGroup } from "../../lib/settings/groups.ts";
import { sourcesOf } from "../runtime/pulumiInternals.ts";
import { runScript } from "../runtime/runScript.ts";
import { writeJoinConfig } from "./engines.ts";
import { declareMember, type MemberArgs, type MemberContainer, type Members } from "./member.ts";
import {
  componentName,
  componentOptions,
  describeMember,
  memberArgs,
  type MemberBase,
  settingsOfGroup,
} from "./memberBase.ts";

export interface JoinersArgs {
  /** How many joiners there are. They are named `joiner-1`, `joiner-2` and so on. */
  readonly count: number;
  /** The name by which the Docker engines know their image. */
  readonly image: string;
  /** The `host` or `host:port` of the member that all joiners join, unless the setting `join` chooses another. */
  readonly joinAddress: pulumi.Input<string>;
  /** The network, the volumes and the names. */
  readonly base: MemberBase;
  /** More joiners, in groups with their own names and images. Default: those in the setting `groups`. */
  readonly groups?: readonly SizedGroup[];
}

/**
 * The members that join the seed. No joiner depends on another, so a new count adds or removes the highest indices and
 * leaves the others alone. The join address goes into a configuration file, not into the containers, so neither a new
 * address nor a new seed replaces a joiner.
 */
export class Joiners extends pulumi.ComponentResource implements Members {
  /** Group by group, each group in index order. */
  readonly members: readonly PlannedMember[];
  readonly containers: readonly MemberContainer[];

  constructor(name: string, args: JoinersArgs, opts?: pulumi.ComponentResourceOptions) {
    const { count, image, base, groups: otherGroups = base.groups ?? [] } = args;
    refuseSecondJoiners(name, args);
    const fullName = componentName(base, name);
    const joinAddress = base.joinAddressOf?.(args.joinAddress) ?? args.joinAddress;
    const groups = [{ name: defaultGroup, count, image }, ...otherGroups].filter(
      ({ count }) => count > 0,
    );
    for (const group of groups) base.checkCount?.(group);
    const members = describeJoiners(base, groups);
    const addresses = members.map(({ container }) => ({
      name: container.name,
      ip: container.address,
    }));
    // A diff shows the containers themselves.
    const options = { ...componentOptions(base.joinersOptions, opts), hideDiffs: ["joiners"] };
    super("serf:cluster:Joiners", fullName, { joiners: addresses, joinAddress }, options);

    const settings = groups.map((group) => settingsOfGroup(base, group.name));
    const config = { part: "joiners", groups: settings, joinAddress } as const;
    const writtenConfigs = new Map(
      base.engines.map((engine) => [engine, writeJoinConfig(fullName, engine, config, this)]),
    );
    this.members = members;
    this.containers = members.map((member, index) => {
      const joiner = memberArgs(base, member);
      const writtenConfig = writtenConfigs.get(joiner.engine)!;
      // Pulumi orders deletions only by direct dependencies.
      const volumes = joiner.container.hasPrivateVolume ? joiner.engine.storage.privateVolumes : [];
      const needed = [
        writtenConfig,
        ...volumes,
        ...this.#declarePreparation(joiner, writtenConfig),
      ];
      const gracefulLeave = this.#declareGracefulLeave(joiner, base.leaveQueueOf?.(member, index));
      return declareMember(joiner, {
        parent: this,
        ...removalOf(joiner, [...needed, sourcesOf(joinAddress)], gracefulLeave),
      });
    });
    this.registerOutputs({ joiners: addresses });
  }

  #declarePreparation(joiner: MemberArgs, writtenConfig: pulumi.Resource): pulumi.Resource[] {
    const { id, engine, preparation, slot, volumes = [] } = joiner;
    if (preparation === undefined) return [];
    // It may stop the member, or the container that has its volumes or ports.
    const input = slot?.ready.then(() => preparation) ?? preparation;
    const run = { create: "memberPreparation", input, environment: storedVariables(engine) };
    const dependsOn = withUpstream(joiner, [writtenConfig, ...volumes]);
    return [runScript(preparationName(id), run, { parent: this, dependsOn })];
  }

  /** Pulumi deletes all targeted joiners at the same moment, so a command makes each one wait in its queue. */
  #declareGracefulLeave(
    joiner: MemberArgs,
    leaveQueue: number | undefined,
  ): pulumi.Resource | undefined {
    const { id, container, engine, labels, handover } = joiner;
    if (leaveQueue === undefined) return undefined;
    const input: GracefulLeaveInput = {
      name: container.name,
      turn: leaveQueue,
      labels,
      ...(handover && { handover }),
    };
    const run = { delete: "converge leave", input, environment: storedVariables(engine) };
    return runScript(leaveResourceName(id), run, { parent: this, ...removalOf(joiner, []) });
  }
}

const basesWithJoiners = new WeakSet<MemberBase>();

/** Addresses, checks and rolling changes need all joiners of a cluster together. */
function refuseSecondJoiners(name: string, { base, count }: JoinersArgs): void {
  if (basesWithJoiners.has(base)) {
    throw new UserError(
      `index.ts declares a second Joiners, ${name}, but a cluster has one. For more kinds of joiners, use the setting ` +
        `groups: remove ${name} from index.ts, and ${setAdvice(`groups.${name}.count`, count)}.`,
    );
  }
  basesWithJoiners.add(base);
}

type Dependencies = pulumi.Input<pulumi.Resource>[];

function withUpstream({ upstream }: MemberArgs, dependencies: Dependencies) {
  return upstream?.then((containers) => [...dependencies, ...containers]) ?? dependencies;
}

/**
 * A destroy removes all members with one command, except those with `after`, which stop before the groups listed there.
 *
 * @param gracefulLeave the command that removes this member alone. Default: there is none.
 */
function removalOf(
  joiner: MemberArgs,
  dependencies: Dependencies,
  gracefulLeave?: pulumi.Resource,
): pulumi.CustomResourceOptions {
  const { container, engine } = joiner;
  const deletedWith = gracefulLeave ?? engine.gracefulLeave;
  if (!container.workload?.after.length)
    return { deletedWith, dependsOn: withUpstream(joiner, dependencies) };
  const dependsOn = withUpstream(joiner, [...dependencies, deletedWith]);
  return { dependsOn, ...(gracefulLeave && { deletedWith }) };
}

function describeJoiners(base: MemberBase, groups: readonly SizedGroup[]): PlannedMember[] {
  const joiners = groups.flatMap(({ name: group, count, image }) =>
    Array.from({ length: count }, (_, index) => {
      const id = joinerId(group, index + 1);
      return { id, name: joinerName(base.names.prefix, group, index + 1), group, image };
    }),
  );
  const taken = new Map([...(base.planned ?? [])].map(([name, { address }]) => [name, address]));
  const addresses = assignAddresses(
    joiners.map(({ name }) => name),
    base.subnet,
    taken,
  );
  return joiners.map(({ image, ...place }) =>
    describeMember(base, { ...place, address: addresses.get(place.name)! }, image),
  );
}
