/** Keeps local files that are not part of the branch out of review stacks. */
import { litter } from "../../docker/images/handlerFiles.ts";
import { ignoredBelow, mayBeIgnored } from "../../system/gitIgnore.ts";
import { expandHome } from "../../system/localFiles.ts";
import type { Shared } from "../values/sharing.ts";

/** Such a file, for example `.env` or a certificate, has the real deployment's secrets. */
export function isPrivateFile(value: unknown): boolean {
  if (typeof value !== "string") return false;
  const path = expandHome(value);
  // A pattern such as `*.pem` ignores files in a folder, but not the folder.
  return mayBeIgnored(path, ".") || ignoredBelow(path).some((file) => !litter.test(file));
}

/** The entry of a value that names a local file or folder. */
export const localFile: Shared = {
  sharing: "printAndCopy",
  copyAs: (path) => (isPrivateFile(path) ? undefined : path),
};
