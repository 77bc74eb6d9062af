import * as pulumi from "@pulumi/pulumi";
import {
  imageConfig,
  isWaitEntrypoint,
  mayPassSecrets,
  programBehind,
  secretsEntrypoint,
  waitEntrypoint,
} from "../../lib/apps/entrypoint.ts";
import type { AppPlan, PlannedContainer } from "../../lib/apps/plan/app.ts";
import { missingShellError } from "../../lib/apps/shellCheck.ts";
import { programArgs } from "../../lib/cluster/containers/args.ts";
import { assignments, commandLine } from "../../lib/cluster/containers/userContainer.ts";
import { EngineError } from "../../lib/docker/api.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { specLabel } from "../../lib/naming/labels.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { secretIf } from "../cluster/userContainer.ts";
import { runError } from "../runtime/inputError.ts";
import { isUnitTest } from "../runtime/runMode.ts";

export interface ShellCheck {
  /** Whether the image of new containers has a shell. A preview assumes so; see `lib/apps/shellCheck.ts`. */
  readonly hasShell: () => Promise<boolean>;
}

interface ProgramContext extends ShellCheck {
  readonly plan: Pick<AppPlan, "group" | "app">;
  /** The image's ID. */
  readonly image: pulumi.Output<string>;
  readonly engine: Engine;
}

/** A container's command, wrapped in the entrypoint scripts that it needs; see `lib/apps/entrypoint.ts`. */
export function commandArgs(
  context: ProgramContext,
  { spec, recorded, others }: PlannedContainer,
  command: readonly string[],
) {
  const { image, engine } = context;
  const { group, app } = context.plan;
  const hasSecrets = Object.keys(app.secretEnvironment).length > 0;
  const needsImage = app.entrypoint.length === 0 && command.includes("");
  if (others.length === 0 && !hasSecrets && !needsImage)
    return programArgs(app.entrypoint, command);
  const hasShell = async (image: string) => {
    const isSame = recorded?.image === image && recorded.labels.get(specLabel) === spec;
    if (isSame) return hasSecrets || isWaitEntrypoint(recorded.entry);
    return await context.hasShell();
  };
  const wrappersFor = async (image: string) => {
    if (others.length === 0 && !hasSecrets) return [];
    if (await hasShell(image)) {
      return [
        ...(others.length > 0 ? waitEntrypoint(others) : []),
        ...(hasSecrets ? secretsEntrypoint(app.secretEnvironment) : []),
      ];
    }
    if (!hasSecrets) return [];
    throw runError(missingShellError(group));
  };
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
