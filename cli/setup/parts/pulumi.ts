import { existsSync } from "node:fs";
import { join, basename } from "node:path";
import { loginIn, pulumiHome } from "../../../lib/host/backend.ts";
import { UserError } from "../../../lib/host/errors.ts";
import { configFiles, projectPlaces, yamlText } from "../../../lib/host/projectFiles.ts";
import { run } from "../../../lib/host/run.ts";
import { cached, pluginFolders, provide, toolFolder } from "../tools/cache.ts";
import { isOnPath } from "../../../lib/host/searchPath.ts";
import { Unreachable, downloadTools, pinnedReleases } from "../tools/download.ts";
import { findGo } from "../tools/goToolchain.ts";
import { buildTools, toolSourcesHash } from "../tools/goTools.ts";
import { leanModulesHash } from "../tools/leanModules.ts";
import { during, say } from "../tools/progress.ts";
import { versions } from "../tools/versions.ts";
import type { Part, Provider, Tool } from "./part.ts";

/** Pulumi with its plugins: the user's own if it is installed, else the pinned version in the cache. */
export const pulumiProvider: Provider = {
  look: () => Promise.resolve(presentPart()),
  provide: async (signal) => {
    await (installedPulumi() ? providePlugins(signal) : provideOwn(signal));
    const part = presentPart();
    if (part !== undefined) return part;
    throw new UserError("The installed Pulumi does not have the plugins after installing them.");
  },
  missing: () => {
    const plugins = Object.entries(versions.plugins).map(
      ([name, version]) => `\`pulumi plugin install resource ${name} ${version}\``,
    );
    const pulumi =
      "Pulumi is not installed: install it from https://www.pulumi.com/docs/install, then run";
    return `${installedPulumi() ? "Pulumi plugins are missing: run" : pulumi} ${plugins.join(", ")}.`;
  },
};

/** Whether there is one that is to be used. With `SERF_PULUMI=pinned` it never is: a CI's runner may have any version. */
function installedPulumi(): boolean {
  const { SERF_PULUMI: choice = "" } = process.env;
  if (choice === "pinned") return false;
  if (choice !== "") throw new UserError(`SERF_PULUMI is "${choice}", allowed is pinned`);
  return isOnPath("pulumi");
}

export function hasLogin(): boolean {
  return installedPulumi() && Boolean(loginIn(process.env));
}

const releaseEntry = `tools-${versions.pulumi}-${versions.plugins.docker}-${versions.plugins.command}-release`;

function buildEntry(isLean: boolean): string {
  const built = `tools-${versions.pulumi}-${toolSourcesHash()}-built`;
  return isLean ? `${built}-${leanModulesHash()}` : built;
}

/** A build that is in the cache and can do what is needed. */
function cachedBuild(): string | undefined {
  const complete = cached(buildEntry(false));
  return complete ?? (neededCloud() === undefined ? cached(buildEntry(true)) : undefined);
}

/** What needs a complete build. An installed Pulumi only needs the plugins of one. */
function neededCloud(): string | undefined {
  return installedPulumi() ? undefined : namedCloud();
}

function presentPart(): Part | undefined {
  if (installedPulumi()) return installedPart();
  const release = cached(releaseEntry);
  const folder = release ?? cachedBuild();
  if (folder === undefined) return undefined;
  const { bin, home } = toolFolder(folder);
  const source = release === undefined ? buildSource : "official release";
  return {
    tools: [{ name: "Pulumi", version: versions.pulumi, source }, ...pluginTools(source)],
    env: {
      PULUMI_HOME: home,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      // Without it, loading the SDK takes half a second in every run.
      NODE_COMPILE_CACHE: join(folder, "compiled"),
    },
    path: [bin],
  };
}

function pluginTools(source: string): Tool[] {
  const plugins = Object.entries(versions.plugins);
  return plugins.map(([name, version]) => ({ name: `${name} plugin`, version, source }));
}

async function provideOwn(signal: AbortSignal): Promise<void> {
  const releases = pinnedReleases(process.platform, process.arch);
  try {
    await provide(releaseEntry, (folder) => downloadTools(folder, releases, signal));
  } catch (error) {
    if (!(error instanceof Unreachable)) throw error;
    signal.throwIfAborted();
    say("Pulumi's releases cannot be reached from here, so it is built from its Go modules, once");
    await build(signal);
  }
}

async function build(signal: AbortSignal): Promise<void> {
  const cloud = neededCloud();
  if (cloud !== undefined)
    say(`${cloud} needs Pulumi with its clouds, which takes longer to build`);
  const isLean = cloud === undefined;
  try {
    const go = await findGo();
    await provide(buildEntry(isLean), (folder) => buildTools(folder, go, isLean, signal));
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    throw new UserError(
      `Pulumi is not installed and could not be set up: ${error.message}\n` +
        "Or install Pulumi yourself: https://www.pulumi.com/docs/install",
    );
  }
}

function installedPart(): Part | undefined {
  const isComplete = pluginFolders(pulumiHome(process.env)).every((path) => existsSync(path));
  if (isComplete) return { tools: [installedTool, ...pluginTools("installed")] };
  // Built plugins stay out of the user's own folder, where other projects would find them.
  const built = cachedBuild();
  if (built === undefined) return undefined;
  const { plugins } = toolFolder(built);
  return { tools: [installedTool, ...pluginTools(buildSource)], path: plugins };
}

const buildSource = "built from its Go module";

const installedTool: Tool = {
  name: "Pulumi",
  version: async () => (await run("pulumi", ["version"])).trim().replace(/^v/, ""),
  source: "installed",
};

async function providePlugins(signal: AbortSignal): Promise<void> {
  for (const [name, version] of Object.entries(versions.plugins)) {
    try {
      await during(`installing the ${name} plugin ${version}`, () =>
        run("pulumi", ["plugin", "install", "resource", name, version], { timeout: 300_000 }),
      );
    } catch (error) {
      say(`it cannot be installed, so the plugins are built: ${(error as Error).message}`);
      await build(signal);
      return;
    }
  }
}

/** The addresses of what Pulumi keeps in clouds: states, and the keys that encrypt them. */
const address = /\b(?:s3|gs|azblob|awskms|azurekeyvault|gcpkms|hashivault):\/\//;

/** What the user names that needs a Pulumi with clouds, for a message. */
export function namedCloud(env = process.env, typed = pulumiArguments(process.argv)) {
  const [command] = /^(?:api|env setup)\b/.exec(typed.join(" ")) ?? [];
  if (command !== undefined) return `\`pulumi ${command}\``;
  const places = [
    ...["PULUMI_BACKEND_URL", "PULUMI_CLOUD_SECRET_OVERRIDE"].map((name) => env[name]),
    projectPlaces().backend,
    ...typed,
    ...configFiles().map((file) => /^secretsprovider:.*/m.exec(yamlText(file) ?? "")?.[0]),
  ];
  return address.exec(places.join("\n"))?.[0];
}

/** What was typed for Pulumi itself. Other commands may have the same words as names, for example of an app. */
export function pulumiArguments([, program = "", ...typed]: readonly string[]): readonly string[] {
  return basename(program) === "pulumi.ts" ? typed : [];
}
