// The settings that keep a plain `pulumi destroy` from deleting what the user wants to keep.
import type * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import { told } from "./support/mocks.ts";
import { deploy, deployWatched } from "./support/program.ts";

/** The names of the resources with an option. */
async function resourcesWith(option: "protect" | "retainOnDelete", config: Record<string, string>) {
  const names: string[] = [];
  const spy: pulumi.ResourceTransformation = ({ name, opts }) => {
    if (opts[option]) names.push(name);
    return undefined;
  };
  await deployWatched(spy, { config });
  return names;
}

test("retainData keeps the agents' data volume, but not the one with the keys", async () => {
  const retained = await resourcesWith("retainOnDelete", { retainData: "true" });
  expect(retained.filter((name) => name.startsWith("storage"))).toEqual(["storage-data"]);
  expect(await resourcesWith("retainOnDelete", {})).not.toContain("storage-data");
});

test("the step that removes the members knows of retainData, so that they write their snapshots", async () => {
  const { declared } = await deploy({ config: { retainData: "true" } });
  expect(told(declared, "departure")).toMatchObject({ retainData: true });
});

test("protect protects the resource that a destroy deletes first", async () => {
  expect(await resourcesWith("protect", { protect: "true" })).toContain("protection");
  expect(await resourcesWith("protect", {})).toEqual([]);
});
