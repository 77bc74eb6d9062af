/** Divides the apps among releases, so that no app waits for a workload that its `after` does not lead to. */
import { releaseName } from "../recorded.ts";
import type { GroupApp } from "./groupApps.ts";

interface PlannedRelease {
  /** The name of its resource. */
  readonly name: string;
  readonly apps: readonly GroupApp[];
  /** The groups outside the release that its apps start after. */
  readonly after: readonly string[];
}

/** The apps that wait for the same workloads are one release. The first release waits for none, and may have no apps. */
export function planReleases(apps: readonly GroupApp[]): PlannedRelease[] {
  const workloadsBefore = ({ app }: GroupApp): string[] =>
    app.after.flatMap((name) => {
      const other = apps.find(({ group }) => group === name);
      return other === undefined ? name : workloadsBefore(other);
    });
  const byName = Map.groupBy(apps, (app) => releaseName([...new Set(workloadsBefore(app))].sort()));
  return [...new Set([releaseName([]), ...byName.keys()])].map((name) => {
    const own = byName.get(name) ?? [];
    const after = own
      .flatMap(({ app }) => app.after)
      .filter((other) => !own.some(({ group }) => group === other));
    return { name, apps: own, after: [...new Set(after)] };
  });
}
