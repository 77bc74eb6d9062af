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
function writtenFor(files: Readonly<Record<string, string>>): Record<string, string> {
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

function installStep(files: Readonly<Record<string, string>>) {
  const text = writtenFor(files)["../.github/actions/serf-cluster/action.yml"]!;
  return (parse(text) as { readonly runs: Job }).runs.steps!.at(-1)!;
}

test.each([
  ["package-lock.json", "", "npm ci --ignore-scripts --loglevel=error"],
  ["pnpm-lock.yaml", "", "corepack pnpm install --frozen-lockfile --ignore-scripts"],
  ["yarn.lock", "# yarn lockfile v1", "corepack yarn install --frozen-lockfile --ignore-scripts"],
  ["yarn.lock", "\n__metadata:\n", "corepack yarn install --immutable --mode=skip-build"],
])("the action installs from the nearest lock file, %s %j", (name, text, install) => {
  const files = { ...installed, "pnpm-lock.yaml": "", [`infra/${name}`]: text };
  const step = installStep(files);
  expect(step).toMatchObject({
    "working-directory": "infra",
  });
  expect(step.run!.split("\n").slice(-3)).toEqual([
    install,
    "node_modules/serf-cluster/.ci/prepare-job",
    "",
  ]);
});

const berryLock = { "yarn.lock": "__metadata:\n" };

test.each([
  [berryLock, "yarn@4.9.2+sha512.abc", true],
  [berryLock, undefined, false],
  [berryLock, "yarn@1.22.22", false],
  [{ "yarn.lock": "" }, "yarn@1.22.22", true],
  [{ "yarn.lock": "" }, "yarn@4.9.2", false],
  [{ "pnpm-lock.yaml": "" }, "pnpm@10.1.0", true],
  [{ "pnpm-lock.yaml": "" }, undefined, false],
  [{ "pnpm-lock.yaml": "" }, "npm@11.0.0", false],
])("with %j and the packageManager %s, a job installs: %s", (lock, packageManager, installs) => {
  const manifest = JSON.stringify({ packageManager }, null, 2);
  const { run = "" } = installStep({ ...installed, ...lock, "package.json": manifest });
  const script = `corepack() { echo installs; exit; }\n${run}`;
  const { stdout, status } = spawnSync("bash", ["-ec", script], { encoding: "utf8" });
  expect(stdout).toMatch(installs ? /^installs/ : /^::error::packageManager/);
  expect(status).toBe(installs ? 0 : 1);
});

test("the action finds a package that a workspace has hoisted", () => {
  const step = installStep({ "node_modules/serf-cluster/package.json": "{}" });
  expect(step.run).toContain("\n../node_modules/serf-cluster/.ci/prepare-job");
});

test("the workflows are ours, need no clone, and call only what is written", () => {
  const files = writtenFor(installed);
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
  (source) => {
    const manifest = JSON.stringify({ dependencies: { "serf-cluster": source } });
    const files = { ...installed, "infra/package.json": manifest, "infra/pnpm-lock.yaml": "" };
    expect(() => writtenFor(files)).toThrow("`pnpm add ./TARBALL`");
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
