import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { requireCommitted, workflowFiles } from "../../../../cli/init/workflows.ts";
import { run } from "../../../../lib/system/run.ts";
import type { Job } from "../../../workflows/workflow.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const own = process.cwd();

/** What `init` writes in the folder `infra` of a repository with these files. */
function writtenFor(files: Readonly<Record<string, string>>): Promise<Record<string, string>> {
  process.chdir(temporaryFolder());
  onTestFinished(() => process.chdir(own));
  const all = { ".git/HEAD": "", "infra/package.json": "{}", ...files };
  for (const [file, text] of Object.entries(all)) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
  process.chdir("infra");
  return workflowFiles();
}

const installed = { "infra/node_modules/serf-cluster/package.json": "{}" };

async function installStep(files: Readonly<Record<string, string>>) {
  const text = (await writtenFor(files))["../.github/actions/serf-cluster/action.yml"]!;
  return (parse(text) as { readonly runs: Job }).runs.steps!.at(-1)!;
}

const manifestWith = (packageManager: string | undefined) =>
  JSON.stringify({ packageManager }, null, 2);

test.each([
  ["package-lock.json", "", undefined, "npm ci --ignore-scripts --loglevel=error"],
  ["pnpm-lock.yaml", "", "pnpm@10.1.0", "corepack pnpm install --frozen-lockfile --ignore-scripts"],
  [
    "yarn.lock",
    "# yarn lockfile v1",
    "yarn@1.22.22",
    "corepack yarn install --frozen-lockfile --ignore-scripts",
  ],
  [
    "yarn.lock",
    "\n__metadata:\n",
    "yarn@4.9.2",
    "corepack yarn install --immutable --mode=skip-build",
  ],
])("the action installs from the nearest lock file, %s %j", async (name, text, pinned, install) => {
  const files = { ...installed, "pnpm-lock.yaml": "", [`infra/${name}`]: text };
  const step = await installStep({ ...files, "infra/package.json": manifestWith(pinned) });
  expect(step["working-directory"]).toBe("infra");
  expect(step.run!.split("\n").slice(-3)).toEqual([
    install,
    "node_modules/serf-cluster/.ci/prepare-job",
    "",
  ]);
});

const berry = { "yarn.lock": "__metadata:\n", "package.json": manifestWith("yarn@4.1.0") };
const classic = { "yarn.lock": "", "package.json": manifestWith("yarn@1.22.0") };
const pnpm = { "pnpm-lock.yaml": "", "package.json": manifestWith("pnpm@9.15.0") };

test.each([
  [berry, "yarn@4.9.2+sha512.abc", true],
  [berry, undefined, false],
  [berry, "yarn@1.22.22", false],
  [classic, "yarn@1.22.22", true],
  [classic, "yarn@4.9.2", false],
  [pnpm, "pnpm@10.1.0", true],
  [pnpm, undefined, false],
  [pnpm, "npm@11.0.0", false],
])("if %j later gets the packageManager %s, a job installs: %s", async (files, later, installs) => {
  const { run = "" } = await installStep({ ...installed, ...files });
  writeFileSync("../package.json", manifestWith(later));
  const script = `corepack() { echo installs; exit; }\n${run}`;
  const { stdout, status } = spawnSync("bash", ["-ec", script], { encoding: "utf8" });
  expect(stdout).toMatch(installs ? /^installs/ : /^::error::packageManager/);
  expect(status).toBe(installs ? 0 : 1);
});

test("the action finds a package that a workspace has hoisted", async () => {
  const step = await installStep({ "node_modules/serf-cluster/package.json": "{}" });
  expect(step.run).toContain("\n../node_modules/serf-cluster/.ci/prepare-job");
});

test("the workflows are ours, need no clone, and call only what is written", async () => {
  const files = await writtenFor(installed);
  const workflows = Object.entries(files).filter(([path]) => path.includes("/workflows/"));
  expect(workflows).toHaveLength(8);
  for (const [path, text] of workflows) {
    expect(text).toBe(readFileSync(join(own, "infra", path), "utf8"));
    expect(text).not.toMatch(/\bnpm |\.ts\b|\.ci\/|heads\/main/);
    for (const [, used] of text.matchAll(/uses: \.\/(.*)/g))
      expect(files[`../${used!}`] ?? files[`../${used!}/action.yml`]).toBeDefined();
  }
});

test.each(["git+https://example.com/serf-cluster", "github:acme/serf-cluster"])(
  "with pnpm, %s is refused, since no job could compile it",
  async (source) => {
    const manifest = JSON.stringify({ dependencies: { "serf-cluster": source } });
    const files = { ...installed, "infra/package.json": manifest, "infra/pnpm-lock.yaml": "" };
    await expect(writtenFor(files)).rejects.toThrow("`pnpm add ./TARBALL`");
  },
);

test("only files that Git has as they are may be overwritten", async () => {
  process.chdir(temporaryFolder());
  onTestFinished(() => process.chdir(own));
  const refuses = () =>
    expect(requireCommitted(["a.yml"])).rejects.toThrow("commit or delete them");
  writeFileSync("a.yml", "mine");
  await refuses();
  await run("git", ["init"]);
  await refuses();
  await run("git", ["add", "a.yml"]);
  await run("git", [
    "-c",
    "user.name=test",
    "-c",
    "user.email=test@example.com",
    "commit",
    "-m",
    "Add",
  ]);
  await requireCommitted(["a.yml"]);
  writeFileSync("a.yml", "edited");
  await refuses();
});
