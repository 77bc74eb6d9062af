/** What `restore --in-place` asks before it begins, and checks at its end. */
import { access, constants } from "node:fs/promises";
import { dirname, join } from "node:path";
import { checkOf, instanceIn } from "../../lib/apps/instances.ts";
import { findUnhealthy } from "../../lib/apps/siteHealth.ts";
import { agentContainersOn } from "../../lib/cluster/containers/lifecycle.ts";
import {
  awaitWorkloads,
  hasWorkload,
  readyTimeouts,
} from "../../lib/cluster/containers/readiness.ts";
import {
  findAffected,
  type Replacement,
  restoreInPlace,
} from "../../lib/cluster/data/backup/inPlace.ts";
import { awaitReturn } from "../../lib/cluster/data/backup/rejoin.ts";
import type { Claim } from "../../lib/cluster/data/claim.ts";
import type { FoundContainer } from "../../lib/docker/found.ts";
import { byUsage, ownCommand, stackOption, upCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { print } from "../../lib/output/printable.ts";
import { shellQuote } from "../../lib/system/shellQuote.ts";
import { groupLabel, memberLabel } from "../../lib/naming/labels.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { stackData } from "../stack/data.ts";
import { interruptible } from "../../lib/system/interruptible.ts";
import { noteKilledRestore } from "./killedRestore.ts";
import { confirmAtTerminal } from "../stack/question.ts";
import type { Stack } from "../stack/state.ts";

type SavingReplacement = Replacement & { readonly previousFile: string };

/** Beside the backup, where the user already keeps such data. */
export function previousFileFor(group: string, file: string): string {
  const time = new Date().toISOString().replaceAll(/[-:.]/g, "");
  return join(dirname(file), `${group}-before-restore-${time}.tar.gz`);
}

function inPlaceCommand({ stack }: Stack, group: string, file: string, more = ""): string {
  const word = /^[\w./-]+$/.test(file) ? file : shellQuote(file);
  return ownCommand("restore", `${stackOption(stack)} ${group} ${word} --in-place${more}`);
}

/** @throws UserError if the present data cannot be saved, or the restore would not reach it. */
export async function confirmReplacement(
  target: Stack,
  replacement: SavingReplacement,
  isSure: boolean,
): Promise<boolean> {
  const { group, file, previousFile } = replacement;
  await access(dirname(previousFile), constants.W_OK).catch(() => {
    throw new UserError(
      `FILE must be in a folder where the present data can be saved beside it, but ${dirname(file)} is read-only.`,
    );
  });
  if (!isSure) await noteKilledRestore(target);
  const affected = await findAffected(replacement);
  const names = affected.flatMap(({ replaced, added }) => [...replaced, ...added]).sort();
  const untouched = (await stackData(target, group)).filter(
    ({ name, engine, ...use }) =>
      use.group === group &&
      use.isMounted &&
      !affected.some((part) => part.engine === engine.name && part.replaced.includes(name)),
  );
  const moved = untouched.find(({ name }) => names.includes(name));
  if (moved !== undefined) {
    throw new UserError(
      `${moved.name} is on the engine ${moved.engine.name!} now, but the backup has it from another one, so nothing was restored.`,
    );
  }
  const stopped = affected.flatMap(({ users }) => users).filter(({ found }) => found.isRunning);
  const list = (objects: readonly { readonly name: string }[]) =>
    objects
      .map(({ name }) => name)
      .sort()
      .join(", ");
  const summary = [
    `In ${byUsage("stack", "cluster")} ${target.stack}, the backup replaces the data in ${names.join(", ")}.`,
    untouched.length > 0 && `It lacks ${list(untouched)}, where the present data stays.`,
    stopped.length > 0 && `Stopped meanwhile: ${list(stopped.map(({ found }) => found))}.`,
    `Any present data is first saved in ${previousFile}.`,
  ];
  return await confirmAtTerminal(
    summary.filter(Boolean).join("\n"),
    "Restore it?",
    `Nothing was restored. ${inPlaceCommand(target, group, file, " --yes")} does not ask.`,
    { isSure, unchanged: "Nothing was restored." },
  );
}

export async function replaceData(
  target: Stack,
  replacement: SavingReplacement,
  claim: Claim,
): Promise<void> {
  const { group, file, previousFile } = replacement;
  const { started, hasSaved } = await interruptible((signal) =>
    restoreInPlace({ ...replacement, claim }, signal),
  );
  print(`${group} has the data of ${file}.`);
  const undoAdvice = hasSaved && `To go back, run ${inPlaceCommand(target, group, previousFile)}.`;
  if (undoAdvice) print(`${undoAdvice} Otherwise delete that file when you no longer need it.`);
  if (started.length === 0) {
    print(`${upCommand(target.stack)} starts ${group} with this data.`);
    return;
  }
  const failures = await findFailures(target, replacement, started);
  if (failures.length > 0) {
    // Last, since the logs in a failure push the lines above out of sight.
    const outcome = `${group} keeps the data of ${file}. ${undoAdvice || ""}`.trimEnd();
    throw new UserError([...failures, outcome].join("\n"));
  }
  print(`Running again: ${started.map(({ name }) => name).join(", ")}.`);
}

/** Waits for the containers that were started again, and describes those that do not recover. */
async function findFailures(
  target: Stack,
  replacement: Replacement,
  started: readonly FoundContainer[],
): Promise<string[]> {
  const members = started.filter(hasWorkload);
  try {
    // These settings are not validated, so the handlers of declared events get no time of their own.
    await awaitWorkloads(members, readyTimeouts({ ...target.settings, events: [], handlers: [] }));
  } catch (error) {
    return [(error as Error).message];
  }
  const absent = await awaitReturn(target.engines, replacement.owner.labels, members);
  return [
    ...absent.map(
      (name) => `${name} runs, but has not rejoined the cluster; run ${upCommand(target.stack)}.`,
    ),
    ...(await findUnhealthyApps(target, replacement, started)),
  ];
}

async function findUnhealthyApps(
  { settings, engines }: Stack,
  { owner }: Replacement,
  started: readonly FoundContainer[],
): Promise<string[]> {
  const balancers = (await agentContainersOn(engines, owner.labels))
    .filter(({ labels, isRunning }) => isRunning && labels[groupLabel] === balancerGroup)
    .map(({ name, engine }) => ({ container: name, engine }));
  const instances = started.flatMap((found) => {
    const group = found.labels[groupLabel]!;
    const app = settings.groups.find(({ name }) => name === group)?.app;
    if (app === undefined || !(memberLabel in found.labels)) return [];
    return { ...app, ...instanceIn(found), group, check: checkOf(app) };
  });
  return await findUnhealthy(instances, balancers);
}
