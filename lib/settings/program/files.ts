/** The settings that take local files into a user's container. */
import { parseJson } from "../../system/json.ts";
import { absolutePath } from "../values/paths.ts";
import { newInstances } from "../values/effects.ts";
import { stringMap } from "../values/strings.ts";
import { json } from "../values/kinds.ts";
import { matching } from "../values/reader.ts";
import { localFile } from "./privateFiles.ts";

const envFile = {
  allowed: "the path of a file, for example .env.production",
  parse: matching(/./),
};

export const envFileSetting = json<readonly string[]>("array", {
  argument: "string | readonly string[]",
  description:
    "A local file with lines of NAME=value to add to environment, encrypted in the state. Of several files the last one wins",
  allowed: `${envFile.allowed}, or a list of them`,
  change: newInstances,
  read: (reader, key) => {
    const text = reader.textOf(key);
    if (text === undefined) return [];
    return Array.isArray(parseJson(text))
      ? reader.readEach(key, envFile.allowed, envFile.parse)
      : [text];
  },
  ...localFile,
  each: localFile,
});

/**
 * The total size limit of an app's `files`, in MB. Pulumi's SDK builds a resource's request in one array with an element
 * for each byte, and Node.js cannot grow that array enough for more.
 */
export const filesLimit = 96.5;

/** The provider uploads each file with a request of its own. */
export const maxFolderFiles = 500;

export const filesSetting = stringMap(
  {
    description: `Local files or folders to copy into the container, at most ${filesLimit} MB in total`,
    allowed: "a map from absolute paths to paths such as ./site.conf",
    sharing: "printAndCopy",
    each: localFile,
  },
  absolutePath,
  { allowed: "the path of a file or folder", parse: matching(/./s) },
);
