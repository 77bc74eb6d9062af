import * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import { refuseMoved, refuseOptions } from "../../../../components/package/programOptions.ts";

const urn = "urn:pulumi:test::shop::serf:index:SerfCluster::app";
const moved = urn.replace("serf:index", "x:y:Site$serf:index");
const state = [{ urn, type: "serf:index:SerfCluster" }];

/** The error for a cluster with these aliases while the state has a cluster at `urn`. */
const declare = (own: string, aliases: readonly string[] = []) => {
  const resource = {
    urn: pulumi.output(own),
    __aliases: aliases.map((alias) => pulumi.output(alias)),
  };
  return refuseMoved(resource as unknown as pulumi.Resource, own.split("::").at(-1)!, state);
};

test("options that would not work as expected are rejected", () => {
  expect(() => refuseOptions({ retainOnDelete: true })).toThrow(
    "the option retainOnDelete must be false, but is true, here or for a parent",
  );
  expect(() => refuseOptions({ ignoreChanges: ["joiners"] })).toThrow(
    "the option ignoreChanges must be empty, but names joiners",
  );
  refuseOptions({ protect: true, retainOnDelete: false, ignoreChanges: [] });
});

test("a cluster that has moved needs an alias, which the error names", async () => {
  await declare(urn);
  await expect(declare(moved)).rejects.toThrow(`Add the option \`aliases: ["${urn}"]\``);
  await declare(moved, [urn]);
});

test("a cluster keeps its name, also with an alias", async () => {
  const renamed = urn.replace("app", "web");
  await expect(declare(renamed, [urn])).rejects.toThrow("it was called app when it was brought up");
  // Another cluster beside it.
  await declare(renamed);
});
