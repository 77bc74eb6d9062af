import { existsSync } from "node:fs";
import { join, basename } from "node:path";
import { type Login, loginIn, pulumiHome } from "../../../lib/pulumi/backend.ts";
import { UserError } from "../../../lib/system/errors.ts";
import { decodedText } from "../../../lib/system/localFiles.ts";
import { configFiles, projectLocations } from "../../../lib/pulumi/projectFiles.ts";
import { run } from "../../../lib/system/run.ts";
import { cached, pluginFolders, provide, toolFolder } from "../tools/cache.ts";
import { isOnPath } from "../../../lib/system/searchPath.ts";
import { Unreachable, downloadTools, pinnedReleases } from "../tools/download.ts";
import { findGo } from "../tools/goToolchain.ts";
import { buildTools, toolSourcesHash } from "../tools/goTools.ts";
import { leanModulesHash } from "../tools/leanModules.ts";
import { during, say } from "../tools/progress.ts";
import { versions } from "../tools/versions.ts";
import type { Part, Provider, Tool } from "./part.ts";

/** Pulumi with its plugins: the user's own if it is installed, else the pinned version in the cache. */
export const pulumiProvider: Provider = {
  find: () => Promise.resolve(findPart()),
  provide: async (signal) => {
    await (usesInstalledPulumi() ? providePlugins(signal) : providePinnedPulumi(signal));
    const part = findPart();
    if (part !== undefined) return part;
    throw new UserError("The installed Pulumi does not have the plugins after installing them.");
  },
  missing: () => {
    const plugins = Object.entries(versions.plugins).map(
      ([name, version]) => `\`pulumi plugin install resource ${name} ${version}\``,
    );
    const pulumi =
      "Pulumi is not installed: install it from https://www.pulumi.com/docs/install, then run";
    return `${usesInstalledPulumi() ? "Pulumi plugins are missing: run" : pulumi} ${plugins.join(", ")}.`;
  },
};

/** Whether to use the Pulumi on the PATH. `SERF_PULUMI=pinned` turns that off: a CI runner may have any version. */
function usesInstalledPulumi(): boolean {
  const { SERF_PULUMI: choice = "" } = process.env;
  if (choice === "pinned") return false;
  if (choice !== "") throw new UserError(`SERF_PULUMI must be pinned or unset, but is "${choice}"`);
  return isOnPath("pulumi");
}

export function currentLogin(): Login {
  return usesInstalledPulumi() ? loginIn(process.env) : {};
}

/**
 * Makes Pulumi compare several resources with the state at once. Older versions, such as 3.260, then stop at the first
 * error in spite of `--continue-on-error`. Asking an installed Pulumi for its version would delay every command, so it
 * gets the variable only where that option cannot be in use. The shell of `setup --env` may use it later.
 */
export function parallelDiffEnv(
  env = process.env,
  args = process.argv.slice(2),
): NodeJS.ProcessEnv {
  const mayContinueOnError =
    args.some((arg) => /^--(continue-on-error|env)(=|$)/.test(arg)) ||
    Boolean(env["PULUMI_CONTINUE_ON_ERROR"] || env["PULUMI_OPTION_CONTINUE_ON_ERROR"]);
  return mayContinueOnError && usesInstalledPulumi() ? {} : { PULUMI_PARALLEL_DIFF: "true" };
}

const releaseEntry = `tools-${versions.pulumi}-${versions.plugins.docker}-${versions.plugins.command}-release`;

let buildName: string | undefined;

function buildEntry(isLean: boolean): string {
  buildName ??= `tools-${versions.pulumi}-${toolSourcesHash()}-built`;
  return isLean ? `${buildName}-${leanModulesHash()}` : buildName;
}

/** A cached build that supports the required cloud, if any. */
function cachedBuild(): string | undefined {
  const complete = cached(buildEntry(false));
  return complete ?? (neededCloud() === undefined ? cached(buildEntry(true)) : undefined);
}

/** The cloud feature that requires a complete build. An installed Pulumi only needs the built plugins. */
function neededCloud(): string | undefined {
  return usesInstalledPulumi() ? undefined : namedCloud();
}

