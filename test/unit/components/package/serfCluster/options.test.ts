// Pulumi applies a component's options to the component alone, so the cluster has to pass them on.
import * as docker from "@pulumi/docker";
import type * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import { protectionType } from "../../../../../lib/naming/resourceTypes.ts";
import { types } from "../../../support/mocks.ts";
import { one } from "../support/clusters.ts";

/** The options of a cluster's resources, by their types. */
async function optionsWith(options: () => pulumi.ComponentResourceOptions) {
  const found = new Map<string, pulumi.ResourceOptions>();
  const spy: pulumi.ResourceTransformation = ({ type, opts }) => void found.set(type, opts);
  await one({}, () => ({ ...options(), transformations: [spy] }));
  return found;
}

test.each([true, false])(
  "protect %s reaches what a destroy deletes first, and no member",
  async (protect) => {
    const options = await optionsWith(() => ({ protect }));
    expect(options.get(protectionType)!.protect).toBe(protect);
    expect(options.get(types.container)!.protect).toBeFalsy();
  },
);

test("what the cluster depends on, and its provider, outlast each of its resources", async () => {
  let needed: pulumi.Resource[] = [];
  const options = await optionsWith(() => {
    const [first, provider] = [new docker.Network("first"), new docker.Provider("there")];
    needed = [first, provider];
    return { dependsOn: [first], provider };
  });
  // The mocks run no transforms.
  const child = { custom: true, type: types.container, name: "seed", props: {}, opts: {} };
  const { transforms = [] } = options.get(protectionType)!;
  const results = await Promise.all(transforms.map(async (transform) => await transform(child)));
  const added = results.flatMap((result) => (result?.opts.dependsOn ?? []) as pulumi.Resource[]);
  expect(needed.map((resource) => added.includes(resource))).toEqual([true, true]);
});
