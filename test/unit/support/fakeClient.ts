import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { temporaryFolder } from "./temporaryFolder.ts";

interface FakeClient {
  readonly version: string;
  /** Default: it has no buildx. */
  readonly buildx?: "works" | "too new" | "in another context";
  /** Whether the engine refuses its API version. */
  readonly isTooNew?: boolean;
  /** What a build runs. */
  readonly build?: string;
  /** What a pull runs. */
  readonly pull?: string;
}

const refusal = "client version 1.53 is too new. Maximum supported API version is 1.41";

/**
 * Makes these the only docker clients on the `PATH`.
 *
 * @returns their paths.
 */
export function fakeClients(...clients: readonly FakeClient[]): string[] {
  const folders = clients.map(({ version, buildx, isTooNew, build = "", pull = "" }) => {
    const folder = temporaryFolder();
    const ofBuildx = {
      works: "echo running",
      "too new": `echo 'Error: ${refusal}'`,
      // Without an address the client is in the user's context, where buildx refuses the builder `default`.
      "in another context": `[ -n "$DOCKER_HOST" ] || [ "$3" != default ] && echo running`,
      none: "exit 1",
    };
    const script = `#!/bin/sh
PATH=/usr/bin:/bin
case $1 in
  version) echo ${version}; ${isTooNew ? `echo '${refusal}' >&2; exit 1` : ""} ;;
  buildx) ${ofBuildx[buildx ?? "none"]} ;;
  build) ${build} ;;
  pull) ${pull} ;;
esac`;
    writeFileSync(join(folder, "docker"), script, { mode: 0o755 });
    return folder;
  });
  process.env["PATH"] = folders.join(delimiter);
  return folders.map((folder) => join(folder, "docker"));
}
