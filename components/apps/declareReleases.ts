import * as pulumi from "@pulumi/pulumi";
import { imageRefOf } from "../../lib/apps/plan/images.ts";
import { planReleases } from "../../lib/apps/plan/releases.ts";
import type { ReleaseInput } from "../../lib/apps/release/input.ts";
import { hasStartOrder } from "../../lib/cluster/rollout/plan.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { type Stored, storedEngine, storedEngines } from "../../lib/docker/storedEngines.ts";
import { releaseType } from "../../lib/naming/resourceTypes.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import type { StackEngines } from "../cluster/engines.ts";
import { privateVolumeOf } from "../../lib/naming/volumes.ts";
import { ScriptComponent } from "../runtime/runScript.ts";
import type { App } from "./app.ts";
import { verifyRelease } from "./completion.ts";
import type { AppsPlan } from "./layer.ts";

interface DeclaredRelease {
  readonly release: ScriptComponent;
  /** Rejects unless it has succeeded. */
  readonly verified: Promise<void>;
}

/**
 * A release starts the new containers of its apps and switches traffic to them at once, or rolls back.
 *
 * @param apps the apps other than jobs, by group.
 * @returns the release that waits for no workload, and then the others.
 */
export function declareReleases(
  plan: AppsPlan,
  engines: StackEngines,
  apps: ReadonlyMap<string, App>,
  agents: pulumi.Resource,
): DeclaredRelease[] {
  const { labels, link, nameOf, change } = plan;
  const planned = plan.apps.filter(({ group }) => apps.has(group));
  const members = hasStartOrder(plan)
    ? plan.agents.joiners.filter(({ container }) => container.workload)
    : [];
  const workloads = [...new Set(members.map(({ group }) => group))];
  return planReleases(planned).map(({ name, apps: own, after }) => {
    const starts = own.map(({ group }) => group);
    const declared = starts.map((group) => apps.get(group)!);
    const others = planned
      .filter((other) => !own.includes(other))
      .map((other) => ({ ...apps.get(other.group)!.routed, image: imageRefOf(plan, other) }));
    const input: pulumi.Output<Stored<ReleaseInput>> = pulumi.output({
      labels,
      engines: storedEngines(engines),
      apps: declared.map(({ released }) => released),
      balancing: balancingOf(plan, engines),
      unrecorded: plan.appState.unrecordedRelease,
      others: others.length > 0 ? others : undefined,
      workloads: workloads.length > 0 ? workloads : undefined,
    });
    const slot = change.addTask({ name: `${name} of apps`, starts, after });
    const dependsOn = slot.ready.then(() => [agents, ...declared]);
    // The output of the last run is the record of the previous release.
    const run = { create: "release", input, remembers: true, ...diffOf(plan) };
    const options = { ...link, dependsOn };
    const release = new ScriptComponent(releaseType, nameOf(name), run, options);
    const containers = declared.flatMap((app) => app.containers);
    const verified = verifyRelease(release.command, containers);
    slot.report(verified);
    return { release, verified };
  });
}

/**
 * A new container makes the command's whole input unknown, which a diff shows as the removal of all its parts. So the
 * component shows the routing instead. With a certificate or an encrypted setting the input is a secret, and has one line anyway.
 */
function diffOf(plan: AppsPlan): { foldsInput?: boolean; inputs?: pulumi.Inputs } {
  const { balancer } = plan;
  if (balancer === undefined) return { foldsInput: true };
  if (balancer.settings.tls?.certificate !== undefined || isEncrypted(plan)) return {};
  return { foldsInput: true, inputs: { balancer: balancer.settings, routes: balancer.apps } };
}

/** The lines in `balancer.haproxy` may have a password. */
function isEncrypted({ cluster }: AppsPlan): boolean {
  return cluster.configuration.isSecret("balancer");
}

/** The balancers and their configuration; undefined if the stack has no balancer. */
function balancingOf(plan: AppsPlan, engines: StackEngines) {
  const { agents, balancer, generations, settings } = plan;
  if (balancer === undefined) return undefined;
  const { guests, secrets, subnet } = settings;
  const certificate = balancer.settings.tls?.certificate;
  return {
    settings: isEncrypted(plan) ? pulumi.secret(balancer.settings) : balancer.settings,
    revision: balancer.revision,
    subnet,
    apps: balancer.apps.map((app) => ({ ...app, guests })),
    certificate: certificate === undefined ? undefined : pulumi.secret(secrets[certificate]!),
    balancers: agents.joiners
      .filter(({ group }) => group === balancerGroup)
      .map((member) => {
        const engine = engineNamed(engines, member.engine);
        const { files } = engine.storage;
        const ofVolume = generations.ofVolume(privateVolumeOf(member.container.volumes));
        const generation = pulumi.interpolate`${files.generation}.${ofVolume ?? ""}`;
        return { container: member.name, engine: storedEngine(engine), ...files, generation };
      }),
  };
}
