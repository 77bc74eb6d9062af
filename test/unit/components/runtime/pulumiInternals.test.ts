/** What happens if Pulumi changes. The live test of the same name shows the answers of today's Pulumi. */
import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { afterAll, afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import * as internals from "../../../../components/runtime/pulumiInternals.ts";

/** Replacements for exports of the SDK, which are read-only. */
const changed = vi.hoisted((): { runtime: Record<string, unknown>; output?: unknown } => ({
  runtime: {},
}));

vi.mock("@pulumi/pulumi", async (importOriginal) => {
  const sdk = await importOriginal<typeof pulumi>();
  Object.setPrototypeOf(changed.runtime, { ...sdk.runtime });
  return {
    ...sdk,
    runtime: changed.runtime,
    output: (value: unknown) => changed.output ?? sdk.output(value),
  };
});

const { argv } = process;

afterEach(() => {
  for (const key of Object.keys(changed.runtime)) Reflect.deleteProperty(changed.runtime, key);
  changed.output = undefined;
  process.argv = argv;
  vi.unstubAllEnvs();
});

afterAll(() => pulumi.runtime.setAllConfig({}));

async function expectUnsupported(part: string, call: () => unknown): Promise<void> {
  const outcome: unknown = await Promise.resolve()
    .then(call)
    .catch((error: unknown) => error);
  expect(outcome).toBeInstanceOf(pulumi.RunError);
  const { message } = outcome as Error;
  expect(message).toContain(part);
  expect(message).toContain("Update serf-cluster");
}

/** A real output, which answers for a missing property with another output. Undefined removes a property. */
function outputWith(properties: Readonly<Record<string, unknown>>): pulumi.Output<unknown> {
  const output = pulumi.output("value");
  for (const [key, value] of Object.entries(properties)) {
    if (value === undefined) Reflect.deleteProperty(output, key);
    else Reflect.set(output, key, value);
  }
  return output;
}

test.each([{}, { __protect: "false" }, { __protect: Promise.resolve(true) }])(
  "a resource like %o is not taken for unprotected",
  (resource) =>
    expectUnsupported("__protect", () => internals.isProtected(resource as pulumi.Resource)),
);

test.each([{}, { __aliases: undefined }, { __aliases: new Set() }, { __aliases: [{ name: "a" }] }])(
  "a resource like %o is not taken for one without aliases",
  (resource) =>
    expectUnsupported("__aliases", () => internals.aliasesOf(resource as pulumi.Resource)),
);

test.each([
  ["missing", undefined],
  ["a method", () => Promise.resolve(false)],
  ["a promise of something else", Promise.resolve("unknown")],
])("an output's isKnown is %s", (_, isKnown) =>
  expectUnsupported("isKnown", () => internals.isKnown(outputWith({ isKnown }))),
);

test.each([
  ["missing", undefined],
  ["a promise", Promise.resolve(new Set())],
  ["a method without a result", () => Promise.resolve()],
  ["a method that returns URNs", () => Promise.resolve(new Set(["urn:pulumi:a"]))],
])("an output's allResources is %s", (_, allResources) =>
  expectUnsupported("allResources", () => internals.resourcesOf(outputWith({ allResources }))),
);

test.each([
  ["is missing", undefined, "promise"],
  ["drops unknown values", () => Promise.resolve(), "unknown values"],
  ["marks them differently", () => Promise.resolve({ part: { unknown: true } }), "unknown values"],
])("an output's method promise %s", async (_, promise, part) => {
  const output = outputWith({ promise, isKnown: Promise.resolve(false) });
  changed.output = output;
  await expectUnsupported(part, () => internals.partlyKnownValue(output));
});

describe("a Docker provider's lists", () => {
  const login = { address: "one.example", username: "team", password: "sesame" };
  const settingsOf = (outputs: Readonly<Record<string, unknown>>) => {
    const entries = Object.entries(outputs).map(([key, value]) => [key, pulumi.output(value)]);
    return internals.providerSettings(Object.fromEntries(entries) as docker.Provider);
  };

  test("may also be plain lists", async () => {
    expect(await settingsOf({ registryAuth: [login], sshOpts: ["-4"] })).toEqual({
      logins: [login],
      sshOptions: ["-4"],
    });
  });

  test("are empty if they are unknown or null", async () => {
    expect(await settingsOf({ registryAuth: pulumi.unknown, sshOpts: "null" })).toEqual({
      logins: [],
      sshOptions: [],
    });
  });

  test.each([
    ["registryAuth", { sshOpts: "[]" }],
    ["registryAuth", { registryAuth: "team:sesame", sshOpts: "[]" }],
    ["registryAuth", { registryAuth: JSON.stringify({ one: login }), sshOpts: "[]" }],
    ["registryAuth", { registryAuth: '[{"server":"a","password":"sesame"}]', sshOpts: "[]" }],
    ["sshOpts", { registryAuth: "[]" }],
    ["sshOpts", { registryAuth: "[]", sshOpts: "-i key" }],
  ])("are refused for %s in %j, without showing a password", async (key, outputs) => {
    await expectUnsupported(key, () => settingsOf(outputs));
    await expect(settingsOf(outputs)).rejects.toThrow(/^(?!.*sesame)/s);
  });
});

describe("mocks", () => {
  test("are recognized", async () => {
    await pulumi.runtime.setMocks({ newResource: () => ({ id: "", state: {} }), call: () => ({}) });
    expect(internals.isUnitTest()).toBe(true);
  });

  test("are absent without a monitor", () => {
    changed.runtime["getMonitor"] = () => undefined;
    expect(internals.isUnitTest()).toBe(false);
  });

  test.each([
    ["getMonitor", undefined],
    ["resource monitor", () => ({ handlers: {} })],
    ["resource monitor", () => Promise.resolve({ mocks: {} })],
  ])("are not taken for a deployment after a change of %s", async (part, getMonitor) => {
    changed.runtime["getMonitor"] = getMonitor;
    await expectUnsupported(part, internals.isUnitTest);
  });
});

describe("the secret keys of a program that Pulumi has started", () => {
  const variable = "PULUMI_CONFIG_SECRET_KEYS";

  beforeEach(() => {
    process.argv = ["node", "node_modules/@pulumi/pulumi/cmd/run"];
    pulumi.runtime.setAllConfig({ "serf:gossipKey": "key" });
  });

  test.each([[[]], [["serf:gossipKey"]]])("may be %j", (keys) => {
    vi.stubEnv(variable, JSON.stringify(keys));
    expect(internals.secretConfigKeys()).toEqual(keys);
  });

  test.each([undefined, "serf:gossipKey", '{"serf:gossipKey":true}', '["gossipKey"]'])(
    "are not taken for none if the variable is %s",
    async (text) => {
      vi.stubEnv(variable, text);
      await expectUnsupported(variable, internals.secretConfigKeys);
    },
  );
});

describe("the state", () => {
  const read = () => internals.readStackResources("organization/serf/test");
  const urn = "urn:pulumi:test::serf::a:b:C::name";

  test.each([
    undefined,
    { resources: {} },
    { outputs: [] },
    { outputs: { [urn]: { type: "a:b:C" } } },
    { outputs: { [urn]: { outputs: {} } } },
    { outputs: { name: { type: "a:b:C", outputs: {} } } },
  ])("is not taken for empty if the result is %j", async (result) => {
    changed.runtime["invoke"] = () => Promise.resolve(result);
    await expectUnsupported("readStackResourceOutputs", read);
  });

  test("cannot be read without Pulumi's function", async () => {
    changed.runtime["invoke"] = (token: string) =>
      Promise.reject(new Error(`unrecognized function name: '${token}'`));
    await expectUnsupported("readStackResourceOutputs", read);
  });

  test("keeps the error of a backend", async () => {
    const error = new Error("access denied");
    changed.runtime["invoke"] = () => Promise.reject(error);
    await expect(read()).rejects.toBe(error);
  });
});
