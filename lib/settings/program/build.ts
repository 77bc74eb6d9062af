/** The setting `build` of an app: a folder, or a map with Docker Compose's keys. */
import { normalize } from "node:path/posix";
import type { ImageSource } from "../../docker/images/buildContext.ts";
import { newInstances } from "../values/effects.ts";
import { texts, stringMap } from "../values/strings.ts";
import { flag, optionalText, readAll, type Setting } from "../values/kinds.ts";
import { matching } from "../values/reader.ts";

const context = {
  description: "The build context, which is the directory that the build can read",
  allowed: "the path of a folder, for example ./web, ../web, /srv/web or ~/web",
  // `~ann` would be another user's home folder.
  parse: matching(/^(?!~(?!\/))[^\n]+$/),
  change: newInstances,
  sharing: "printAndCopy",
} as const;

const nextBuild = "takes effect with the next image build";

const sshEntry = {
  allowed: "default, for your SSH agent, or ID=PATH, for a key",
  pattern: /^[\w.-]+(=[^,\n]+)?$/,
};

export const buildSettings = {
  context: {
    ...optionalText({ ...context, meaning: "none; it must be set" }),
    read: (reader, key) => reader.readRequired(key, context) ?? "",
  } satisfies Setting<string>,
  dockerfile: optionalText({
    description: "The path of the Dockerfile, relative to the build context",
    meaning: "Dockerfile",
    allowed: "a path below the folder, for example Dockerfile.prod",
    parse: (received) =>
      /^[^/~\n]+/.test(received) && !received.split("/").includes("..")
        ? normalize(received)
        : undefined,
    change: newInstances,
    sharing: "printAndCopy",
  }),
  target: optionalText({
    description: "The target stage of the Dockerfile to build",
    meaning: "the last one",
    allowed: "the name of a stage",
    parse: matching(/^\w[\w.-]*$/),
    change: newInstances,
    sharing: "printAndCopy",
  }),
  args: stringMap(
    {
      description: "Build arguments, in plain text",
      allowed: "a map from names to strings",
      sharing: "copyOnly",
    },
    { allowed: "made of letters, digits and _", parse: matching(/^[a-zA-Z_]\w*$/) },
  ),
  pull: flag(false, {
    description:
      "Whether to rebuild with docker build --pull when a tag in the Dockerfile's FROM has moved",
    change: newInstances,
    sharing: "printAndCopy",
  }),
  secrets: texts({
    description:
      "Entries of the top-level secrets setting to expose to RUN --mount=type=secret,id=NAME",
    allowed: "a list of names",
    change: nextBuild,
    sharing: "printAndCopy",
  }),
  ssh: texts({
    description: "SSH agents or keys to expose to RUN --mount=type=ssh",
    allowed: `a list of ${sshEntry.allowed}`,
    change: nextBuild,
    sharing: "printOnly",
  }),
};

export const buildSetting: Setting<ImageSource | undefined> = {
  type: "string",
  argument: "string | SerfBuildArgs",
  description: "The directory to build the image from, which contains a Dockerfile",
  meaning: "none; then image or container must be set",
  allowed: `${context.allowed}, or a map with ${Object.keys(buildSettings).join(", ")}`,
  default: "",
  change: newInstances,
  read: (reader, key) => {
    if (!reader.textOf(key)?.startsWith("{")) {
      const form = { ...context, allowed: buildSetting.allowed };
      const folder = reader.read<string | undefined>(key, undefined, form);
      return folder === undefined ? undefined : { context: folder, args: {} };
    }
    const buildReader = reader.within(key);
    buildReader.refuseOthers(Object.keys(buildSettings));
    const { secrets, ssh, pull, ...others } = readAll(buildSettings, buildReader);
    for (const [index, entry] of ssh.entries()) {
      if (!sshEntry.pattern.test(entry))
        buildReader.refuse(`ssh[${index}]`, entry, sshEntry.allowed);
    }
    return {
      ...others,
      ...(pull && { pull }),
      ...(secrets.length > 0 && { secrets }),
      ...(ssh.length > 0 && { ssh }),
    };
  },
  sharing: "printAndCopy",
  parts: buildSettings,
};
