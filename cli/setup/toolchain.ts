import { delimiter, resolve } from "node:path";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { link, mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { clientEngine, type Engine } from "../../lib/docker/engine.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";
import { printNote } from "../../lib/output/printable.ts";
import { projectLocations } from "../../lib/pulumi/projectFiles.ts";
import { UserError } from "../../lib/system/errors.ts";
import { baseImageProvider, haproxyImageProvider } from "./parts/baseImages.ts";
import { clientProvider, engineProvider } from "./parts/engine.ts";
import { mayInstall } from "./npm.mjs";
import type { Part, Provider } from "./parts/part.ts";
import { currentLogin, parallelDiffEnv, pulumiProvider } from "./parts/pulumi.ts";

/** The base images that a stack needs from setup. */
export interface ImageNeeds {
  /** Only a stack with a balancer needs it. Default: false. */
  readonly haproxy?: boolean;
  /** The settings with which the stack names other images. Default: none. */
  readonly replaced?: readonly ("builderImage" | "runtimeImage")[];
}

/** Finds all tools at the same time, and provides those that are missing. */
export function toolchain(engine: Engine, needs: ImageNeeds = {}) {
  const haproxy = haproxyImageProvider(engine);
  return provideTools(
    [...dockerProviders(engine, needs), needs.haproxy ? haproxy : ifPresent(haproxy)],
    [pulumiProvider],
  );
}

/** Like {@link toolchain}, but only Pulumi: enough to read a stack's configuration and state. */
export function pulumiTools() {
  return provideTools([pulumiProvider]);
}

/**
 * Like {@link pulumiTools}, for a command that later needs the whole toolchain with the local Docker engine. If Pulumi
 * must be built, which takes minutes, the engine and its images are set up in parallel.
 */
export async function pulumiToolsFirst() {
  const isMissing = mayInstall() && (await pulumiProvider.find()) === undefined;
  const engine = isMissing ? clientEngine() : undefined;
  return await (engine && engine.source === undefined ? toolchain(engine) : pulumiTools());
}

/** Like {@link pulumiTools}, plus the base images if the Docker engine already has them. */
export function pulumiWithImages(engine: Engine) {
  return provideTools([
    pulumiProvider,
    ifPresent(baseImageProvider(engine)),
    ifPresent(haproxyImageProvider(engine)),
  ]);
}

/** What a build needs: the {@link toolchain} without Pulumi. */
export function dockerTools(engine: Engine, needs: ImageNeeds) {
  return provideTools(dockerProviders(engine, needs));
}

function dockerProviders(engine: Engine, { replaced }: ImageNeeds): Provider[] {
  return [engineProvider(engine), clientProvider, baseImageProvider(engine, replaced)];
}

/** Makes a provider optional: its part is used if present, but never installed. */
function ifPresent(provider: Provider): Provider {
  return { ...provider, find: async () => (await provider.find()) ?? { tools: [] } };
}

/** @param sequences run in parallel, each in order, because building Pulumi takes minutes. */
async function provideTools(...sequences: readonly (readonly Provider[])[]) {
  const providers = sequences.flat();
  const present = await Promise.all(providers.map((provider) => provider.find()));
  const missing = providers[present.indexOf(undefined)];
  if (missing !== undefined && !mayInstall()) {
    throw new UserError(`${missing.missing()} Nothing was installed, since SERF_INSTALL is no.`);
  }
  const failure = new AbortController();
  const provideSequence = async (sequence: readonly Provider[]) => {
    const parts: Part[] = [];
    for (const provider of sequence) {
      const part = present[providers.indexOf(provider)] ?? (await provider.find());
      parts.push(part ?? (await provider.provide(failure.signal)));
    }
    return parts;
  };
  const pending = sequences.map(provideSequence);
  const partsBySequence = await Promise.all(pending).catch(async (error: unknown) => {
    // Without an engine, for example, the rest would be a waste of time.
    failure.abort();
    await Promise.allSettled(pending);
    throw error;
  });
  const parts = partsBySequence.flat();
  const folders = [...parts.flatMap(({ path = [] }) => path), process.env["PATH"]];
  const env: NodeJS.ProcessEnv = {
    ...parallelDiffEnv(),
    ...process.env,
    ...Object.fromEntries(parts.flatMap(({ env = {} }) => Object.entries(env))),
    ...(await backendEnv(ownFolder)),
    // Otherwise the Docker provider records the user's builder, and anyone without that builder replaces the image.
    BUILDX_BUILDER: undefined,
    PATH: folders.join(delimiter),
  };
  const source = process.execPath.includes("node_modules") ? "npm package" : "installed";
  const node = { name: "Node.js", version: process.versions.node, source };
  return { env, tools: [node, ...parts.flatMap(({ tools }) => tools)] };
}

/** The variables for Pulumi's backend and passphrase: the user's if set, else defaults in a git-ignored folder. */
export async function backendEnv(folder: string): Promise<Record<string, string>> {
  const env = absoluteBackendPaths(process.env);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  if (await usesOwnBackend(folder)) {
    const state = resolve(folder, "state");
    await mkdir(state, { recursive: true, mode: 0o700 });
    env["PULUMI_BACKEND_URL"] = pathToFileURL(state).href;
  }
  const userPassphrase =
    process.env["PULUMI_CONFIG_PASSPHRASE"] ?? process.env["PULUMI_CONFIG_PASSPHRASE_FILE"];
  if (userPassphrase === undefined) {
    const file = resolve(folder, "passphrase");
    // If there is a state but no passphrase, the passphrase was lost: a new one could not decrypt the state.
    if (!existsSync(file) && !(await hasState(folder))) await createPassphrase(file);
    env["PULUMI_CONFIG_PASSPHRASE_FILE"] = file;
  }
  // Pulumi then reads the salt from the state, so configuration files do not need it; see salt.ts.
  env["PULUMI_FALLBACK_TO_STATE_SECRETS_MANAGER"] = "true";
  return env;
}

let hasWarnedOfLogin = false;

async function usesOwnBackend(folder: string): Promise<boolean> {
  const { url, isEncrypted } = currentLogin();
  if (process.env["PULUMI_BACKEND_URL"] || projectLocations().backend || url) return false;
  if (!isEncrypted && !process.env["PULUMI_ACCESS_TOKEN"]) return true;
  // Existing local stacks take precedence: a token may be meant for other projects.
  if (!(await hasState(folder))) return false;
  if (isEncrypted && !hasWarnedOfLogin) {
    printNote(
      `warning: Your Pulumi login is not used, because ${folder}/state has stacks. Set PULUMI_BACKEND_URL to choose a backend.`,
    );
    hasWarnedOfLogin = true;
  }
  return true;
}

/** Makes the backend and passphrase paths absolute, because npm and Pulumi do not run in the user's folder. */
export function absoluteBackendPaths(env: NodeJS.ProcessEnv): Record<string, string> {
  const userFolder = env["INIT_CWD"] ?? process.cwd();
  const absolutePaths: Record<string, string> = {};
  // Pulumi's syntax: `file://` alone is the current folder, `file://~` the home folder.
  const [, path] = /^file:\/\/(?![/~])(.*)$/.exec(env["PULUMI_BACKEND_URL"] ?? "") ?? [];
  if (path !== undefined)
    absolutePaths["PULUMI_BACKEND_URL"] = `${pathToFileURL(userFolder).href}/${path}`;
  const file = env["PULUMI_CONFIG_PASSPHRASE_FILE"];
  if (file) absolutePaths["PULUMI_CONFIG_PASSPHRASE_FILE"] = resolve(userFolder, file);
  return absolutePaths;
}

/** Whether the backend in the folder has the state of any stack. */
async function hasState(folder: string): Promise<boolean> {
  const stacks = resolve(folder, "state", ".pulumi", "stacks");
  const files = await readdir(stacks, { recursive: true }).catch(() => []);
  return files.some((name) => /\.json(\.gz|\.zst)?$/.test(name));
}

/** Never replaces an existing passphrase: the state could not be read without it. */
async function createPassphrase(file: string): Promise<void> {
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
