import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { statSync } from "node:fs";
import { mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";

afterEach(() => {
  vi.unstubAllEnvs();
});

/** Runs a script as Pulumi runs the program, and parses the JSON that it prints. */
function runPreloaded(script: string): unknown {
  const args = ["--import=./lib/host/preload.mjs", "--eval", script];
  // Without the variables that the npm scripts set.
  const env = { ...process.env };
  delete env["NODE_COMPILE_CACHE"];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: "utf8", env, stdio: "pipe" }));
}

const has = (file: string) =>
  `Object.keys(require.cache).some((path) => path.endsWith(${JSON.stringify(file)}))`;

test("the SDK does not use a proxy for Pulumi", () => {
  vi.stubEnv("https_proxy", "http://proxy.example:3128");
  vi.stubEnv("no_proxy", ".example, 127.0.0.1");
  // As the SDK's gRPC calls it.
  const script = `
    const { mapProxyName } = require("@grpc/grpc-js/build/src/http_proxy.js");
    const target = { scheme: "dns", path: "127.0.0.1:4000" };
    console.log(JSON.stringify(mapProxyName(target, {}).target));`;
  expect(runPreloaded(script)).toEqual({ scheme: "dns", path: "127.0.0.1:4000" });
});

test("the parts of the SDK that this program does not need are loaded when another needs them", () => {
  const isLoaded = has("/typescript.js");
  const script = `
    const { runtime } = require("@pulumi/pulumi");
    const before = ${isLoaded};
    runtime.serializeFunction(() => 3).then(({ text }) => {
      console.log(JSON.stringify([before, text.includes("() => 3"), ${isLoaded}]));
    });`;
  expect(runPreloaded(script)).toEqual([false, true, true]);
});

test("the program's process is not its own debugger", () => {
  // As the SDK starts a program.
  const script = `
    const start = require("node:module").createRequire(require.resolve("@pulumi/pulumi/cmd/run"));
    const { isInitializedAsync } = start("../../runtime/closure/v8Hooks");
    isInitializedAsync().then(() => console.log(JSON.stringify(${has("/closure/v8Hooks.js")})));`;
  expect(runPreloaded(script)).toBe(false);
});

test("the part of the SDK that runs Pulumi is loaded on first access", () => {
  const isLoaded = has("/automation/localWorkspace.js");
  const script = `
    const { automation } = require("@pulumi/pulumi");
    const before = ${isLoaded};
    const { LocalWorkspace } = automation;
    console.log(JSON.stringify([before, typeof LocalWorkspace.create, ${isLoaded}]));`;
  expect(runPreloaded(script)).toEqual([false, "function", true]);
});

test("a program exits when its output is closed", async () => {
  // As the SDK does it.
  const script = `
    process.on("uncaughtException", (error) => Promise.reject(error).catch(console.error));
    setInterval(() => console.log("still here"), 10);`;
  const args = ["--import=./lib/host/preload.mjs", "--eval", script];
  const program = spawn(process.execPath, args, {
    stdio: ["ignore", "pipe", "pipe"],
    timeout: 4000,
    killSignal: "SIGKILL",
  });
  const ended = once(program, "exit");
  await once(program.stdout, "data");
  program.stdout.destroy();
  program.stderr.destroy();
  expect(await ended).toEqual([1, null]);
});

test("compiled code is cached where no other user can write", () => {
  const folder = runPreloaded(
    `console.log(JSON.stringify(require("node:module").getCompileCacheDir()))`,
  );
  expect(folder).toMatch(/^.*\/node_modules\/\.cache\/serf\//);
  expect(statSync(folder as string).mode & 0o022).toBe(0);
});

test("the project's own modules are found without a search, and a user's module through its link", async () => {
  const folder = await mkdtemp(join(tmpdir(), "serf-preload-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "main.mts"), 'export { url } from "./link.ts";');
  await writeFile(join(folder, "real.ts"), "export const url: string = import.meta.url;");
  await symlink("real.ts", join(folder, "link.ts"));
  // Hooks that were registered earlier run later, so this one sees what reaches Node.js's own search.
  const script = `
    const searched = [];
    require("node:module").registerHooks({ resolve: (name, context, next) => (searched.push(name), next(name, context)) });
    import("./lib/host/compileCache.mjs").then(async () => {
      await import("./lib/settings/settings.ts");
      const own = searched.filter((name) => name.endsWith(".ts"));
      const { url } = await import(${JSON.stringify(join(folder, "main.mts"))});
      console.log(JSON.stringify([own, url.split("/").at(-1)]));
    });`;
  const printed = execFileSync(process.execPath, ["--eval", script], { encoding: "utf8" });
  expect(JSON.parse(printed)).toEqual([["./lib/settings/settings.ts"], "real.ts"]);
});
