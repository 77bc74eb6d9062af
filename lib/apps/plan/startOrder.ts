import type { App } from "../../settings/apps/app.ts";

interface OrderedApp {
  readonly group: string;
  readonly app: Pick<App, "after">;
}

/** Sorts apps so that each follows the groups in its `after`. The settings have refused cycles. */
export function inStartOrder<T extends OrderedApp>(apps: readonly T[]): T[] {
  const withDependencies = (dependent: T): T[] => [
    ...apps.filter(({ group }) => dependent.app.after.includes(group)).flatMap(withDependencies),
    dependent,
  ];
  return [...new Set(apps.flatMap(withDependencies))];
}
