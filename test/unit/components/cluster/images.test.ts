import * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import { declareSerfImage } from "../../../../components/cluster/images.ts";
import { MemberImage } from "../../../../components/cluster/memberImage.ts";
import type { StackPlan } from "../../../../components/planning/model/stackPlan.ts";
import { labels } from "../../support/cluster.ts";
import { declare, ofType, types } from "../../support/mocks.ts";

const plan = {
  nameOf: (name: string) => name,
  names: { prefix: "serf-test" },
  settings: { groups: [], handlers: [] },
  labels,
  fallbacks: { builderImage: undefined, runtimeImage: "own/base:1" },
  builder: "provider",
  generations: { ofImage: (name: string) => `of ${name}`, recorded: { images: new Map() } },
} as unknown as StackPlan;

/** Declares the image, and returns its name. */
function declareImage(builderImage?: string): string {
  const choice = { serfVersion: "0.11.0", builderImage, runtimeImage: undefined };
  return declareSerfImage(plan, "image", choice).ref;
}

test("what a preview needs from the state is recorded even if the build fails", async () => {
  const component = MemberImage.prototype as unknown as {
    registerOutputs: (outputs: object) => void;
  };
  const register = vi.spyOn(component, "registerOutputs");
  await declare(() => declareImage());
  // The first call counts; the SDK itself makes another one.
  const [outputs = {}] = register.mock.calls[0] ?? [];
  register.mockRestore();
  expect(outputs).toMatchObject({ builder: "provider", standInRuntime: "own/base:1" });
  expect(Object.values(outputs).filter((output) => pulumi.Output.isInstance(output))).toEqual([]);
});

test.each([false, true])("the tag is a hash of the context, in a preview: %s", async (preview) => {
  const images = async (builderImage?: string) => {
    const { declared, returned } = await declare(() => declareImage(builderImage), { preview });
    return { image: ofType(declared, types.image)["image"]!, returned };
  };
  const { image, returned } = await images();
  expect(image.inputs["name"]).toMatch(/^serf-test:[0-9a-f]{12}$/);
  expect(returned).toBe(image.inputs["name"]);
  expect(image.inputs["build"]).toMatchObject({
    context: "docker",
    label: { ...labels, "serf.generation": `of ${String(returned)}` },
    labels: { ...labels, "serf.generation": `of ${String(returned)}` },
    buildArgs: {
      SERF_VERSION: "0.11.0",
      SERF_SUM: expect.stringMatching(/^h1:/) as string,
      RUNTIME_IMAGE: "own/base:1",
    },
  });
  // The image is removed by a command, not by the provider; see programs/imageRemoval.ts.
  expect(image.inputs["keepLocally"]).toBe(true);
  const other = await images("registry.example/go:1");
  expect(other.image.inputs["name"]).not.toBe(image.inputs["name"]);
});
