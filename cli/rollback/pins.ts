/** `rollback --write`: puts the restored images into the stack's file. */
import { isDeepStrictEqual } from "node:util";
import { type Document, isMap, isScalar, parse, parseDocument } from "yaml";
import type { AppImage, Version } from "../../lib/apps/versions.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { findImage } from "../../lib/docker/images/pull.ts";
import { UserError } from "../../lib/system/errors.ts";
import { stackFileOf, readYaml } from "../../lib/pulumi/projectFiles.ts";
import { project } from "../../lib/naming/names.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { replaceFile } from "../../lib/system/writtenFiles.ts";
import type { Stack } from "../stack/state.ts";
import { mergeConfigs, readExtendedFile } from "../../lib/settings/extendedFile.ts";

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
  const extended = settings.extends === undefined ? undefined : readExtendedFile(settings.extends);
  const after = withImages(before, images, file, extended?.config);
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

type Config = Readonly<Record<string, unknown>>;
type Groups = Record<string, { app?: Config } | undefined>;

/**
 * Sets `image` in the apps of these groups, and moves their previous `image` or `build` into a comment.
 *
 * @param extended the settings of the file that the stack's extends, which other stacks share. Default: none.
 */
export function withImages(
  text: string,
  images: Readonly<Record<string, string>>,
  file: string,
  extended: Config = {},
): string {
  const document = parseDocument(text);
  const key = document.hasIn(["config", "groups"]) ? "groups" : `${project}:groups`;
  const expected = groupsIn(extended, text, key);
  const shared = groupsIn(extended, "config: {}", key);
  const error = new UserError(
    `--write cannot change ${file}, where the apps are missing or use YAML anchors, so nothing was changed; roll back ` +
      `without --write, and set these images yourself: ${JSON.stringify(images)}.`,
  );
  try {
    for (const [group, image] of Object.entries(images)) {
      const { build, ...others } = expected[group]!.app!;
      expected[group]!.app = { ...others, image };
      if (shared[group]?.app) addAppMap(document, ["config", key, group]);
      const app = document.getIn(["config", key, group, "app"]);
      if (!isMap(app)) throw error;
      const value = document.createNode(image);
      const previous =
        build === undefined
          ? `image: ${String(others["image"])}`
          : `build: ${JSON.stringify(build)}`;
      value.comment = ` rolled back from ${previous}`;
      app.delete("build");
      app.delete("image");
      app.items.unshift(document.createPair("image", value));
      if (shared[group]?.app?.["build"] === undefined) continue;
      const removal = document.createNode(null);
      removal.comment = " to build again, delete this line and that of image";
      app.set("build", removal);
    }
    const changed = document.toString({ lineWidth: 0 });
    if (isDeepStrictEqual(groupsIn(extended, changed, key), expected)) return changed;
  } catch {
    // An app is missing, or a removed value had an anchor that is used elsewhere.
  }
  throw error;
}

function groupsIn(extended: Config, text: string, key: string): Groups {
  const { config } = parse(text, { merge: true }) as { readonly config?: Config };
  const { groups } = mergeConfigs(extended, { groups: config?.[key] ?? {} });
  // The copy separates values that aliases share.
  return JSON.parse(JSON.stringify(groups ?? {})) as Groups;
}

/** For an app of which the stack's file may say nothing, or only its group's count. */
function addAppMap(document: Document, groupPath: readonly string[]): void {
  const group = document.getIn(groupPath, true);
  if (isScalar(group)) document.setIn(groupPath, document.createNode({ count: group }));
  const appPath = [...groupPath, "app"];
  if (!document.hasIn(appPath)) document.setIn(appPath, document.createNode({}));
}
