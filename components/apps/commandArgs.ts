import * as pulumi from "@pulumi/pulumi";
import {
  isWaitEntrypoint,
  programBehind,
  secretsEntrypoint,
  waitEntrypoint,
} from "../../lib/apps/entrypoint.ts";
import type { AppPlan, PlannedContainer } from "../../lib/apps/plan/app.ts";
import { missingShellError } from "../../lib/apps/shellCheck.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { specLabel } from "../../lib/naming/labels.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { runError } from "../stack/inputError.ts";
import { isUnitTest } from "../stack/runMode.ts";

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
  const configuredCommand = command.length > 0 ? [...command] : undefined;
  const hasSecrets = Object.keys(app.secretEnvironment).length > 0;
  const configuredEntry = app.entrypoint.length > 0 ? [...app.entrypoint] : undefined;
  if (others.length === 0 && !hasSecrets) {
    return {
      ...(configuredEntry && { entrypoints: configuredEntry }),
      ...(configuredCommand && { command: configuredCommand }),
    };
  }
  const hasShell = async (image: string) => {
    const isSame = recorded?.image === image && recorded.labels.get(specLabel) === spec;
    if (isSame) return hasSecrets || isWaitEntrypoint(recorded.entry);
    return await context.hasShell();
  };
  const entry = image.apply(async (image) => {
    if (await hasShell(image)) {
      return [
        ...(others.length > 0 ? waitEntrypoint(others) : []),
        ...(hasSecrets ? secretsEntrypoint(app.secretEnvironment) : []),
      ];
    }
    if (!hasSecrets) return [];
    throw runError(missingShellError(group));
  });
  // The fallback for a preview that has no Docker engine to inspect the image.
  const fallbackCommand = pulumi.runtime.isDryRun() ? (recorded?.command ?? command) : undefined;
  const variables = Object.entries(app.environment).map(([name, value]) => `${name}=${value}`);
  return {
    entrypoints: entry.apply((entry) => (entry.length > 0 ? entry : configuredEntry)),
    command: pulumi.all([image, entry]).apply(async ([image, entry]) => {
      if (entry.length === 0) return configuredCommand;
      if (isUnitTest()) return [...app.entrypoint, ...command];
      const program = await programBehind(
        engine,
        image,
        command,
        variables,
        fallbackCommand,
        app.entrypoint,
      );
      return program.map(orUnknown);
    }),
  };
}
