import * as pulumi from "@pulumi/pulumi";
import type { PlannedMember } from "../../lib/cluster/plan/agents.ts";
import { planJoiners } from "../../lib/cluster/plan/joiners.ts";
import { leaveInputOf } from "../../lib/cluster/rollout/leaveOrder.ts";
import { hasPreStopCommand } from "../../lib/cluster/rollout/preStop.ts";
import type { StopRequest } from "../../lib/cluster/rollout/stopRequests.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { storedVariables } from "../../lib/docker/storedEngines.ts";
import { leaveResourceName, stopResourceName } from "../../lib/naming/names.ts";
import { joinersType } from "../../lib/naming/resourceTypes.ts";
import { setAdvice } from "../../lib/output/advice.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { UserError } from "../../lib/system/errors.ts";
import { sourcesOf } from "../runtime/pulumiInternals.ts";
import { runScript } from "../runtime/runScript.ts";
import type { ClusterBase, MemberContainer, Members } from "./clusterBase.ts";
import { declareMember, orderOf } from "./member.ts";
import { declarePreparation } from "./memberPreparation.ts";
import { refuseFurtherChildren, withUserOptions } from "./resourceOptions.ts";

export interface JoinersArgs {
  /** How many joiners there are, beside those in the setting `groups`. They are named `joiner-1`, `joiner-2` and so on. */
  readonly count: number;
  /** The name by which the Docker engines know their image. */
  readonly image: string;
  /** The `host` or `host:port` of the member that all joiners join, unless the setting `join` chooses another. */
  readonly joinAddress: pulumi.Input<string>;
  /** The network, the volumes and the keys. */
  readonly base: ClusterBase;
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

  constructor(name: string, args: JoinersArgs, opts: pulumi.ComponentResourceOptions = {}) {
    refuseSecondJoiners(name, args);
    const { count, image, base } = args;
    const { plan, engines } = base;
    const { joiners, joinerGroups } = planJoiners(plan, count, image);
    const joinAddress = chooseJoinAddress(args);
    const addresses = joiners.map(({ name, address }) => ({ name, ip: address }));
    const inputs = { joiners: addresses, joinAddress };
    super(joinersType, plan.nameOf(name), inputs, optionsOf(name, base, opts));

    const config = { part: "joiners", groups: joinerGroups, joinAddress } as const;
    const configs = new Map(
      engines.map((engine) => [engine, engine.storage.write(plan.nameOf(name), config, this)]),
    );
    this.members = joiners;
    this.containers = joiners.map((joiner, index) => {
      const engine = engineNamed(engines, joiner.engine);
      const leave = declareLeave(base, joiner, index, this);
      const needed = [
        configs.get(engine)!,
        // Pulumi orders deletions only by direct dependencies.
        ...(joiner.container.hasPrivateVolume ? engine.storage.privateVolumes : []),
        sourcesOf(joinAddress), // the seed
      ];
      const preparation = declarePreparation(
        base,
        joiner,
        leave ? [...needed, leave] : needed,
        this,
      );
      const dependsOn = [...needed, ...preparation];
      const container = declareMember(base, joiner, { parent: this, dependsOn, leave });
      if (hasPreStopCommand(joiner)) declareStopRequest(base, joiner, container, this);
      return container;
    });

    // The user's `dependsOn` may include the seed. If that were replaced last, each would wait for the other.
    if (opts.dependsOn !== undefined) plan.change.startWithSeed();
    refuseFurtherChildren(this);
    this.registerOutputs({ joiners: addresses });
  }
}

function optionsOf(name: string, base: ClusterBase, opts: pulumi.ComponentResourceOptions) {
  const { settings, cluster } = base.plan;
  // With several engines a joiner depends on its own engine only, so that a lost engine can be dropped from the state.
  const own = hasEngineList(settings) ? cluster.options : base.options;
  // A diff shows the containers themselves.
  return withUserOptions(name, { ...own, hideDiffs: ["joiners"] }, opts);
}

function chooseJoinAddress({ joinAddress, base: { plan } }: JoinersArgs): pulumi.Input<string> {
  const { settings, agents } = plan;
  if (settings.join === "gateway") return agents.gateway;
  // Through `apply`, the name still depends on the seed.
  if (settings.join === "dns") return pulumi.output(joinAddress).apply(() => agents.seed.name);
  return joinAddress;
}

/** Declares the command whose deletion makes a joiner leave within `maxUnavailable`. Undefined if the joiner need not wait. */
function declareLeave(base: ClusterBase, joiner: PlannedMember, index: number, parent: Joiners) {
  const input = leaveInputOf(base.plan, joiner, index);
  if (input === undefined) return undefined;
  const environment = storedVariables(engineNamed(base.engines, joiner.engine));
  const identity = { role: "leave", group: joiner.group, engine: joiner.engine } as const;
  const run = { identity, delete: "converge leave", input, environment };
  return runScript(leaveResourceName(joiner.id), run, orderOf(base, joiner, { parent }));
}

/**
 * Declares the command that tells the rollout when Pulumi replaces a joiner, whatever the cause. Pulumi first deletes the
 * resources that are replaced with a container, and keeps the container if that fails.
 */
function declareStopRequest(
  { labels }: ClusterBase,
  { id, name, group }: PlannedMember,
  { resource, engine }: MemberContainer,
  parent: Joiners,
): void {
  const input: StopRequest = { labels, name };
  const identity = { role: "stopRequest", group, engine: engine.name } as const;
  const run = { identity, delete: "converge stop", input, triggers: [resource.id] };
  // A destroy need not run the script.
  const opts = { parent, deletedWith: engine.leaveAll, replaceOnChanges: ["triggers"] };
  runScript(stopResourceName(id), run, opts);
}

const basesWithJoiners = new WeakSet<ClusterBase>();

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
