import * as pulumi from "@pulumi/pulumi";
import {
  imageConfig,
  imageHasShell,
  isWaitEntrypoint,
  mayPassSecrets,
  programBehind,
  secretsEntrypoint,
  waitEntrypoint,
} from "../../lib/apps/entrypoint.ts";
import type { PlannedContainer } from "../../lib/apps/plan/app.ts";
import { programArgs } from "../../lib/cluster/containers/args.ts";
import { assignments, commandLine } from "../../lib/cluster/containers/userContainer.ts";
import { EngineError, ignoreEngineError } from "../../lib/docker/api.ts";
import { specLabel } from "../../lib/naming/labels.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { secretIf } from "../cluster/userContainer.ts";
import { isRefreshOrDestroy, isUnitTest } from "../runtime/runMode.ts";
import type { ContainerContext } from "./containerContext.ts";

/** A container's command, wrapped in the entrypoint scripts that it needs; see `lib/apps/entrypoint.ts`. */
export function commandArgs(
  context: ContainerContext,
  { spec, recorded, others }: PlannedContainer,
  command: readonly string[],
) {
  const { image, engine } = context;
  const { app } = context.plan;
  const hasSecrets = Object.keys(app.secretEnvironment).length > 0;
  const needsImage = app.entrypoint.length === 0 && command.includes("");
  if (others.length === 0 && !hasSecrets && !needsImage)
    return programArgs(app.entrypoint, command);
  // Without a shell an app cannot wait, and the start check refuses its secrets.
  const canWait = async (image: string) => {
    if (hasSecrets) return true;
    const isSame = recorded?.image === image && recorded.labels.get(specLabel) === spec;
    return isSame ? isWaitEntrypoint(recorded.entry) : await hasShell(context, image);
  };
  const wrappersFor = async (image: string) => [
    ...(others.length > 0 && (await canWait(image)) ? waitEntrypoint(others) : []),
    ...secretsEntrypoint(app.secretEnvironment),
  ];
  /** The whole command line behind the wrappers, since an entrypoint makes Docker ignore the image's. */
  const programIn = async (image: string, wrappers: readonly string[]) => {
    if (isUnitTest()) return [...app.entrypoint, ...command];
    try {
      return wrappers.length > 0
        ? await programBehind(engine, image, command, assignments(app.environment), app.entrypoint)
        : commandLine(await imageConfig(engine, image), command);
    } catch (error) {
      if (!pulumi.runtime.isDryRun() || !(error instanceof EngineError)) throw error;
      // A preview may have no Docker engine.
      return recorded ? [...recorded.entry.slice(wrappers.length), ...recorded.command] : command;
    }
  };
  const args = secretIf(mayPassSecrets(app), image).apply(async (image) => {
    const wrappers = await wrappersFor(image);
    return wrappers.length === 0 && !needsImage
      ? programArgs(app.entrypoint, command)
      : programArgs(wrappers, (await programIn(image, wrappers)).map(orUnknown));
  });
  return {
    entrypoints: args.apply(({ entrypoints }) => entrypoints),
    command: args.apply(({ command }) => command),
  };
}

/** The instances of an app on one engine share their context. */
const shells = new WeakMap<ContainerContext, Promise<boolean>>();

/** A preview that cannot ask the engine assumes a shell. */
async function hasShell(context: ContainerContext, image: string): Promise<boolean> {
  if (isUnitTest() || isRefreshOrDestroy()) return true;
  const found = shells.get(context) ?? imageHasShell(context.engine, image, context.plan.labels);
  shells.set(context, found);
  return (await (pulumi.runtime.isDryRun() ? found.catch(ignoreEngineError) : found)) ?? true;
}
