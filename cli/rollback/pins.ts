/** `rollback --write`: puts the restored images into the stack's file. */
import { isDeepStrictEqual } from "node:util";
import { isMap, parse, parseDocument } from "yaml";
import type { AppImage, Version } from "../../lib/apps/versions.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { findImage } from "../../lib/docker/images/pull.ts";
import { UserError } from "../../lib/system/errors.ts";
import { stackFileOf, readYaml } from "../../lib/pulumi/projectFiles.ts";
import { project } from "../../lib/naming/names.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { replaceFile } from "../../lib/system/writtenFiles.ts";
import type { Stack } from "../stack/state.ts";

/** @throws UserError if the file cannot be changed. Nothing is written yet. */
export async function preparePins({ stack, settings, engine }: Stack, restored: Version) {
  const file = stackFileOf(stack);
  const images: Record<string, string> = {};
  for (const [group, image] of Object.entries(restored)) {
    const configured = settings.groups.find(({ name }) => name === group)?.app?.image;
    // Other engines have a built image only by its digest.
    const hasName =
      !hasEngineList(settings) && image.name !== configured && (await isStillNamed(engine, image));
    images[group] = hasName ? image.name : image.reference;
  }
  const before = readYaml(file);
  const after = withImages(before, images, file);
  return {
    groups: Object.keys(images),
    write: () => replaceFile(file, after),
    undo: () => replaceFile(file, before),
  };
}

async function isStillNamed(engine: Engine, { name, reference }: AppImage): Promise<boolean> {
  const [byName, byReference] = await Promise.all([
    findImage(engine, name),
    findImage(engine, reference),
  ]);
  return byName !== undefined && byName.Id === byReference?.Id;
}

type StackFile = { config: Record<string, Record<string, { app: Record<string, unknown> }>> };

/** Sets `image` in the apps of these groups, and moves their previous `image` or `build` into a comment. */
export function withImages(
  text: string,
  images: Readonly<Record<string, string>>,
  file: string,
): string {
  const document = parseDocument(text);
  const key = document.hasIn(["config", "groups"]) ? "groups" : `${project}:groups`;
  // The copy separates values that aliases share.
  const read = (yaml: string) =>
    JSON.parse(JSON.stringify(parse(yaml, { merge: true }))) as StackFile;
  const expected = read(text);
  const error = new UserError(
    `--write cannot change ${file}, where the apps are missing or use YAML anchors, so nothing was changed; roll back ` +
      `without --write, and set these images yourself: ${JSON.stringify(images)}.`,
  );
  for (const [group, image] of Object.entries(images)) {
    const app = document.getIn(["config", key, group, "app"]);
    if (!isMap(app)) throw error;
    const { build, ...others } = expected.config[key]![group]!.app;
    const previous =
      build === undefined ? `image: ${String(others["image"])}` : `build: ${JSON.stringify(build)}`;
    expected.config[key]![group]!.app = { ...others, image };
    const value = document.createNode(image);
    value.comment = ` rolled back from ${previous}`;
    app.delete("build");
    app.delete("image");
    app.items.unshift(document.createPair("image", value));
  }
  try {
    const changed = document.toString({ lineWidth: 0 });
    if (isDeepStrictEqual(read(changed), expected)) return changed;
  } catch {
    // A removed value had an anchor that is used elsewhere.
  }
  throw error;
}
