/** `npx serf-cluster init`: makes the current folder a Pulumi project that deploys with this package. */
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { ownCommand, scriptLine } from "../lib/output/advice.ts";
import { UserError } from "../lib/system/errors.ts";
import { print } from "../lib/output/printable.ts";
import { entryFile } from "../lib/pulumi/usage.ts";
import { help } from "./commandLines/help.ts";
import { toolCommands } from "./commandLines/tools.ts";
import { main } from "./setup/main.ts";
import { requireInstallation } from "./init/installation.ts";
import { addIgnoreRules, projectFiles } from "./init/newProject.ts";
import { outdatedFiles, requireCommitted, workflowFiles } from "./init/workflows.ts";

await main(async () => {
  const args = process.argv.slice(2);
  if (args.includes("--help")) {
    print(help(toolCommands.init));
    return 0;
  }
  const unknown = args.find((argument) => !["--github", "--force"].includes(argument));
  if (unknown !== undefined) {
    throw new UserError(
      `Unexpected argument "${unknown}". The options are --github, --force and --help.`,
    );
  }
  const withWorkflows = args.includes("--github");
  const keepsProject = withWorkflows && existsSync(entryFile);
  const project = keepsProject ? {} : projectFiles();
  const existing = Object.keys(project).find((file) => existsSync(file));
  if (existing !== undefined) {
    throw new UserError(
      `${existing} exists already, so nothing was written; run this in a folder without a Pulumi project.`,
    );
  }
  requireInstallation();
  const files = { ...project, ...(withWorkflows && (await workflowFiles())) };
  const outdated = outdatedFiles(files);
  if (outdated.length > 0 && !args.includes("--force")) {
    throw new UserError(
      `These files differ from this version's, so nothing was written:\n  ${outdated.join("\n  ")}\n` +
        `Rename those that are your own. Then run \`${scriptLine("init", "--github --force")}\` to overwrite the others; ` +
        "`git diff` shows which of your edits to repeat.",
    );
  }
  if (outdated.length > 0) await requireCommitted(outdated);
  const created = Object.keys(files).filter((file) => !existsSync(file));
  for (const file of [...created, ...outdated]) {
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, files[file]!);
  }
  if (created.length > 0) print(`Wrote ${created.join(", ")}. Commit these files.`);
  if (outdated.length > 0) print(`Overwrote ${outdated.join(", ")}. Commit these files.`);
  if (created.length + outdated.length === 0) print("The workflows are up to date.");
  for (const [file, rules] of await addIgnoreRules())
    print(`Added to ${file}: ${rules.join(", ")}.`);
  if (keepsProject) return 0;
  print(
    `\nDescribe your site in Pulumi.dev.yaml, or convert a Compose file with ${ownCommand("import", "compose.yaml")}. ` +
      `Then run ${ownCommand("start")}.`,
  );
  return 0;
});
