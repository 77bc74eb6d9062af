import { expect, test } from "vitest";
import { selectCluster } from "../../../../cli/stack/clusters.ts";

const running = ["dev-app", "dev-app", "dev-jobs", "prod-app"];

test.each([
  [["dev-app", "dev-app"], undefined, "dev-app"],
  [running, "jobs", "dev-jobs"],
  [running, "prod-app", "prod-app"],
  [["dev-app", "dev-my-dev-app"], "dev-app", "dev-app"],
  [["pre-prod-app", "prod-app"], "prod-app", "prod-app"],
])("of %s, %s means %s", (all, named, expected) => {
  expect(selectCluster(all, named)).toBe(expected);
});

test.each([
  [running, undefined, "Several clusters of this program run here; name one of dev-app, dev-jobs"],
  [running, "app", '--cluster is "app"; name one of dev-app, dev-jobs, prod-app'],
  [running, "web", '--cluster is "web"; name one of'],
  [[], undefined, "No cluster of this program runs"],
])("of %s, %s means none", (all, named, error) => {
  expect(() => selectCluster(all, named)).toThrow(error);
});
