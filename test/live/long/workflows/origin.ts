/** A repository with this project, whose only stack is a test's. */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { run } from "../../../../lib/system/run.ts";
import { type Config, configText } from "../../support/project.ts";
import { temporaryFolder } from "../../support/stack.ts";

export class Origin {
  readonly folder = temporaryFolder();
  readonly stack: string;
  /** The default branch. */
  branch = "main";

  constructor(stack: string) {
    this.stack = stack;
  }

  /** Commits this project, with its files as they are now. */
  async create(config: Config): Promise<void> {
    const list = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
    const files = await run("git", list);
    for (const file of files.split("\0").filter((name) => name !== "" && existsSync(name))) {
      cpSync(file, join(this.folder, file));
    }
    for (const name of readdirSync(this.folder)) {
      if (/^Pulumi\.\w+\.yaml$/.test(name)) rmSync(join(this.folder, name));
    }
    this.renameDev();
    await this.begin({ [`Pulumi.${this.stack}.yaml`]: configText(config) });
  }

  /** The workflows name the stack `dev`, which may be running on this machine. */
  renameDev(): void {
    const workflows = join(this.folder, ".github", "workflows");
    for (const name of readdirSync(workflows)) {
      const text = readFileSync(join(workflows, name), "utf8");
      writeFileSync(join(workflows, name), text.replaceAll(/(?<![\w/])dev\b(?!\/)/g, this.stack));
    }
  }

  /** Commits what is in the folder, and these files. */
  async begin(files: Readonly<Record<string, string>>): Promise<void> {
    await this.git("init", "--quiet", `--initial-branch=${this.branch}`);
    // As GitHub does.
    await this.git("config", "uploadpack.allowAnySHA1InWant", "true");
    await this.commit(files);
  }

  /** Writes files and commits everything. @returns the commit. */
  async commit(files: Readonly<Record<string, string>>): Promise<string> {
    for (const [name, text] of Object.entries(files)) {
      await run("mkdir", ["-p", dirname(join(this.folder, name))]);
      writeFileSync(join(this.folder, name), text);
    }
    await this.git("add", "--all");
    await this.git("commit", "--quiet", "--message", "A change");
    return await this.git("rev-parse", "HEAD");
  }

  /** Commits to a new branch, and merges it. */
  async propose(files: Readonly<Record<string, string>>): Promise<Proposal> {
    const base = await this.git("rev-parse", this.branch);
    await this.git("checkout", "--quiet", "--detach", this.branch);
    const head = await this.commit(files);
    await this.git("checkout", "--quiet", "--detach", this.branch);
    await this.git("merge", "--quiet", "--no-ff", "--message", "A merge", head);
    const merge = await this.git("rev-parse", "HEAD");
    await this.git("checkout", "--quiet", this.branch);
    return { base, head, merge };
  }

  async git(...args: string[]): Promise<string> {
    const identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
    const output = await run("git", ["-C", this.folder, ...identity, ...args], { timeout: 60_000 });
    return output.trim();
  }

  /** A folder with a commit. */
  async clone(commit: string, clones: string): Promise<string> {
    const folder = join(clones, commit);
    if (!existsSync(folder))
      await this.git("worktree", "add", "--quiet", "--detach", folder, commit);
    return folder;
  }
}

/** The commits of a pull request. */
export interface Proposal {
  readonly base: string;
  readonly head: string;
  readonly merge: string;
}
