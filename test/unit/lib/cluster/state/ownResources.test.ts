import { expect, test } from "vitest";
import { stackLabel } from "../../../../../lib/naming/labels.ts";
import { appServiceType, serviceType } from "../../../../../lib/naming/resourceTypes.ts";
import { labelledResources, ownResources } from "../../../../../lib/cluster/state/ownResources.ts";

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

test.each([
  ["app", ["default-engine", "seed", "two-1", "shop-dev-app-web-app"]],
  ["app-two", ["default-engine", "seed", "joiner-1"]],
  ["two", []],
])("%s has its own resources alone, by their names within it", (name, expected) => {
  const own = ownResources(found, name, name);
  expect(own.map(({ urn }) => urn.split("::").at(-1))).toEqual(expected);
});

test.each([
  ["dev-app-two", ["default-engine", "seed", "joiner-1"]],
  ["prod-app", []],
])("the label %s stands for the cluster of that name in that stack", (label, expected) => {
  const own = labelledResources(found, label);
  expect(own.map(({ urn }) => urn.split("::").at(-1))).toEqual(expected);
});

test.each(["default", "default-eu"])("a cluster can have the name %s", (name) => {
  const resources = state({
    [`${cluster}::${name}`]: undefined,
    [`${cluster}$pulumi:providers:docker::default-${name}-engine`]: undefined,
    [`${cluster}$${type}::${name}-convergence`]: undefined,
    [`${cluster}$serf:cluster:Joiners$${type}::${name}-web-1`]: `dev-${name}`,
  });
  const own = ownResources(resources, name, name);
  expect(own.map(({ urn }) => urn.split("::").at(-1))).toEqual([
    "default-engine",
    "convergence",
    "web-1",
  ]);
});

const namesIn = (resources: ReturnType<typeof state>, name: string) =>
  ownResources(resources, name, name).map(({ urn }) => urn.split("::").at(-1));

test("an app's service keeps its name if the project is named like the cluster", () => {
  const resources = state({
    [`${cluster}::shop`]: undefined,
    [`${cluster}$${appServiceType}$${serviceType}::shop-dev-shop-web-app`]: "dev-shop",
  });
  expect(namesIn(resources, "shop")).toEqual(["shop-dev-shop-web-app"]);
});
