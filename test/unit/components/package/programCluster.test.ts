import * as pulumi from "@pulumi/pulumi";
import { describe, expect, test } from "vitest";
import { resolveArgs, refuseOldNode } from "../../../../components/package/programCluster.ts";
import { unknownString } from "../../../../lib/naming/resourceTypes.ts";

test("the parts of an output are known by name", async () => {
  const args = { joiners: 1, secrets: pulumi.secret({ token: "abc" }) };
  expect((await resolveArgs(args)).values).toEqual({ joiners: 1, secrets: { token: "abc" } });
});

test("a map that is not known yet stays a map", async () => {
  const { values } = await resolveArgs({ tags: pulumi.output(pulumi.unknown) });
  expect(values).toEqual({ tags: { [unknownString]: unknownString } });
});

describe("an error says what is allowed instead of", () => {
  const refusal = async (args: object) => {
    const error: unknown = await resolveArgs({ ...args }).catch((error: unknown) => error);
    return (error as Error).message;
  };

  test("an output that decides which resources exist", async () => {
    expect(await refusal({ groups: { web: { count: pulumi.output(3) } } })).toBe(
      "groups.web.count must be a plain value, since it decides which resources exist, but is an output of a resource; " +
        "outputs may be gossipKey, peers, registryPassword, secrets, tags, and the image, command and environment of an app or a workload.",
    );
  });

  test("a secret that would be exposed", async () => {
    const app = { environment: { TOKEN: pulumi.secret("abc") } };
    expect(await refusal({ groups: { web: { app } } })).toBe(
      "groups.web.app.environment.TOKEN is a secret, but it would be in plain text on the engine; put it into secrets " +
        "and name it in secretEnvironment, or pass it through pulumi.unsecret.",
    );
  });

  test("a resource", async () => {
    const image = { __pulumiResource: true };
    expect(await refusal({ groups: { web: { app: { image } } } })).toBe(
      "groups.web.app.image must be an output of a resource, but is the resource itself.",
    );
  });
});

test("an older Node.js is refused with its version", () => {
  expect(() => refuseOldNode("20.20.0")).toThrow(
    "needs Node.js 22.12 or newer, but the program runs with 20.20.0.",
  );
  expect(() => refuseOldNode("22.11.0")).toThrow("22.12");
  for (const version of ["22.12.0", "24.0.0"]) refuseOldNode(version);
});
