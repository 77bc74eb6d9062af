import { expect, test } from "vitest";
import { changesIn, ownSteps } from "../../../../../cli/drift/plannedChanges.ts";

test("a preview's changes are listed by resource, with the reasons", () => {
  const urn = (path: string) => `urn:pulumi:test::serf::${path}`;
  const steps = [
    { op: "same", urn: urn("pulumi:pulumi:Stack::serf-test") },
    { op: "update", urn: urn("serf:cluster:Joiners::joiners") },
    {
      op: "update",
      urn: urn("serf:cluster:Joiners$command:local:Command::joiners"),
      detailedDiff: { "environment.SERF_CONFIGURATIONS": {} },
      diffReasons: ["environment"],
    },
    {
      op: "replace",
      urn: urn("serf:cluster:Seed$docker:index/container:Container::seed"),
      detailedDiff: { memory: {} },
      diffReasons: ["memory", "labels"],
    },
    {
      op: "create",
      urn: urn("serf:cluster:Joiners$docker:index/container:Container::joiner-4"),
    },
    {
      op: "delete",
      urn: urn("serf:cluster:Joiners$docker:index/container:Container::web-1"),
    },
  ];
  const found = "as the last `up` left it";
  const rows = changesIn(steps, found);
  expect(rows.map(({ what, declared, found }) => [what, declared, found])).toEqual([
    ["Command joiners", "to be updated: environment", found],
    ["Container seed", "to be replaced: labels, memory", found],
    ["Container joiner-4", "to be created", "missing"],
    ["Container web-1", "to be deleted", found],
  ]);
  expect(new Set(rows.map(({ side }) => side))).toEqual(new Set(["configuration"]));
});

test("in another program's preview, a cluster includes all steps of a replaced resource", () => {
  const cluster = "urn:pulumi:dev::shop::serf:index:SerfCluster";
  const type = "docker:index/container:Container";
  const labels = [{ label: "serf.stack", value: "dev-app" }];
  const step = (op: string, urn: string, inputs: object = {}) => ({
    op,
    urn,
    newState: { type, inputs: { ...inputs } },
  });
  const steps = [
    step("same", `${cluster}::app`),
    ...["create-replacement", "replace", "delete-replaced"].map((op) =>
      step(op, `${cluster}$serf:cluster:Seed$${type}::app-seed`, { labels }),
    ),
    step("create", `urn:pulumi:dev::shop::${type}::own`),
  ];
  expect(ownSteps(steps, "dev-app").map(({ op, urn }) => [op, urn.split("::").at(-1)])).toEqual([
    ["create-replacement", "app-seed"],
    ["replace", "app-seed"],
    ["delete-replaced", "app-seed"],
  ]);
});
