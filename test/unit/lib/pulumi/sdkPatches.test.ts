import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { patchLoadedSdk } from "../../../../lib/pulumi/sdkPatches.mjs";

/** Declares a resource, and returns how many stacks the SDK has captured for it. */
function capturedStacks(env: Record<string, string>): number {
  const script = `
    import "./lib/host/preload.mjs";
    import * as pulumi from "@pulumi/pulumi";
    import { skipPromiseStacks } from "./lib/pulumi/sdkPatches.mjs";
    skipPromiseStacks();
    let stacks = 0;
    const { defineProperty } = Object;
    Object.defineProperty = (target, name, value) => {
      if (name === "_debugStackTrace" && value.value.includes(" at ")) stacks += 1;
      return defineProperty(target, name, value);
    };
    await pulumi.runtime.setMocks({ newResource: () => ({ id: "", state: {} }), call: () => ({}) });
    new pulumi.ComponentResource("a:b:C", "c");
    console.log(stacks);`;
  const args = ["--input-type=module", "--eval", script];
  const output = execFileSync(process.execPath, args, {
    encoding: "utf8",
    env: { ...process.env, ...env },
  });
  return Number(output);
}

test("the SDK captures no stacks, unless it is asked for leaked promises", () => {
  expect(capturedStacks({})).toBe(0);
  expect(capturedStacks({ PULUMI_DEBUG_PROMISE_LEAKS: "1" })).toBeGreaterThan(0);
});

test("an SDK whose internals have changed is left as it is", () => {
  const debug = () => "original";
  const sdk = { log: Object.freeze({ debug }), Resource: {} };
  expect(patchLoadedSdk(sdk)).toBe(false);
  expect(sdk).toStrictEqual({ log: { debug }, Resource: {} });
});
