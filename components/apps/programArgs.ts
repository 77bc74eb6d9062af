import * as pulumi from "@pulumi/pulumi";
import {
  isWaitingEntry,
  type OtherApp,
  programBehind,
  readingEntry,
  shell,
  waitingEntry,
} from "../../lib/apps/entrypoint.ts";
import { filesIn } from "../../lib/apps/files.ts";
import type { RecordedInstance } from "../../lib/apps/recorded.ts";
import { specLabel } from "../../lib/naming/labels.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { type NamedEngine, onEngine } from "../../lib/docker/scope.ts";
import type { GroupApp } from "../../lib/cluster/plan/members.ts";
import { runError } from "../stack/inputError.ts";
import type { StackPlan } from "../stack/plan.ts";
import { isReadOnlyRun, isUnitTest } from "../stack/runMode.ts";

export interface ProgramPlace {
  readonly plan: StackPlan;
  readonly groupApp: GroupApp;
  /** Its ID. */
  readonly image: pulumi.Output<string>;
  readonly named: NamedEngine | undefined;
}

/**
 * The program of a container, behind the shells that it needs; see `lib/apps/entrypoint.ts`.
 *
 * @param former the container of this kind after the last `up`.
 * @param others the apps for which it waits, if its image has a shell.
 */
export function programArgs(
  { plan, groupApp: { group, app }, image, named }: ProgramPlace,
  command: readonly string[],
  spec: string,
  former: RecordedInstance | undefined,
  others: readonly OtherApp[] = [],
) {
  const own = command.length > 0 ? [...command] : undefined;
  const hasSecrets = Object.keys(app.secretEnvironment).length > 0;
  if (others.length === 0 && !hasSecrets) return own && { command: own };
  const hasShell = async (image: string) => {
    const isSame = former?.image === image && former.labels.get(specLabel) === spec;
    if (isSame) return hasSecrets || isWaitingEntry(former.entry);
    // To look, a container is made, which is not for a preview.
    if (isReadOnlyRun()) return true;
    return (await onEngine(named, () => filesIn(image, shell, plan.labels))) !== undefined;
  };
  const entry = image.apply(async (image) => {
    if (await hasShell(image)) {
      return [
        ...(others.length > 0 ? waitingEntry(others) : []),
        ...(hasSecrets ? readingEntry(app.secretEnvironment) : []),
      ];
    }
    if (!hasSecrets) return [];
    throw runError(
      `groups.${group}.app.secretEnvironment needs ${shell}, which the image does not have; remove it, and let the app read ` +
        "the files of its secrets",
    );
  });
  // Without an engine a preview cannot say more of a new one.
  const known = pulumi.runtime.isDryRun() ? (former?.command ?? command) : undefined;
  const variables = Object.entries(app.environment).map(([name, value]) => `${name}=${value}`);
  return {
    entrypoints: entry.apply((entry) => (entry.length > 0 ? entry : undefined)),
    command: pulumi.all([image, entry]).apply(async ([image, entry]) => {
      if (entry.length === 0) return own;
      if (isUnitTest()) return [...command];
      const program = await onEngine(named, () => programBehind(image, command, variables, known));
      return program.map(orUnknown);
    }),
  };
}
