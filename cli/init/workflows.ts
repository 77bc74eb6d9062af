/** This project's GitHub workflows, for a repository that has installed it as a package. */
import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { parseDocument } from "yaml";
import { packageFolder } from "../../lib/pulumi/packageFolder.ts";
import { UserError } from "../../lib/system/errors.ts";
import { readText } from "../../lib/system/localFiles.ts";
import { findUpwards, packageManager } from "../../lib/system/packageManager.ts";
import { run } from "../../lib/system/run.ts";
import { installedFolder } from "./installation.ts";
import { installScript } from "./installScript.ts";
import { repositoryRoot } from "./newProject.ts";

const workflows = [
  ...["preview", "preview-comment", "deploy", "deploy-stack", "drift"],
  ...["review-stacks", "review-stack-down", "prune"],
].map((name) => `.github/workflows/${name}.yml`);

const actionFile = ".github/actions/serf-cluster/action.yml";

const installStep = ["runs", "steps", 1];

const readOwn = (file: string): string => readFileSync(join(packageFolder, file), "utf8");

/** The contents by path from the current folder. GitHub reads them only in the repository's root. */
export async function workflowFiles(): Promise<Record<string, string>> {
  const root = repositoryRoot();
  const { name } = packageManager();
  const installed = installedFolder("serf-cluster")!;
  if (name !== "npm") refuseGitSource(name);
  refuseOtherProject(root);
  const action = parseDocument(readOwn(actionFile));
  action.setIn([...installStep, "working-directory"], relative(root, ".") || ".");
  action.setIn([...installStep, "run"], `${await installScript()}\n${installed}/.ci/prepare-job\n`);
  return {
    ...Object.fromEntries(workflows.map((file) => [join(root, file), readOwn(file)])),
    [join(root, actionFile)]: action.toString({ lineWidth: 0 }),
  };
}

/** The workflows follow a project that has moved, but one that is still there would never be deployed again. */
function refuseOtherProject(root: string): void {
  const file = join(root, actionFile);
  // The user may have added steps.
  const folders = (readText(file) ?? "").matchAll(/^ *working-directory: ["']?(.*?)["']?\r?$/gm);
  const other = [...folders]
    .map(([, folder]) => relative(".", join(root, folder!)))
    .find((folder) => folder !== "" && existsSync(join(folder, "Pulumi.yaml")));
  if (other === undefined) return;
  throw new UserError(
    `A repository's workflows serve one project, and these serve the one in ${other}, so nothing was written. ` +
      `Add your stacks to that project, or delete ${file} if it should no longer be deployed.`,
  );
}

/** A job compiles a package from Git without install scripts only for npm; see github/buildFromGit.mjs. */
function refuseGitSource(manager: string): void {
  const manifest = readFileSync(findUpwards(["package.json"])!, "utf8");
  if (!/"serf-cluster":\s*"(git|[^"]*(\.git"|#))/.test(manifest)) return;
  throw new UserError(
    `serf-cluster is installed from Git, which ${manager} compiles only by running install scripts, so nothing was written. ` +
      `Install a release's tarball, or the one that \`npm pack\` makes in a clone: \`${manager} add ./TARBALL\`.`,
  );
}

/** The files that exist with other content. Git on Windows may have changed the line ends. */
export function outdatedFiles(files: Readonly<Record<string, string>>): string[] {
  const read = (file: string) => readFileSync(file, "utf8").replaceAll("\r\n", "\n");
  return Object.keys(files).filter((file) => existsSync(file) && read(file) !== files[file]);
}

/** @throws UserError unless Git has the files as they are, since overwriting them would then lose a user's edits. */
export async function requireCommitted(files: readonly string[]): Promise<void> {
  // `git status` is silent about ignored files, and about others with certain settings.
  const committed = await run("git", ["rev-parse", ...files.map((file) => `HEAD:./${file}`)]).catch(
    () => undefined,
  );
  if (committed && committed === (await run("git", ["hash-object", "--", ...files]))) return;
  throw new UserError(
    `Git does not have all of ${files.join(", ")} as they are, so nothing was written; commit or delete them first.`,
  );
}
