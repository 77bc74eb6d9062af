/** What a failed release says about the site. It claims only what it has checked. */
import { byUsage, ownCommand, rollbackCommand } from "../../output/advice.ts";
import type { Refusal } from "./site.ts";

/** A previous version that runs on data that the failed release may have changed. */
export interface ExposedVersion {
  readonly group: string;
  /** The volumes and host folders among that data. */
  readonly data: readonly string[];
  /** The group whose new version has had the data. */
  readonly writer: string;
  /** Whether its `release` command has. */
  readonly isMigrated: boolean;
}

interface RolledBack {
  readonly exposed: readonly ExposedVersion[];
  /** What is wrong with instances that should be serving now; a sentence each. */
  readonly unhealthy: readonly string[];
  /** Whether any app has gone back to a previous version. */
  readonly hasPrevious: boolean;
}

export type Outcome = (RolledBack | { readonly error: Error }) & {
  /** The groups that stay at their new version, because they have data. */
  readonly kept: readonly string[];
  /** The groups that have another image on their data, although not all instances are healthy with it. */
  readonly unfinished: readonly string[];
  /** The groups whose previous containers were stopped, and start again. */
  readonly stopped: readonly string[];
};

/** What a preview says of an app whose new instances take over the data of the old ones. */
export function irreversibleNote(group: string): string {
  return (
    `${group} has data: its new version gets requests as soon as it is healthy, before the release is complete, and stays ` +
    "if another app fails. If it fails itself, the previous version starts again only if the image is the same."
  );
}

export function refusalError(refusals: readonly Refusal[], notes: readonly string[] = []): Error {
  return new Error([...refusals.map(({ reason }) => reason), ...notes].join("\n"));
}

function exposureNote({ group, data, writer, isMigrated }: ExposedVersion): string {
  const places = [
    ...data,
    ...(isMigrated && group === writer ? ["any database that it uses"] : []),
  ];
  return (
    `${group} still runs its previous version on ${places.join(" and ")}, which the ${isMigrated ? "release command" : "new image"} ` +
    `of ${writer} may have changed. Check that it can use that data.`
  );
}

/** @param cause what has stopped the release. */
export function rollbackError(cause: unknown, isInterrupted: boolean, outcome: Outcome): Error {
  const lines = [
    isInterrupted ? "The release was interrupted." : (cause as Error).message,
    ...outcome.kept.map(
      (group) =>
        `${group} stays at its new version, which has passed its health check and may have changed its data.`,
    ),
    ...outcome.unfinished.map(
      (group) =>
        `${group} may be down, and is not rolled back, since its new image may have changed its data. An instance that has not ` +
        "exited keeps running, in case it needs more time. If the previous image can read that data, set it again" +
        byUsage(`, or run ${rollbackCommand([group])}.`, "."),
    ),
  ];
  if ("error" in outcome) {
    const { error, stopped } = outcome;
    lines.push(
      `The release could not be rolled back: ${error.message}`,
      (stopped.length > 0 ? `These apps may be down: ${stopped.join(", ")}. ` : "") +
        `${ownCommand("status")} shows what runs. Fix the error, and run \`up\` again.`,
    );
    return new Error(lines.join("\n"), { cause: error });
  }
  if (outcome.stopped.length > 0) {
    lines.push(
      `The release had stopped ${outcome.stopped.join(", ")}, and has started the previous version again.`,
    );
  }
  lines.push(...outcome.exposed.map(exposureNote));
  const advice = isInterrupted
    ? "Run `up` again to release the new version."
    : "Fix the setting or the app, and run `up` again.";
  if (outcome.unhealthy.length > 0) {
    lines.push("The release was rolled back, but these are down:", ...outcome.unhealthy, advice);
  } else if (outcome.hasPrevious) {
    const serving =
      outcome.kept.length + outcome.unfinished.length > 0
        ? "The previous version of the other apps is still serving."
        : "The release was rolled back. The previous version is still serving.";
    lines.push(`${serving} ${advice}`);
  } else lines.push(advice);
  return new Error(lines.join("\n"), { cause });
}
