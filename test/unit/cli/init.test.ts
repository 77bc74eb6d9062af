// `init --github` as a process, in real Git repositories.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../support/temporaryFolder.ts";

const script = resolve("cli/init.ts");
const action = ".github/actions/serf-cluster/action.yml";
const workflow = ".github/workflows/deploy.yml";

/** A repository in which the package is installed. */
function repositoryWith(files: Readonly<Record<string, string>>) {
  const root = temporaryFolder();
  const path = (name: string) => join(root, name);
  const write = (name: string, text: string) => {
    mkdirSync(dirname(path(name)), { recursive: true });
    writeFileSync(path(name), text, { mode: 0o755 });
  };
  const identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
  const git = (...args: string[]) => execFileSync("git", [...identity, ...args], { cwd: root });
  const init = (folder: string, ...options: string[]) => {
    const env = { ...process.env, PATH: `${path("bin")}:${process.env["PATH"]!}` };
    const args = [script, "--github", ...options];
    return spawnSync(process.execPath, args, { cwd: path(folder), env, encoding: "utf8" });
  };
  const commit = () => {
    git("add", "--all");
    git("commit", "--quiet", "--message=Add");
  };
  git("init", "--quiet");
  for (const name of ["serf-cluster", "@pulumi/pulumi"]) write(`node_modules/${name}/index.js`, "");
  for (const [name, text] of Object.entries(files)) write(name, text);
  const read = (name: string) => readFileSync(path(name), "utf8");
  return { path, read, write, git, commit, init };
}

test("the workflows stay with their project, unless it has moved or the user gives it up", () => {
  const { path, read, commit, init } = repositoryWith({
    "a/package.json": "{}",
    "b/package.json": "{}",
  });
  expect(init("a").status).toBe(0);
  commit();
  for (const options of [[], ["--force"]]) {
    const { status, stderr } = init("b", ...options);
    expect(stderr).toMatch(
      /^(?!.*--force).*serve one project.* \.\.\/a, .*delete \.\.\/\.github\/actions/s,
    );
    expect(status).toBe(1);
  }
  expect(existsSync(path("b/Pulumi.yaml"))).toBe(false);
  renameSync(path("a"), path("c"));
  expect(init("c", "--force").status).toBe(0);
  expect(read(action)).toContain("working-directory: c\n");
  rmSync(path(action));
  expect(init("b").status).toBe(0);
  expect(read(action)).toContain("working-directory: b\n");
});

type Repository = ReturnType<typeof repositoryWith>;

test.for<[string, (repository: Repository) => unknown]>([
  ["ignored", ({ write }) => write(".git/info/exclude", "deploy.yml")],
  ["untracked and not shown", ({ git }) => git("config", "status.showUntrackedFiles", "no")],
  [
    "edited while Git assumes it unchanged",
    ({ write, commit, git }) => {
      write(workflow, "committed");
      commit();
      git("update-index", "--assume-unchanged", workflow);
    },
  ],
])("--force keeps a file that is %s", ([, prepare]) => {
  const repository = repositoryWith({ "infra/package.json": "{}" });
  repository.commit();
  prepare(repository);
  repository.write(workflow, "mine");
  expect(repository.init("infra", "--force").stderr).toContain("commit or delete them first");
  expect(repository.read(workflow)).toBe("mine");
});

test("a committed file is overwritten only with --force", () => {
  const { read, commit, init } = repositoryWith({ "infra/package.json": "{}", [workflow]: "mine" });
  commit();
  expect([init("infra").status, read(workflow)]).toEqual([1, "mine"]);
  expect(init("infra", "--force").status).toBe(0);
  expect(read(workflow)).toContain("name: deploy");
});

const yarn = (version: string) => ({
  "yarn.lock": "__metadata:\n",
  "bin/yarn": `#!/bin/sh\necho ${version}`,
});

const pnpm = (record: string) => ({ "pnpm-lock.yaml": "", "node_modules/.modules.yaml": record });

test.for([
  ["yarn@4.9.2", yarn("4.9.2")],
  ["pnpm@9.15.0", pnpm("packageManager: pnpm@9.15.0\n")],
  ["pnpm@11.0.0", pnpm('{\n  "packageManager": "pnpm@11.0.0",\n}')],
] as const)("without packageManager, the action names %s", ([pinned, files]) => {
  const manifests = { "package.json": "{}", "infra/package.json": "{}" };
  const { read, init } = repositoryWith({ ...manifests, ...files });
  expect([init("infra").status, read("package.json")]).toEqual([0, "{}"]);
  expect(read(action)).toContain(`run: |\n        corepack ${pinned} install`);
});

test.for([
  ["{}", yarn("1.22.22")],
  ['{"packageManager":"yarn@1.22.22"}', yarn("4.9.2")],
  ["{}", pnpm("")],
] as const)("%s is refused without a version that fits: %j", ([manifest, files]) => {
  const { path, read, init } = repositoryWith({ "package.json": manifest, ...files });
  expect(init(".").stderr).toMatch(/packageManager in package.json must name .*@VERSION/);
  expect([read("package.json"), existsSync(path(".github"))]).toEqual([manifest, false]);
});
