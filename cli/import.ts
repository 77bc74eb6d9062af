/** `npm run import`: converts a Compose file to a stack's file. */
import { existsSync } from "node:fs";
import { findStartOptions } from "../lib/apps/compose/containers.ts";
import { projectPath } from "../lib/apps/compose/conversion.ts";
import { convertProject, type ImportedStack } from "../lib/apps/compose/convert.ts";
import { composeFiles } from "../lib/apps/compose/inputs.ts";
import { observeEngine } from "../lib/apps/compose/observe.ts";
import { readCompose } from "../lib/apps/compose/read.ts";
import { UserError } from "../lib/system/errors.ts";
import { readText } from "../lib/system/localFiles.ts";
import { onOneLine, print } from "../lib/output/printable.ts";
import { stackFileOf } from "../lib/pulumi/projectFiles.ts";
import { appCommands } from "./commandLines/deploy.ts";
import {
  findChanges,
  findErrors,
  findSecretChanges,
  writeStackFile,
} from "./import/importedStack.ts";
import { importReport, list } from "./import/importReport.ts";
import { starterStack } from "./init/newProject.ts";
import { resolveUserPath } from "./stack/arguments.ts";
import { command } from "./stack/command.ts";
import type { Stack } from "./stack/state.ts";

await command(appCommands.import, async ({ positionals, options, ...target }) => {
  const { stack } = target;
  const file = stackFileOf(stack);
  const isDeployed = target.resources.length > 0;
  // The file that `init` has written is only a placeholder, as long as it is unchanged and not deployed.
  const hasSettings = (existsSync(file) && readText(file) !== starterStack()) || isDeployed;
  if (hasSettings) {
    print(
      `Stack ${stack} has settings already, so nothing is written; name a new stack with --stack NAME, or delete ${file} if the stack was never started.`,
    );
  }
  const named = positionals.map(resolveUserPath);
  const started = await findStartOptions(target.engine, composeFiles(named));
  const files = composeFiles(named, started.envFiles);
  for (const envFile of started.envFiles ?? [])
    print(onOneLine(`Reading ${projectPath(envFile)}, with which Compose was started.`));
  const parsed = await readCompose(named, started);
  const engine = await observeEngine(target.engine, parsed.project);
  const source = { ...parsed, files, stack, isDeployed, engine };
  const allowsHome = options["allow-home"] ?? false;
  const imported = convertProject(parsed.project, { ...source, allowsHome });
  const report = importReport(source, imported);
  if (hasSettings) {
    print((await describeUpdate(target, imported)) + report.text);
    return 1;
  }
  if (imported.settings["groups"] === undefined) {
    throw new UserError(
      "The Compose file has no service that keeps running, so nothing was written.",
    );
  }
  await writeStackFile(target, imported);

  const secrets = [...imported.secrets.keys()].join(", ");
  const encrypted = `, with these encrypted secrets, which no longer follow .env or other files: ${secrets}`;
  print(`Wrote ${file}${secrets && encrypted}.`);
  // YAML and Pulumi give some strings a meaning, so only reading the file back shows that it is right.
  const errors = [...findErrors(stack, imported), ...(await findChanges(target, imported))];
  print((list("What you have to fix in the file:", errors) + report.text).slice(1));
  if (errors.length > 0) return 1;
  return report.needsAction ? 2 : 0;
});

async function describeUpdate(target: Stack, imported: ImportedStack): Promise<string> {
  const changes = [
    ...(await findChanges(target, imported)),
    ...(await findSecretChanges(target, imported)),
  ];
  const paragraph = list("What an import would change, including your own edits:", changes);
  return paragraph.slice(1) || "An import would change nothing.";
}
