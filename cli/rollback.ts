/** `npm run rollback`: restores previous images of the apps. */
import {
  changedImages,
  currentImagesOfJobs,
  imagesOfJobs,
  previousImages,
  rollbackVariable,
} from "../lib/apps/rollback.ts";
import { reconfiguredGroups, type Version } from "../lib/apps/versions.ts";
import { rollbackCommand, upCommand } from "../lib/output/advice.ts";
import { UserError } from "../lib/system/errors.ts";
import { print } from "../lib/output/printable.ts";
import { stackFileOf } from "../lib/pulumi/projectFiles.ts";
import { formatTable } from "../lib/output/table.ts";
import { appCommands } from "./commandLines/deploy.ts";
import {
  imageChangeRows,
  type History,
  readHistory,
  refuseMissingImages,
  versionRows,
} from "./rollback/history.ts";
import { preparePins } from "./rollback/pins.ts";
import { command } from "./stack/command.ts";
import { confirmDefaultStack } from "./stack/question.ts";
import { recover } from "./stack/recovery.ts";
import type { Stack } from "./stack/state.ts";
import { bringUp } from "./start/up.ts";

await command(
  appCommands.rollback,
  async ({ isNamed, positionals: named, options, ...invocation }) => {
    const { stack } = invocation;
    const target = await invocation.withTools();
    const history = await readHistory(target);
    if (options.list) {
      print(formatTable(versionRows(history.versions)));
      return 0;
    }
    const current = history.versions[0]!;
    const { restored, spared } = chooseImages(target, history, named, options.to);
    const reconfigured = reconfiguredGroups(current, history.containers).filter(
      (group) => named.length === 0 || named.includes(group),
    );
    if (reconfigured.length > 0 && !options.older && options.to === undefined) {
      throw new UserError(
        `The settings of ${reconfigured.join(", ")} have changed since the last release that changed an image, and a rollback ` +
          `restores only images. Restore the settings, and run ${upCommand()}. To go back to the older images with the present ` +
          "settings, add --older.",
      );
    }
    await refuseMissingImages(restored, history, target);
    const jobs = imagesOfJobs(target.settings.groups, restored);
    const pins = options.write ? await preparePins(target, { ...restored, ...jobs }) : undefined;

    print(`Stack ${stack} rolls back to a previous version of its apps:\n`);
    print(formatTable([["APP", "NOW", "PREVIOUS"], ...imageChangeRows(current, restored)]));
    print("");
    for (const [job, { name }] of Object.entries(jobs)) print(`The job ${job} also gets ${name}.`);
    for (const note of otherAppNotes(target, history, restored)) print(note);
    const withData = Object.keys({ ...restored, ...jobs }).filter((group) =>
      history.withData.has(group),
    );
    if (withData.length > 0) {
      print(
        `Warning: the data of ${withData.join(", ")} is not rolled back. The previous version has to read what the newer one has written.`,
      );
    }
    if (spared.length > 0) print(sparedNote(spared));
    print("All other settings stay as they are configured now.\n");
    const isConfirmed =
      isNamed ||
      (await confirmDefaultStack(invocation, "Change", "rollback", "Nothing was changed."));
    if (!isConfirmed) return 1;

    await recover(target);
    // The other apps keep the images that they run, even if the configuration already names newer ones.
    const running = { ...current, ...currentImagesOfJobs(current, history.containers) };
    const images = Object.entries({ ...running, ...restored, ...jobs }).filter(
      ([group]) => !pins?.groups.includes(group),
    );
    const env = { ...target.env, [rollbackVariable]: JSON.stringify(Object.fromEntries(images)) };
    await pins?.write();
    const code = await bringUp({ ...target, env });
    if (code !== 0) {
      await pins?.undo();
      return code;
    }
    print(
      pins
        ? `\n${stackFileOf(stack)} now names these images; commit it. Its comments have the previous settings.`
        : `\nThe configuration still names the newer version, and the next ${upCommand()} brings it back. To stay with this one, ` +
            "set the previous image, or restore the folder from which it was built. A rollback with --write does that for you.",
    );
    return 0;
  },
);

/** The images to restore, and the apps with data that would otherwise have been rolled back as well. */
function chooseImages(
  { stack }: Stack,
  { versions, takingOver, unsettled }: History,
  named: readonly string[],
  to: string | undefined,
): { readonly restored: Version; readonly spared: readonly string[] } {
  const current = versions[0]!;
  const all = Object.keys(current).sort();
  const unknown = named.find((group) => !all.includes(group));
  if (unknown !== undefined) {
    throw new UserError(`APP must be a released app (${all.join(", ")}), but is "${unknown}".`);
  }
  const unnamed = unsettled.filter((group) => !named.includes(group));
  if (unnamed.length > 0) {
    throw new UserError(
      `Nothing was changed. A rollback would also start ${unnamed.join(", ")}, whose data a failed release may have changed. Run ` +
        `${upCommand()} to go on with the configured image, or ${rollbackCommand(unnamed)} to go back.`,
    );
  }
  const aim = to === undefined ? undefined : keptVersion(versions, to);
  const imagesOf = (groups: readonly string[]) =>
    aim === undefined ? previousImages(versions, groups) : changedImages(current, aim, groups);
  const needsName = (group: string) => takingOver.has(group);
  const changed = Object.keys(imagesOf(all));
  const restored = imagesOf(
    named.length > 0 ? named : changed.filter((group) => !needsName(group)),
  );
  const spared = named.length > 0 ? [] : changed.filter(needsName);
  if (Object.keys(restored).length > 0) return { restored, spared };
  if (spared.length > 0) throw new UserError(`Nothing was changed. ${sparedNote(spared)}`);
  const apps = named.length > 0 ? named.join(", ") : "its apps";
  throw new UserError(
    to === undefined
      ? `Stack ${stack} has no previous version: no release that is kept has changed an image of ${apps}.`
      : `In version ${to} of stack ${stack}, ${apps} had the same images as now; --list shows them.`,
  );
}

/** What the `up` does to the apps that are not rolled back, where that is not what the stack's file says. */
function otherAppNotes(
  { settings }: Stack,
  { versions, rejected }: History,
  restored: Version,
): string[] {
  return settings.groups.flatMap(({ name: group, app }) => {
    const { name, reference } = versions[0]![group] ?? {};
    if (name === undefined || Object.hasOwn(restored, group)) return [];
    const configured = [undefined, name, reference].includes(app?.image)
      ? ""
      : `, although the configuration names ${app!.image!}`;
    if (rejected.includes(group))
      return `${group} gets new containers, since its last release failed. They keep the image ${name}${configured}.`;
    return configured === "" ? [] : `${group} keeps the image ${name}${configured}.`;
  });
}

function keptVersion(versions: readonly Version[], number: string): Version {
  const version = /^[1-9]\d*$/.test(number) ? versions[Number(number)] : undefined;
  if (version !== undefined) return version;
  const allowed = versions.slice(1).map((_, index) => index + 1);
  throw new UserError(
    `--to must be a kept version (${allowed.join(", ") || "there is none"}), but is "${number}".`,
  );
}

function sparedNote(groups: readonly string[]): string {
  return (
    "An app keeps its image if it has taken over data, which the previous version may not be able to read: " +
    `${groups.join(", ")}. If it can, run ${rollbackCommand(groups)}.`
  );
}
