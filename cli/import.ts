/** `npm run import`: converts a Compose file to a stack's file. */
import { existsSync } from "node:fs";
import { convertProject } from "../lib/apps/compose/convert.ts";
import { readCompose } from "../lib/apps/compose/read.ts";
import { ownCommand } from "../lib/host/advice.ts";
import { UserError } from "../lib/host/errors.ts";
import { readText } from "../lib/host/localFiles.ts";
import { print } from "../lib/host/printable.ts";
import { configFile } from "../lib/host/projectFiles.ts";
import { findErrors, writeStackFile } from "./support/importedStack.ts";
import { starterStack } from "./support/newProject.ts";
import { command, resolveUserPath } from "./support/stack/arguments.ts";

const commandLine = {
  command: "npm run import",
  purpose:
    "Converts Compose files to the file of a new stack, and lists what it leaves out. Passwords become encrypted secrets. " +
    "Without FILE it reads the files that Compose finds in the project's folder.",
  positionals: ["[FILE...]"],
  state: "usable",
} as const;

await command(commandLine, async ({ positionals, ...target }) => {
  const { stack } = target;
  const file = configFile(stack);
  // The file that `init` has written is only a placeholder, as long as it is unchanged and not deployed.
  if ((existsSync(file) && readText(file) !== starterStack()) || target.resources.length > 0) {
    throw new UserError(
      `Stack ${stack} has settings already, so nothing was written; name a new stack with --stack NAME.`,
    );
  }
  const { project, disabled } = await readCompose(positionals.map(resolveUserPath));
  const imported = convertProject(project);
  if (imported.settings["groups"] === undefined) {
    throw new UserError(
      "The Compose file has no service that keeps running, so nothing was written.",
    );
  }
  await writeStackFile(target, imported);

  const secrets = [...imported.secrets.keys()];
  print(
    `Wrote ${file}${secrets.length > 0 ? `, with these encrypted secrets: ${secrets.join(", ")}` : ""}.`,
  );
  const notes = [
    ...imported.notes.map(({ service, key, text }) => `${service}, ${key}: ${text}`),
    ...disabled.map(
      (service) =>
        `${service}: is left out, since only a profile enables it. COMPOSE_PROFILES selects profiles.`,
    ),
  ];
  printList("What differs from Compose:", notes);
  const errors = findErrors(stack, imported);
  printList("What you have to fix in the file:", errors);
  print(`\nRead the file, and then run ${ownCommand("preview", `--stack ${stack}`)}.`);
  return errors.length === 0 ? 0 : 1;
});

function printList(title: string, items: readonly string[]): void {
  if (items.length > 0) print(["", title, ...items.map((item) => `  - ${item}`)].join("\n"));
}
