import { execFileSync, spawn } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync } from "node:fs";
import { chownSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import manifest from "../../../../package.json" with { type: "json" };
import { temporaryFolder } from "../../support/temporaryFolder.ts";

let project: string;
let dir: string;

/** A project with one package of each kind that npm can leave out, all available without a network. */
beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), "serf-packages-"));
  dir = project;
  for (const folder of ["lib", "cli/setup"]) cpSync(folder, join(dir, folder), { recursive: true });
  writeJson("package.json", {
    name: "project",
    version: "1.0.0",
    devDependencies: { developing: "file:developing" },
    optionalDependencies: { optional: "file:optional" },
  });
  for (const name of ["developing", "optional"]) {
    mkdirSync(join(dir, name));
    writeJson(`${name}/package.json`, { name, version: "1.0.0" });
  }
  npm({}, "install", "--package-lock-only");
  writeFileSync(join(dir, "program.mjs"), "console.log('it runs')");
});

afterAll(() => rmSync(project, { recursive: true }));

/** Each test has a copy of it. */
beforeEach(() => {
  dir = temporaryFolder();
  cpSync(project, dir, { recursive: true });
});

function writeJson(name: string, content: object): void {
  writeFileSync(join(dir, name), JSON.stringify(content));
}

/** The environment without npm's variables, plus those of the test. */
function environment(more: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const plain = Object.entries(process.env).filter(([key]) => !/^(npm_|NODE_ENV$)/i.test(key));
  return { ...Object.fromEntries(plain), ...more };
}

function npm(env: NodeJS.ProcessEnv, ...args: string[]): void {
  execFileSync("npm", [...args, "--no-audit", "--no-fund"], {
    cwd: dir,
    env: environment(env),
    stdio: "pipe",
  });
}

function start(env: NodeJS.ProcessEnv, ...args: string[]): string {
  return execFileSync(process.execPath, ["cli/setup/run.mjs", "program.mjs", ...args], {
    cwd: dir,
    env: environment(env),
    stdio: ["ignore", "pipe", "pipe"],
  }).toString();
}

test("all packages are installed, even kinds that the environment excludes, and npm prints nothing", () => {
  const env = {
    NODE_ENV: "production",
    npm_config_omit: "dev optional",
    npm_config_dry_run: "true",
    npm_config_global: "true",
  };
  expect(start(env)).toBe("it runs\n");
  for (const name of ["developing", "optional"]) {
    expect(existsSync(join(dir, "node_modules", name)), name).toBe(true);
  }
});

test("a command keeps its compiled code in the project", () => {
  start({ NODE_COMPILE_CACHE: undefined });
  const cache = join(dir, "node_modules", ".cache", "serf");
  const entries = readdirSync(cache, { recursive: true, withFileTypes: true });
  expect(entries.filter((entry) => entry.isFile())).not.toEqual([]);
});

test.runIf(process.getuid?.() === 0)("root leaves no files among another user's packages", () => {
  npm({}, "ci");
  chownSync(join(dir, "node_modules"), 1000, 1000);
  expect(start({ NODE_COMPILE_CACHE: undefined })).toBe("it runs\n");
  expect(readdirSync(join(dir, "node_modules"))).not.toContain(".cache");
});

test("packages that require a newer Node.js are installed by the current one, which does not run them", () => {
  writeJson("developing/package.json", {
    name: "developing",
    version: "1.0.0",
    engines: { node: ">=99" },
  });
  npm({}, "install", "--package-lock-only");
  expect(start({ npm_config_engine_strict: "true" })).toBe("it runs\n");
});

test.each(["yarn.js", "pnpm.cjs"])("npm installs the packages if %s runs the command", (name) => {
  const other = join(dir, name);
  writeFileSync(other, "process.exit(1)");
  expect(start({ npm_execpath: other })).toBe("it runs\n");
});

test.each([
  ["npm/11.0.0 node/v24.0.0", ["--", "--json"]],
  ["pnpm/10.0.0 npm/? node/v24.0.0", ["--json"]],
])("with %s the program gets %j", (manager, expected) => {
  writeFileSync(join(dir, "program.mjs"), "console.log(JSON.stringify(process.argv.slice(2)))");
  const output = start({ npm_config_user_agent: manager }, "--", "--json");
  expect(JSON.parse(output)).toEqual(expected);
});

test.each([
  ["win32", "but this is Node.js for Windows; install Node.js inside WSL2"],
  ["freebsd", "but this is freebsd."],
])("%s is refused before anything is installed", (platform, ending) => {
  const preload = join(dir, "platform.cjs");
  writeFileSync(preload, `Object.defineProperty(process, "platform", { value: "${platform}" })`);
  expect(() => start({ NODE_OPTIONS: `--require=${preload}` })).toThrow(
    `error: serf-cluster needs Linux, macOS, or Windows with WSL2, ${ending}`,
  );
  expect(existsSync(join(dir, "node_modules"))).toBe(false);
});

test("with SERF_INSTALL=no nothing is installed, and packages installed by npm are used", () => {
  const refused = () => start({ SERF_INSTALL: "no" });
  expect(refused).toThrow(
    /error: The Node\.js packages .* Install them with `npm ci --ignore-scripts`/,
  );
  expect(existsSync(join(dir, "node_modules"))).toBe(false);
  npm({}, "ci", "--ignore-scripts");
  expect(start({ SERF_INSTALL: "no" })).toBe("it runs\n");
});

test("packages older than in the lock file are replaced", () => {
  npm({}, "ci");
  writeJson("developing/package.json", { name: "developing", version: "2.0.0" });
  npm({}, "install", "--package-lock-only");
  expect(start({})).toBe("it runs\n");
  const list = readFileSync(join(dir, "node_modules", ".package-lock.json"), "utf8");
  expect(list).toContain('"version": "2.0.0"');
});

test.each(["SIGINT", "SIGTERM", "SIGHUP"] as const)(
  "%s to npm alone reaches the program",
  async (signal) => {
    const program = `process.once("${signal}", () => process.exit(console.log("ends"))); setInterval(() => {}, 1000);`;
    writeFileSync(join(dir, "program.mjs"), `${program} console.log("pid", process.pid);`);
    npm({}, "ci", "--ignore-scripts");
    const script = manifest.scripts.start.replace("cli/start.ts", "program.mjs");
    npm(
      {},
      "pkg",
      "set",
      `scripts.start=${script}`,
      `scripts.prestart=${manifest.scripts.prestart}`,
    );
    const command = spawn("npm", ["start"], { cwd: dir, env: environment({}) });
    let output = "";
    command.stdout.on("data", (text: Buffer) => (output += text.toString()));
    const pid = () => Number(/^pid (\d+)$/m.exec(output)?.[1]);
    await expect.poll(pid, { timeout: 20_000 }).toBeGreaterThan(0);
    onTestFinished(() => {
      if (!output.includes("ends")) process.kill(pid(), "SIGKILL");
    });
    command.kill(signal);
    await expect.poll(() => output, { timeout: 10_000 }).toContain("ends");
  },
);