function findPart(): Part | undefined {
  if (usesInstalledPulumi()) return findInstalledPart();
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
      // Without the compile cache, loading the SDK takes half a second in every run.
      NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] || join(folder, "compiled"),
    },
    path: [bin],
  };
}

function pluginTools(source: string): Tool[] {
  const plugins = Object.entries(versions.plugins);
  return plugins.map(([name, version]) => ({ name: `${name} plugin`, version, source }));
}

async function providePinnedPulumi(signal: AbortSignal): Promise<void> {
  const releases = pinnedReleases(process.platform, process.arch);
  try {
    await provide(releaseEntry, (folder) => downloadTools(folder, releases, signal));
  } catch (error) {
    if (!(error instanceof Unreachable)) throw error;
    signal.throwIfAborted();
    await build(`Pulumi's release cannot be downloaded (${error.message})`, signal);
  }
}

/** @param reason why the official tools are not used, as a sentence without its period. */
async function build(reason: string, signal: AbortSignal): Promise<void> {
  say(`${reason}, so the tools are built from their Go modules, once, which takes several minutes`);
  const cloud = neededCloud();
  if (cloud !== undefined)
    say(`${cloud} needs Pulumi with its clouds, which takes longer to build`);
  const isLean = cloud === undefined;
  try {
    const go = await findGo();
    const folder = await provide(buildEntry(isLean), (folder) =>
      during(`building Pulumi ${versions.pulumi} and its plugins`, () =>
        buildTools(folder, go, isLean, signal),
      ),
    );
    say(`this build is used from now on; delete ${folder} to try the official tools again`);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    throw new UserError(
      `${reason}. Run this command again when that works, or install Pulumi yourself: https://www.pulumi.com/docs/install\n` +
        `The tools could not be built instead: ${error.message}`,
    );
  }
}

function findInstalledPart(): Part | undefined {
  const isComplete = pluginFolders(pulumiHome(process.env)).every((path) => existsSync(path));
  if (isComplete) return { tools: [installedTool, ...pluginTools("installed")] };
  // Built plugins stay out of the user's own folder, where other projects would find them.
  const buildFolder = cachedBuild();
  if (buildFolder === undefined) return undefined;
  const { plugins } = toolFolder(buildFolder);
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
    const install = () =>
      run("pulumi", ["plugin", "install", "resource", name, version], { timeout: 300_000 });
    try {
      // Pulumi repeats a failed download by itself.
      await during(`installing the ${name} plugin ${version}`, install);
    } catch (error) {
      const { message } = error as Error;
      if (message.includes("x509:")) {
        throw new UserError(
          `The ${name} plugin cannot be installed, since a certificate is not trusted. If your network inspects TLS, add its ` +
            `certificate authority to the system's, or name the file in SSL_CERT_FILE. ${message}`,
        );
      }
      await build(`The ${name} plugin cannot be installed (${message})`, signal);
      return;
    }
  }
}

/** URL schemes of Pulumi's cloud backends and secrets providers. */
const cloudUrlScheme = /\b(?:s3|gs|azblob|awskms|azurekeyvault|gcpkms|hashivault):\/\//;

/** The command or URL scheme in the user's input that needs a Pulumi with cloud support, for a message. */
export function namedCloud(env = process.env, args = pulumiArguments(process.argv)) {
  const [command] = /^(?:api|env setup)\b/.exec(args.join(" ")) ?? [];
  if (command !== undefined) return `\`pulumi ${command}\``;
  const candidates = [
    ...["PULUMI_BACKEND_URL", "PULUMI_CLOUD_SECRET_OVERRIDE"].map((name) => env[name]),
    projectLocations().backend,
    ...args,
    ...configFiles().map((file) => /^secretsprovider:.*/m.exec(decodedText(file) ?? "")?.[0]),
  ];
  return cloudUrlScheme.exec(candidates.join("\n"))?.[0];
}

/** The arguments meant for Pulumi itself. Other commands may use the same words as names, for example of an app. */
export function pulumiArguments([, program = "", ...args]: readonly string[]): readonly string[] {
  return basename(program, ".ts") === "pulumi" ? args : [];
}
