/** What a release does about the apps of the stack's other releases: it leaves them as they are. */
import type { FoundContainer } from "../../docker/found.ts";
import { groupLabel, memberLabel } from "../../naming/labels.ts";
import { compareNames } from "../../output/names.ts";
import { instanceIn } from "../instances.ts";
import { toBalancedInstance } from "./balancing.ts";
import type { Balancing, OtherApp, ReleaseInput } from "./input.ts";
import { readMarks } from "./marks.ts";
import type { Checks } from "./record.ts";

export function groupsLeftAlone({ others = [], workloads = [] }: ReleaseInput): Set<string> {
  return new Set([...others.map(({ group }) => group), ...workloads]);
}

/**
 * The balancers get their configuration as a whole. In it the other apps keep their released instances, with the port
 * and the health check that those have passed.
 */
export async function balancingWithOthers(
  { balancing, others }: ReleaseInput,
  containers: readonly FoundContainer[],
  checks: Checks | undefined,
): Promise<Balancing | undefined> {
  if (balancing === undefined || others === undefined) return balancing;
  const marks = await readMarks(containers);
  const released = containers.filter(({ id }) => marks.get(id));
  const apps = balancing.apps.map(async (app) => {
    const other = others.find(({ group }) => group === app.group);
    if (other === undefined) return app;
    const passed = checks?.[app.group];
    // The instances of a worker take no requests.
    if (passed === null) return app;
    const checked = { ...app, ...(passed && { port: passed.port, check: passed.path }) };
    return { ...checked, instances: await balancedInstances(other, released, checked.check) };
  });
  return { ...balancing, apps: await Promise.all(apps) };
}

function balancedInstances(
  app: OtherApp,
  released: readonly FoundContainer[],
  check: string | undefined,
) {
  const own = released.filter(({ labels }) => labels[groupLabel] === app.group);
  // A killed release can leave a member with two containers. Docker lists the newest first.
  const byMember = Map.groupBy(own, ({ labels }) => labels[memberLabel]!);
  const instances = [...byMember.values()].map(([newest]) => instanceIn(newest!));
  const inOrder = instances.toSorted((a, b) => compareNames(a.id, b.id));
  return Promise.all(inOrder.map((instance) => toBalancedInstance(instance, app, check)));
}
