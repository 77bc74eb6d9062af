import * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import type { ContainerContext } from "../../../../components/apps/containerContext.ts";
import { healthCheckArgs } from "../../../../components/apps/healthCheckArgs.ts";
import type { PlannedInstance } from "../../../../lib/apps/plan/app.ts";
import { unknownString } from "../../../../lib/naming/resourceTypes.ts";
import type { App } from "../../../../lib/settings/apps/app.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { declare } from "../../support/mocks.ts";

const agent = "/.serf/health-agent";
const plain = { tests: ["CMD", "ping"], interval: "10s", timeout: "10s", retries: 3 };
const withAgent = { ...plain, tests: ["CMD", agent, "3", "10s", "ping"], timeout: "15s" };
const configured = { checkCommand: ["ping"] };

/** @param recorded the state's container, which has the same settings. Default: there is none. */
async function checkOf(settings: object, recorded?: object, isOffline = false): Promise<unknown> {
  const engine = Object.assign(new FakeEngine(), { isDown: isOffline });
  const Healthcheck = { Test: ["CMD-SHELL", "a | b"], Interval: 90e9, Timeout: 2e9 };
  engine.addImage("shop", { config: { Healthcheck } });
  const defaults = { checkCommand: [], secretEnvironment: {}, containerOptions: {} };
  const plan = { app: { ...defaults, ...settings } as unknown as App };
  const instance = { recorded, isUnchanged: recorded !== undefined } as PlannedInstance;
  let check: unknown;
  const program = async () => {
    const context = { plan, engine, image: pulumi.output("shop"), hasProxy: true };
    check = await healthCheckArgs(context as unknown as ContainerContext, instance).healthcheck;
  };
  await declare(program, { preview: true });
  return check;
}

test("a new container runs its command through the agent, with the image's own times", async () => {
  expect(await checkOf(configured)).toEqual(withAgent);
  expect(await checkOf({})).toEqual({
    tests: ["CMD", agent, "3", "2s", "/bin/sh", "-c", "a | b"],
    interval: "90s",
    timeout: "7s",
    retries: 3,
  });
});

test("the command gets the app's secret variables, with the agent and without", async () => {
  const secret = { ...configured, secretEnvironment: { PASSWORD: "database" } };
  const readsSecret = expect.stringContaining("PASSWORD=$(cat /run/secrets/database") as string;
  for (const readOnly of [false, true])
    expect(await checkOf({ ...secret, containerOptions: { readOnly } })).toMatchObject({
      tests: expect.arrayContaining([readsSecret, "ping"]) as unknown,
    });
});

test("not if the command does not count, or the agent cannot be copied", async () => {
  expect(await checkOf({ check: "/" })).toBeUndefined();
  expect(await checkOf({ checkCommand: ["none"] })).toMatchObject({ tests: ["NONE"] });
  expect(await checkOf({ ...configured, containerOptions: { readOnly: true } })).toEqual(plain);
});

test("a container keeps its check until it is replaced anyway", async () => {
  const recorded = { image: "shop", healthcheck: plain };
  expect(await checkOf(configured, recorded)).toEqual(plain);
  expect(await checkOf({}, recorded)).toBeUndefined();
  expect(await checkOf({ check: "/" }, { ...recorded, healthcheck: withAgent })).toEqual(withAgent);
  expect(await checkOf(configured, { ...recorded, image: "previous" })).toEqual(withAgent);
});

test("a preview without an engine does not know the image's check", async () => {
  expect(await checkOf({}, undefined, true)).toBe(unknownString);
});
