/** `npm run stacks`: lists the stacks on the Docker engine, and destroys those whose TTL has expired. */
import { requireEngine } from "../lib/docker/engine.ts";
import { UserError } from "../lib/system/errors.ts";
import { keptVolumeNotes } from "../lib/cluster/observe/leftovers.ts";
import { deployCommands } from "./commandLines/deploy.ts";
import { command } from "./stack/command.ts";
import { prune, readStacks, tableOf } from "./stacks/stacks.ts";
import { print, printNote } from "../lib/output/printable.ts";

await command(deployCommands.stacks, async ({ options, env, engine }) => {
  const { prune: isPruning = false, volumes = false, yes = false, json = false } = options;
  if (isPruning && json) throw new UserError("--json prints the list; it cannot go with --prune.");
  if (!isPruning && (yes || volumes)) {
    throw new UserError(`--${yes ? "yes" : "volumes"} is for --prune, which was not given.`);
  }
  await requireEngine(engine);
  const { stacks, kept } = await readStacks(engine, env);
  if (isPruning) return await prune(engine, stacks, env, yes, volumes);
  print(json ? JSON.stringify(stacks, null, 2) : tableOf(stacks));
  // With --json, notes go to standard error, because another program parses the output.
  for (const note of keptVolumeNotes(kept)) (json ? printNote : print)(note);
  return 0;
});
