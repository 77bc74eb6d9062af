import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { temporaryFolder } from "../support/temporaryFolder.ts";
import { complaint, execute } from "./support/programs.ts";

/** A repository with three environments and a branch `main`. */
function repository(folder = ".") {
  const dir = temporaryFolder();
  const git = (...args: readonly string[]) =>
    execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@b", ...args], {
      cwd: dir,
      encoding: "utf8",
      stdio: ["ignore", "pipe", "ignore"],
    }).trim();
  const commit = (files: Readonly<Record<string, string>>) => {
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(join(dir, file)), { recursive: true });
      writeFileSync(join(dir, file), text);
    }
    git("add", "-A");
    git("commit", "-qm", "change");
  };
  git("init", "-q", "-b", "main");
  const stacks = ["dev", "edge", "prod", "staging", "vagrant"].map((name) => `Pulumi.${name}.yaml`);
  commit(
    Object.fromEntries(
      [...stacks, "Pulumi.yaml"].map((name) => [join(folder, name), `# ${name}\n{}`]),
    ),
  );
  git("checkout", "-qb", "change");
  const run = (...args: readonly string[]) =>
    execute("concernedStacks", args, {}, join(dir, folder));
  return { git, commit, run };
}

describe("the stacks of a change", () => {
  test("are those of its commits, not of what has happened on the base since", async () => {
    const { git, commit, run } = repository();
    commit({ "Pulumi.prod.yaml": "changed", "docs/ä b.md": "new" });
    git("checkout", "-q", "main");
    commit({ "index.ts": "2" });
    git("checkout", "-q", "change");
    expect(await run("--base", "main")).toEqual({ code: 0, out: '["prod"]\n', err: "" });
    expect((await run("--base", "main", "--head", "main")).out).toBe("[]\n");
    expect((await run("--base=change", "--head=main")).out).toBe(
      '["dev","staging","prod","edge"]\n',
    );
  });

  test("a renamed stack is a new one and a removed one", async () => {
    const { git, commit, run } = repository();
    git("mv", "Pulumi.edge.yaml", "Pulumi.west.yaml");
    commit({});
    const { code, out, err } = await run("--base", "main");
    expect([code, out]).toEqual([0, '["west"]\n']);
    expect(err).toBe(
      "Pulumi.edge.yaml is removed, so stack edge is neither reviewed nor deployed any more. If it is up, `npm stop -- " +
        "--stack edge` takes it down; run it before the file is gone.\n",
    );
  });

  test("are all stacks with --all, except local ones", async () => {
    const { run } = repository();
    expect((await run("--all")).out).toBe('["dev","staging","prod","edge"]\n');
    expect((await run("--all", "--except", "dev,prod")).out).toBe('["staging","edge"]\n');
  });
});

describe("with the project in a subfolder", () => {
  const app = (settings: string) => `config: { serf:groups: { web: { app: { ${settings} } } } }`;
  const all = ["dev", "staging", "prod", "edge"];

  test.each([
    ["web/index.html", ["staging", "prod"]],
    ["web/dev.env", ["dev", "staging", "prod"]],
    ["config/site/a.conf", ["staging"]],
    ["website/index.html", []],
    ["Pulumi.dev.yaml", []],
    ["infra/Pulumi.dev.yaml", ["dev"]],
    ["infra/package.json", all],
    ["pnpm-lock.yaml", all],
  ])("a change to %s affects %j", async (file, stacks) => {
    const { commit, run } = repository("infra");
    commit({
      "web/Dockerfile": "",
      "pnpm-lock.yaml": "",
      "infra/Pulumi.dev.yaml": app("image: nginx, envFile: ../web/dev.env"),
      "infra/Pulumi.staging.yaml": app("build: ../web, files: { /etc/site: ../config }"),
      "infra/Pulumi.prod.yaml": app("build: ../web"),
    });
    commit({ [file]: "{ }" });
    expect(JSON.parse((await run("--base", "HEAD^")).out)).toEqual(stacks);
  });

  test("a stack whose file cannot be read is affected, so that its preview says why", async () => {
    const { commit, run } = repository("infra");
    commit({ "infra/Pulumi.prod.yaml": "config: [" });
    commit({ "web/index.html": "" });
    expect((await run("--base", "HEAD^")).out).toBe('["prod"]\n');
  });
});

test("the stacks' files may be in a stackConfigDir", async () => {
  const { commit, run } = repository();
  commit({ "Pulumi.yaml": "stackConfigDir: stacks", "stacks/Pulumi.a.yaml": "" });
  commit({ "stacks/Pulumi.b.yaml": "" });
  expect((await run("--all")).out).toBe('["a","b"]\n');
  expect((await run("--base", "HEAD^")).out).toBe('["b"]\n');
});

test("a file that no stack can have fails its own change, and later ones get a warning", async () => {
  const { commit, run } = repository();
  commit({ "Pulumi.prod.eu.yaml": "" });
  const { code, err } = await run("--base", "HEAD^");
  expect(code).toBe(1);
  expect(err).toMatch(/^::error::Pulumi.prod.eu.yaml .* name must consist of .*, but is "prod.eu"/);
  commit({ "Pulumi.dev.yaml": "" });
  const later = await run("--base", "HEAD^");
  expect(later).toEqual({ code: 0, out: '["dev"]\n', err: err.replace("error", "warning") });
});

describe("it fails", () => {
  test.each([
    [["--base", "nope"], '--base is "nope", which is no commit here; fetch it'],
    [["--base=--output=x"], '--base is "--output=x", which is no commit here'],
    [["--base", "0".repeat(40)], `--base is "${"0".repeat(40)}", which is no commit here`],
    [["--base", "main", "--head", "gone"], '--head is "gone", which is no commit here'],
    [[], "Give one of --base and --all."],
    [["--base", "main", "--all"], "Give one of --base and --all."],
  ])("with %j", async (args, sentence) => {
    expect(complaint(await repository().run(...args))).toContain(`error: ${sentence}`);
  });

  test("with a clone that lacks the history", async () => {
    const { git, run } = repository();
    git("checkout", "-q", "--orphan", "other");
    git("commit", "-qm", "unrelated");
    expect(complaint(await run("--base", "main"))).toMatch(
      /^error: git cannot compare \w+ with \w+: .*no merge base; fetch the whole history/,
    );
  });
});
