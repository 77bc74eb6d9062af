/**
 * Docker's archives have neither ACLs nor other extended attributes. Without its ACL a file grants its group the ACL's
 * mask, which is often more than before. The program in `docker/attributes` saves and restores them.
 */
import { once } from "node:events";
import { getFiles } from "../../../docker/archive.ts";
import type { Engine } from "../../../docker/engine.ts";
import { buildImage } from "../../../docker/images/build.ts";
import { findImage } from "../../../docker/images/pull.ts";
import { startContainer, awaitExitCode } from "../../../docker/requests.ts";
import { onOneLine, printNote } from "../../../output/printable.ts";
import { buildContext, hashOwnImage } from "../../../serf/image.ts";

/** Files that have something in common. */
interface Finding {
  readonly count: number;
  /** Begins with the volume's name in the backup. */
  readonly first: string;
}

/** What the program has found; `main.go` describes the fields. */
export interface AttributeReport {
  readonly error?: string;
  readonly copied: Finding;
  readonly failed: Finding;
  readonly sparse: Finding;
  readonly holeBytes: number;
  readonly fingerprint: number;
  readonly uidMap: string;
  readonly gidMap: string;
}

/** Returns the name of the program's image on an engine. Throws if the engine cannot have it. */
export type ProvideImage = (engine: Engine) => Promise<string>;

/**
 * Builds the program's image, unless the engine has it. Like the base images, it serves all stacks and stays.
 *
 * @param chooseBuilder returns the image to compile in, or undefined for the pinned one.
 */
export async function provideAttributesImage(
  engine: Engine,
  chooseBuilder: () => Promise<string | undefined>,
): Promise<string> {
  const image = `serf-base/attributes:${hashOwnImage("attributes", {})}`;
  if ((await findImage(engine, image)) !== undefined) return image;
  const builder = await chooseBuilder();
  printNote(`Building ${image}, which backups and restores use. That is needed once.`);
  const buildArgs = builder === undefined ? {} : { BUILDER_IMAGE: builder };
  const source = { context: buildContext, dockerfile: "attributes/Dockerfile" };
  await buildImage(engine, { ...source, image, buildArgs, labels: {} });
  return image;
}

/** Milliseconds. The program visits every file. */
const runTimeout = 86_400_000;

/** Runs the program in a container that was created from its image. */
export async function runAttributes(
  engine: Engine,
  container: string,
  signal: AbortSignal,
): Promise<AttributeReport> {
  await startContainer(engine, container);
  signal.throwIfAborted();
  // After an interruption, the removal of the container ends the request.
  const code = await Promise.race([
    awaitExitCode(engine, container, runTimeout),
    once(signal, "abort"),
  ]);
  signal.throwIfAborted();
  const [file] = await getFiles(engine, container, "/report.json");
  if (code !== 0 || file === undefined) throw new Error("its helper container was killed");
  const report = JSON.parse(file.content.toString()) as AttributeReport;
  if (report.error !== undefined) throw new Error(onOneLine(report.error));
  return report;
}

/** The consequence of a missing ACL, for messages. */
export const withoutAcl =
  "A file that is restored without its ACL may grant its group and other users more than before.";

/** What a backup will not hold, a sentence or two each. */
export function omissionsOf({ failed, sparse, holeBytes }: AttributeReport): string[] {
  const megabytes = Math.round(holeBytes / 2 ** 20);
  return [
    failed.count > 0 &&
      `The backup lacks ACLs or extended attributes of ${describeFiles(failed)}, which are unreadable or specific to the ` +
        `file system. ${withoutAcl}`,
    sparse.count > 0 &&
      `The backup has zeros for the ${megabytes} MB of holes in ${describeFiles(sparse)}. They take time to copy, and disk ` +
        "space when they are restored.",
  ].filter((omission) => omission !== false);
}

export function describeFiles({ count, first }: Finding): string {
  const others = count === 2 ? "1 other file" : `${count - 1} other files`;
  return count === 1 ? onOneLine(first) : `${onOneLine(first)} and ${others}`;
}
