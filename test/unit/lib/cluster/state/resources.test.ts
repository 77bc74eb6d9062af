import { expect, test } from "vitest";
import { stackLabel } from "../../../../../lib/naming/labels.ts";
import { appServiceType, serviceType } from "../../../../../lib/naming/resourceTypes.ts";
import { resourcesOfCluster } from "../../../../../lib/cluster/state/resources.ts";

const cluster = "urn:pulumi:dev::shop::serf:index:SerfCluster";
const type = "command:local:Command";

/** A state with resources by their URNs, and the values of their label where they have one. */
const state = (resources: Readonly<Record<string, string | undefined>>) =>
  Object.entries(resources).map(([urn, value]) => ({
    urn,
    type,
    outputs: value === undefined ? {} : { labels: [{ label: stackLabel, value }] },
  }));

const found = state({
  [`${cluster}::app`]: undefined,
  [`${cluster}::app-two`]: undefined,
  [`${cluster}$pulumi:providers:docker::default-app-engine`]: undefined,
  [`${cluster}$pulumi:providers:docker::default-app-two-engine`]: undefined,
  [`${cluster}$serf:cluster:Seed::app-seed`]: undefined,
  [`${cluster}$serf:cluster:Seed::app-two-seed`]: undefined,
  // The cluster `app` has a group `two`.
  [`${cluster}$serf:cluster:Joiners$${type}::app-two-1`]: "dev-app",
  [`${cluster}$serf:cluster:Joiners$${type}::app-two-joiner-1`]: "dev-app-two",
  [`${cluster}$${appServiceType}$${serviceType}::shop-dev-app-web-app`]: "dev-app",
  // The program's own.
  [`urn:pulumi:dev::shop::${type}::app-web`]: undefined,
});

const namesIn = (resources: ReturnType<typeof state>, label: string) =>
  resourcesOfCluster(resources, label).map(({ urn }) => urn.split("::").at(-1));

test.each([
  ["dev-app", ["default-app-engine", "app-seed", "app-two-1", "shop-dev-app-web-app"]],
  ["dev-app-two", ["default-app-two-engine", "app-two-seed", "app-two-joiner-1"]],
  ["dev-two", []],
  ["prod-app", []],
])("the cluster with the label %s has its own resources alone", (label, expected) => {
  expect(namesIn(found, label)).toEqual(expected);
});

test.each(["default", "default-eu"])("a cluster can have the name %s", (name) => {
  const resources = state({
    [`${cluster}::${name}`]: undefined,
    [`${cluster}$pulumi:providers:docker::default-${name}-engine`]: undefined,
    [`${cluster}$serf:cluster:Convergence$${type}::${name}-convergence`]: undefined,
    [`${cluster}$serf:cluster:Joiners$${type}::${name}-web-1`]: `dev-${name}`,
  });
  expect(namesIn(resources, `dev-${name}`)).toEqual([
    `default-${name}-engine`,
    `${name}-convergence`,
    `${name}-web-1`,
  ]);
});

test("an app's service is found if the project is named like the cluster", () => {
  const resources = state({
    [`${cluster}::shop`]: undefined,
    [`${cluster}$${appServiceType}$${serviceType}::shop-dev-shop-web-app`]: "dev-shop",
  });
  expect(namesIn(resources, "dev-shop")).toEqual(["shop-dev-shop-web-app"]);
});
