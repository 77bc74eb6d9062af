import { spawnSync } from "node:child_process";
import { statSync } from "node:fs";
import { homedir, hostname, userInfo } from "node:os";
import { join } from "node:path";
import { tryOrUndefined } from "../system/errors.ts";
import { isMap, parseJson } from "../system/json.ts";
import { isMissing, tryReadFile } from "../system/optionalFiles.ts";
import { ownFolder } from "./ownFolder.ts";
import { projectLocations } from "./projectFiles.ts";
import { shellQuote } from "../system/shellQuote.ts";

const cloudUrl = /^https?:/;

export function backendUrl(env: NodeJS.ProcessEnv): string {
  const configuredUrl = env["PULUMI_BACKEND_URL"] || projectLocations().backend || loginIn(env).url;
  return configuredUrl || "https://api.pulumi.com";
}

/**
 * Identifies the current Pulumi backend: its URL without credentials and options. A file backend also gets the host
 * name and, after `#`, the folder's inode number, because a clone can be moved and another created at the same path.
 */
export function backendName(env: NodeJS.ProcessEnv): string {
  const address = backendUrl(env);
  if (!URL.canParse(address)) return withoutCredentials(address);
  const { protocol, host, pathname } = new URL(address);
  const path = pathname.replace(/\/$/, "");
  if (protocol !== "file:") return `${protocol}//${host}${path}`;
  // A clone's local backend can be deleted with the other git-ignored files, so the inode is that of the clone.
  const folder = decodeURIComponent(path).replace(new RegExp(`/${ownFolder}/state$`), "");
  const stats = statSync(folder || "/", { throwIfNoEntry: false });
  return `file://${hostname()}${path}${stats === undefined ? "" : `#${stats.ino}`}`;
}

/** For what only Pulumi takes for a URL, such as PostgreSQL's with a socket. Earlier versions have recorded all of it. */
function withoutCredentials(name: string): string {
  return URL.canParse(name) ? name : name.replace(/\?.*/, "").replace(/\/\/.*@/, "//");
}

/** Whether two names identify the same backend, including a folder that was moved, or that two hosts share. */
export function isSameBackend(first: string, second: string): boolean {
  const [a, b] = [partsOf(withoutCredentials(first)), partsOf(withoutCredentials(second))];
  if (a.folder !== b.folder) return false;
  return a.path === b.path || (a.host === b.host && a.folder !== undefined);
}

/**
 * Whether a state that is missing from this backend is lost, rather than stored elsewhere. The same stack name can
 * exist in each Pulumi Cloud organization, and in each Azure account.
 */
export function isStateLost(currentBackend: string, backend: string): boolean {
  const { path, folder } = partsOf(currentBackend);
  // The name of `file://~` or `file://./state` identifies no folder, and is the same for all users and clones on a host.
  const isIdentified = (path !== "" && folder !== undefined) || /^(s3|gs):/.test(currentBackend);
  return isIdentified && isSameBackend(backend, currentBackend);
}

/** Whether the backend is Pulumi Cloud, also a self-hosted one. */
export function hasOrganizations(env: NodeJS.ProcessEnv): boolean {
  return cloudUrl.test(backendUrl(env));
}

/** Whether other machines may use the backend as well. */
export function isShared(env: NodeJS.ProcessEnv): boolean {
  return !backendName(env).startsWith("file:");
}

function partsOf(name: string) {
  const [, host, path = name, folder] = /^file:\/\/([^/]*)(.*?)(?:#(\d+))?$/.exec(name) ?? [];
  return { host, path, folder };
}

/** A backend's name without the inode number, for messages. */
export function backendAddress(name: string): string {
  return name.replace(/#\d+$/, "");
}

/** How to work with the state in a backend from another clone, as part of a sentence. */
export function wayToShare(name: string): string {
  if (cloudUrl.test(name)) return `log in to ${name} and name its stack with --stack ORG/NAME`;
  const { host, path, folder } = partsOf(name);
  if (host !== undefined && host !== hostname())
    return "move that state to a backend that both reach";
  // Only a path with an inode number is known to have existed.
  if (folder !== undefined && isMissing(decodeURIComponent(path) || "/"))
    return "run this where its folder has moved, since that path no longer exists";
  const address = host === undefined ? path : `file://${path}`;
  const [, clone] = new RegExp(`^file://(.*)/${ownFolder}/state$`).exec(address) ?? [];
  const advice = `set PULUMI_BACKEND_URL=${address} and`;
  if (clone === undefined) return `${advice} the passphrase of that state`;
  const passphrase = `${decodeURIComponent(clone)}/${ownFolder}/passphrase`;
  return `${advice} PULUMI_CONFIG_PASSPHRASE_FILE=${shellQuote(passphrase)}`;
}

/** The folder where an installed Pulumi keeps its plugins and its login. */
export function pulumiHome(env: NodeJS.ProcessEnv): string {
  return env["PULUMI_HOME"] || join(homedir(), ".pulumi");
}

/** Source: https://github.com/pulumi/pulumi/tree/v3.276.0/sdk/go/common/util/securestore */
export function loginIn(env: NodeJS.ProcessEnv): Login {
  const credentials = parseJson(tryReadFile(join(pulumiHome(env), "credentials.json")) ?? "");
  if (!isMap(credentials)) return {};
  const url = credentials["current"] as string | undefined;
  return { url, isEncrypted: "$pulumiSecureStore" in credentials };
}

export interface Login {
  readonly url?: string | undefined;
  /** Whether it is encrypted with a key in the system's credential store, so that only Pulumi knows the URL. */
  readonly isEncrypted?: boolean;
}

/** The local user or, in a GitHub Actions workflow, the user who triggered the run. */
export function currentUser(
  env: NodeJS.ProcessEnv = process.env,
  // A user may have no entry in /etc/passwd, as in a container.
  account = tryOrUndefined(() => userInfo().username) || env["USER"] || "unknown",
): string {
  const { GITHUB_ACTOR: actor, SUDO_USER: caller } = env;
  if (actor) return actor;
  if (account !== "root") return account;
  // All administrators of a host share the root account.
  if (caller && caller !== "root") return caller;
  const { stdout } = spawnSync("git", ["config", "user.name"], { env, encoding: "utf8" });
  // Without git there is no output at all.
  return (stdout as string | null)?.trim() || `root@${hostname()}`;
}
