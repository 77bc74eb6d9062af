/** `npm run pulumi -- ARGS`: any Pulumi command with the project's toolchain and backend. */
import { buffer } from "node:stream/consumers";
import { clientEngine } from "../lib/docker/engine.ts";
import { destroyCommands } from "../lib/pulumi/pulumiCommand.ts";
import { UserError } from "../lib/system/errors.ts";
import { main } from "./setup/main.ts";
import { rejectOptionsConsumedByNpm } from "./setup/npmOptions.ts";
import { pulumiTools, pulumiWithImages } from "./setup/toolchain.ts";
import {
  flagsFor,
  secretArgumentWarnings,
  takesValueFromInput,
  createToConfigure,
  refuseLarge,
  refuseMisplaced,
  refuseUnprotected,
  removeForeignSalts,
} from "./pulumi/configuring.ts";
import { runDestroy } from "./pulumi/destroy.ts";
import { pulumi, withInput } from "./pulumi/run.ts";
import { printNote } from "../lib/output/printable.ts";
import { parseArguments } from "./pulumi/arguments.ts";
import { keepingStackFile } from "./backend/salt.ts";

/** Pulumi's options that change what a command does, and whether each takes a value. */
const significantOptions = {
  stack: true,
  "config-file": true,
  cwd: true,
  plan: true,
  target: true,
  exclude: true,
  secret: false,
  plaintext: false,
  path: false,
  refresh: false,
  "preview-only": false,
  "expect-no-changes": false,
  "show-secrets": false,
  json: false,
};

await main(async () => {
  await rejectOptionsConsumedByNpm("npm run pulumi", significantOptions);
  const { env } = await findTools();
  const args = process.argv.slice(2);
  await refuseUnprotected(args, env);
  await refuseMisplaced(args, env);
  await refuseLarge(args, env);
  for (const warning of secretArgumentWarnings(args)) printNote(`warning: ${warning}`);
  const { group, help, cwd, created, "copy-config-from": source } = parseArguments(args);
  // The workflows create a stack this way, and then save a plan.
  if (created && !source) return await keepingStackFile(created, env, () => pulumi(args, env));
  await removeForeignSalts(env);
  await createToConfigure(args, env);
  if (!process.stdin.isTTY && takesValueFromInput(args)) {
    const value = await buffer(process.stdin);
    return await pulumi([...args, ...flagsFor(value)], env, withInput(value));
  }
  const isDestroy = destroyCommands.includes(group) && (help ?? cwd) === undefined;
  return await (isDestroy ? runDestroy(args, env) : pulumi(args, env));
});

/** An invalid choice of the docker client's engine must not prevent commands such as `config set dockerHost`. */
function findTools() {
  try {
    return pulumiWithImages(clientEngine());
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return pulumiTools();
  }
}
