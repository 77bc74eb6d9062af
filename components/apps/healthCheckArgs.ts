/** The health check that Docker stores and repeats for an instance. A release runs it without waiting for Docker. */
import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import { imageConfig, secretsEntrypoint } from "../../lib/apps/entrypoint.ts";
import {
  checkThroughAgent,
  type DeclaredCheck,
  healthAgentPath,
} from "../../lib/apps/healthAgent.ts";
import { healthCommandOf } from "../../lib/apps/healthCommand.ts";
import type { AppPlan, PlannedInstance } from "../../lib/apps/plan/app.ts";
import { EngineError, ignoreEngineError } from "../../lib/docker/api.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { unknownString } from "../../lib/naming/resourceTypes.ts";
import type { App } from "../../lib/settings/apps/app.ts";
import { noCheck } from "../../lib/settings/program/commands.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { warn } from "../planning/checks/preflight.ts";
import { isUnitTest } from "../runtime/runMode.ts";
import type { ContainerContext } from "./containerContext.ts";

/** In seconds. */
const configuredTimes = { interval: 10, timeout: 10, retries: 3 };

/** A saved plan with this value allows any check, and none. */
const unknownCheck = unknownString as unknown as DeclaredCheck;

export function healthCheckArgs(
  context: ContainerContext,
  { recorded, isUnchanged }: PlannedInstance,
): Pick<docker.ContainerArgs, "healthcheck"> {
  const { app } = context.plan;
  const configured = configuredCheck(app);
  // The health agent comes from the group's proxy.
  if (isCheckOff(app) || !context.hasProxy || app.containerOptions.readOnly === true)
    return configured ? { healthcheck: configured } : {};
  const check = async (): Promise<DeclaredCheck | undefined> => {
    const image = await knownValue(context.image);
    if (isUnchanged && image === undefined) return unknownCheck;
    // Any other check would replace the container: one with the agent, and even one whose durations are spelled otherwise.
    if (isUnchanged && image === recorded!.image) {
      const { healthcheck = configured } = recorded!;
      return configured || healthcheck?.tests[1] === healthAgentPath ? healthcheck : undefined;
    }
    if (configured) return checkThroughAgent(withSecrets(app, app.checkCommand), configuredTimes);
    if (app.check !== undefined || isUnitTest()) return undefined;
    return image === undefined ? unknownCheck : await imageCheck(context.engine, image, app);
  };
  return { healthcheck: check() };
}

function isCheckOff({ checkCommand }: App): boolean {
  return isDeepStrictEqual(checkCommand, [noCheck]);
}

function withSecrets({ secretEnvironment }: App, command: readonly string[]): string[] {
  return [...secretsEntrypoint(secretEnvironment), ...command];
}

function configuredCheck(app: App): DeclaredCheck | undefined {
  if (app.checkCommand.length === 0) return undefined;
  const tests = isCheckOff(app) ? ["NONE"] : ["CMD", ...withSecrets(app, app.checkCommand)];
  const { interval, timeout, retries } = configuredTimes;
  return { tests, interval: `${interval}s`, timeout: `${timeout}s`, retries };
}

/** Undefined if the image has no HEALTHCHECK. Docker adds its start period. */
async function imageCheck(
  engine: Engine,
  image: string,
  app: App,
): Promise<DeclaredCheck | undefined> {
  try {
    const { Healthcheck } = await imageConfig(engine, image);
    const check = healthCommandOf(Healthcheck);
    if (check === undefined) return undefined;
    // Zero stands for Docker's default.
    const { Interval = 0, Retries = 0 } = Healthcheck!;
    const times = {
      interval: Interval / 1e9,
      timeout: check.timeout / 1000,
      retries: Retries || 3,
    };
    return checkThroughAgent(withSecrets(app, check.command), times);
  } catch (error) {
    if (!pulumi.runtime.isDryRun() || !(error instanceof EngineError)) throw error;
    // A preview may have no Docker engine.
    return unknownCheck;
  }
}

/** @param image its ID or name. A preview cannot tell whether an image that has yet to be built or pulled has a check. */
export async function warnOfUnheededCheck(
  engine: Engine,
  image: string,
  { group, app }: Pick<AppPlan, "group" | "app">,
): Promise<void> {
  const reliesOnCommand = app.port !== undefined && app.check === undefined && !isCheckOff(app);
  if (app.containerOptions.readOnly !== true || !reliesOnCommand || isUnitTest()) return;
  if (app.checkCommand.length === 0) {
    const { Healthcheck } = (await imageConfig(engine, image).catch(ignoreEngineError)) ?? {};
    if (healthCommandOf(Healthcheck) === undefined) return;
  }
  warn([
    `groups.${group}.app.containerOptions.readOnly is true, so an instance that fails its health command still gets requests. ` +
      "If the app serves HTTP, set `check` to a path that fails too; otherwise remove readOnly.",
  ]);
}
