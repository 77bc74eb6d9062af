/** `npx serf-cluster init`: makes the current folder a Pulumi project that deploys with this package. */
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { ownCommand } from "../lib/output/advice.ts";
import { UserError } from "../lib/system/errors.ts";
import { print } from "../lib/output/printable.ts";
import { entryFile } from "../lib/pulumi/usage.ts";
import { help } from "./commandLines/help.ts";
import { toolCommands } from "./commandLines/tools.ts";
import { main } from "./setup/main.ts";
import { requireInstallation } from "./init/installation.ts";
import { addIgnoreRules, projectFiles } from "./init/newProject.ts";
import { workflowFiles } from "./init/workflows.ts";

await main(async () => {
  const args = process.argv.slice(2);
  if (args.includes("--help")) {
    print(help(toolCommands.init));
    return 0;
  }
  const unknown = args.find((argument) => argument !== "--github");
  if (unknown !== undefined) {
    throw new UserError(`Unexpected argument "${unknown}". The options are --github and --help.`);
  }
  const withWorkflows = args.includes("--github");
  const keepsProject = withWorkflows && existsSync(entryFile);
  const files = { ...(!keepsProject && projectFiles()), ...(withWorkflows && workflowFiles()) };
  const existing = Object.keys(files).find((file) => existsSync(file));
  if (existing !== undefined) {
    const advice =
      existing in projectFiles() ? "run this in a folder without a Pulumi project" : "rename it";
    throw new UserError(`${existing} exists already, so nothing was written; ${advice}.`);
  }
  requireInstallation();
  if (withWorkflows) await mkdir(".github/workflows", { recursive: true });
  for (const [file, text] of Object.entries(files)) await writeFile(file, text, { flag: "wx" });
  print(`Wrote ${Object.keys(files).join(", ")}. Commit these files.`);
  for (const [file, rules] of await addIgnoreRules())
    print(`Added to ${file}: ${rules.join(", ")}.`);
  if (keepsProject) return 0;
  print(
    `\nDescribe your site in Pulumi.dev.yaml, or convert a Compose file with ${ownCommand("import", "compose.yaml")}. ` +
      `Then run ${ownCommand("start")}.`,
  );
  return 0;
});
