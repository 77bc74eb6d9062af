/** `npx serf-cluster init`: makes the current folder a Pulumi project that deploys with this package. */
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { ownCommand } from "../lib/host/advice.ts";
import { UserError } from "../lib/host/errors.ts";
import { print } from "../lib/host/printable.ts";
import { help } from "./commandLines/help.ts";
import { toolCommands } from "./commandLines/tools.ts";
import { main } from "./setup/main.ts";
import { requireInstallation } from "./support/installation.ts";
import { addIgnoreRules, projectFiles } from "./support/newProject.ts";

await main(async () => {
  const [argument] = process.argv.slice(2);
  if (argument === "--help") {
    print(help(toolCommands.init));
    return 0;
  }
  if (argument !== undefined) {
    throw new UserError(`Unexpected argument "${argument}". The only option is --help.`);
  }
  const files = projectFiles();
  const existing = Object.keys(files).find((file) => existsSync(file));
  if (existing !== undefined) {
    throw new UserError(
      `${existing} exists already, so nothing was written; run this in a folder without a Pulumi project.`,
    );
  }
  requireInstallation();
  for (const [file, text] of Object.entries(files)) await writeFile(file, text, { flag: "wx" });
  print(`Wrote ${Object.keys(files).join(", ")}. Commit these files.`);
  for (const [file, rules] of await addIgnoreRules())
    print(`Added to ${file}: ${rules.join(", ")}.`);
  print(
    `\nDescribe your site in Pulumi.dev.yaml, or convert a Compose file with ${ownCommand("import", "compose.yaml")}. ` +
      `Then run ${ownCommand("start")}.`,
  );
  return 0;
});
