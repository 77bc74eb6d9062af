/** Prints those of the given stacks whose deployment waits for a person, as a JSON array. */
import { UserError } from "../lib/system/errors.ts";
import { parseJson } from "../lib/system/json.ts";
import { print } from "../lib/output/printable.ts";
import { readStackConfig } from "../lib/settings/writtenConfig.ts";
import { needed, program } from "./support/program.ts";

const commandLine = {
  usage: "node github/waitingStacks.ts --stacks JSON",
  options: { stacks: needed },
} as const;

await program(commandLine, ({ values }) => {
  const stacks = parseJson(values.stacks);
  if (!Array.isArray(stacks)) {
    throw new UserError(`--stacks must be a list such as ["prod"], but is ${values.stacks}.`);
  }
  print(JSON.stringify(stacks.map(String).filter(waitsForApproval)));
});

function waitsForApproval(stack: string): boolean {
  const { deployOn } = readStackConfig(stack);
  // A misspelled value must not deploy. The preview that precedes the approval reports it.
  return Boolean(deployOn) && deployOn !== "merge";
}
