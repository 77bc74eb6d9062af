import { delimiter, resolve } from "node:path";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { link, mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { chosenEngine } from "../../lib/docker/context.ts";
import { ownFolder, projectPlaces } from "../../lib/host/projectFiles.ts";
import { UserError } from "../../lib/host/errors.ts";
import { baseImageProvider, haproxyImageProvider } from "./parts/baseImages.ts";
import { clientProvider, engineProvider } from "./parts/engine.ts";
import { mayInstall } from "./npm.mjs";
import type { Part, Provider } from "./parts/part.ts";
import { pulumiProvider, hasLogin } from "./parts/pulumi.ts";

/**
 * Finds all tools at the same time, and provides those that are missing.
 *
 * @param needs whether HAProxy's image is needed as well: only stacks with a balancer do.
 */
export function toolchain(needs: { readonly haproxy?: boolean } = {}) {
  const haproxy = needs.haproxy ? haproxyImageProvider : ifPresent(haproxyImageProvider);
  return provided([engineProvider, clientProvider, baseImageProvider, haproxy], [pulumiProvider]);
}

/** As {@link toolchain}, but only Pulumi: enough to read a stack's configuration and state. */
export function pulumiTools() {
  return provided([pulumiProvider]);
}

/**
 * As {@link pulumiTools}, for a command that then needs the whole toolchain with this machine's engine. If Pulumi must be
 * built, which takes minutes, the engine and its images are provided meanwhile.
 */
export async function pulumiToolsFirst() {
  const isMissing = mayInstall() && (await pulumiProvider.look()) === undefined;
  return await (isMissing && chosenEngine() === undefined ? toolchain() : pulumiTools());
}

/** As {@link pulumiTools}, with the base images if the engine already has them. */
export function pulumiWithImages() {
  return provided([pulumiProvider, ifPresent(baseImageProvider), ifPresent(haproxyImageProvider)]);
}

/** A part that is used if it is there, and not provided. */
function ifPresent(provider: Provider): Provider {
  return { ...provider, look: async () => (await provider.look()) ?? { tools: [] } };
}

/** @param rows what is in different ones is provided at the same time: to build Pulumi takes minutes. */
async function provided(...rows: readonly (readonly Provider[])[]) {
  const providers = rows.flat();
  const present = await Promise.all(providers.map((provider) => provider.look()));
  const missing = providers[present.indexOf(undefined)];
  if (missing !== undefined && !mayInstall()) {
    throw new UserError(`${missing.missing()} Nothing was installed, since SERF_INSTALL is no.`);
  }
  const failure = new AbortController();
  const provideRow = async (row: readonly Provider[]) => {
    const parts: Part[] = [];
    for (const provider of row) {
      const part = present[providers.indexOf(provider)] ?? (await provider.look());
      parts.push(part ?? (await provider.provide(failure.signal)));
    }
    return parts;
  };
  const work = rows.map(provideRow);
  const all = await Promise.all(work).catch(async (error: unknown) => {
    // Without an engine, for example, the rest would be a waste of time.
    failure.abort();
    await Promise.allSettled(work);
    throw error;
  });
  const parts = all.flat();
  const folders = [...parts.flatMap(({ path = [] }) => path), process.env["PATH"]];
  const env: NodeJS.ProcessEnv = {
    ...process.env,
    ...Object.fromEntries(parts.flatMap(({ env = {} }) => Object.entries(env))),
    ...(await backendEnv(ownFolder)),
    // The provider would build with the user's builder and record its name, so that somebody without it would replace
    // the image.
    BUILDX_BUILDER: undefined,
    PATH: folders.join(delimiter),
  };
  const source = process.execPath.includes("node_modules") ? "npm package" : "installed";
  const node = { name: "Node.js", version: process.versions.node, source };
  return { env, tools: [node, ...parts.flatMap(({ tools }) => tools)] };
}

/** What tells Pulumi its backend and passphrase: the user's own, if set, else those in a folder that git ignores. */
export async function backendEnv(folder: string): Promise<Record<string, string>> {
  const env = placesAsTyped(process.env);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  // Pulumi's own order: the variable, the project's file, the login.
  const isNamed = process.env["PULUMI_BACKEND_URL"] || projectPlaces().backend || hasLogin();
  // With a token alone Pulumi uses its service. It may be for other projects, so a clone that has stacks goes on with them.
  const isTokenMeant = process.env["PULUMI_ACCESS_TOKEN"] && !(await hasState(folder));
  if (!isNamed && !isTokenMeant) {
    const state = resolve(folder, "state");
    await mkdir(state, { recursive: true, mode: 0o700 });
    env["PULUMI_BACKEND_URL"] = pathToFileURL(state).href;
  }
  const own =
    process.env["PULUMI_CONFIG_PASSPHRASE"] ?? process.env["PULUMI_CONFIG_PASSPHRASE_FILE"];
  if (own === undefined) {
    const file = resolve(folder, "passphrase");
    // If there is a state but no passphrase, the passphrase was lost: a new one could not decrypt the state.
    if (!existsSync(file) && !(await hasState(folder))) await makePassphrase(file);
    env["PULUMI_CONFIG_PASSPHRASE_FILE"] = file;
  }
  // Pulumi then reads the salt from the state, so configuration files do not need it; see salt.ts.
  env["PULUMI_FALLBACK_TO_STATE_SECRETS_MANAGER"] = "true";
  return env;
}

/** Makes paths to the backend and the passphrase absolute: npm and Pulumi run in other folders than the user. */
export function placesAsTyped(env: NodeJS.ProcessEnv): Record<string, string> {
  const typedIn = env["INIT_CWD"] ?? process.cwd();
  const places: Record<string, string> = {};
  // Pulumi's syntax: `file://` alone is the current folder, `file://~` the home folder.
  const [, path] = /^file:\/\/(?![/~])(.*)$/.exec(env["PULUMI_BACKEND_URL"] ?? "") ?? [];
  if (path !== undefined) places["PULUMI_BACKEND_URL"] = `${pathToFileURL(typedIn).href}/${path}`;
  const file = env["PULUMI_CONFIG_PASSPHRASE_FILE"];
  if (file) places["PULUMI_CONFIG_PASSPHRASE_FILE"] = resolve(typedIn, file);
  return places;
}

/** Whether the backend in the folder has the state of any stack. */
async function hasState(folder: string): Promise<boolean> {
  const stacks = resolve(folder, "state", ".pulumi", "stacks");
  const files = await readdir(stacks, { recursive: true }).catch(() => []);
  return files.some((name) => /\.json(\.gz|\.zst)?$/.test(name));
}

/** Never replaces an existing passphrase: the state could not be read without it. */
async function makePassphrase(file: string): Promise<void> {
  const partial = `${file}.${process.pid}`;
  await writeFile(partial, randomBytes(32).toString("base64url"), { mode: 0o600 });
  try {
    await link(partial, file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  } finally {
    await rm(partial);
  }
}
