/** `npm run stacks`: lists the stacks on the Docker engine, and destroys those whose TTL has expired. */
import { UserError } from "../lib/host/errors.ts";
import { keptVolumeNotes } from "../lib/cluster/observe/leftovers.ts";
import { command } from "./support/stack/arguments.ts";
import { requireEngine } from "./support/stack/engineOfStack.ts";
import { jsonOf, prune, readStacks, tableOf } from "./support/stacks.ts";
import { print, printNote } from "../lib/host/printable.ts";

const commandLine = {
  command: "npm run stacks",
  purpose: "Lists all stacks on the engine of a stack.",
  options: {
    prune: {
      help: "takes down the stacks that have outlived their ttl; shows first what it removes",
    },
    volumes: { help: "with --prune: also removes the volumes of their apps, with their data" },
    yes: { help: "does not ask before it takes them down" },
    json: { help: "prints the list as JSON" },
  },
} as const;

await command(commandLine, async ({ options, env, engine }) => {
  const { prune: isPruning = false, volumes = false, yes = false, json = false } = options;
  if (isPruning && json) throw new UserError("--json prints the list; it cannot go with --prune.");
  if (!isPruning && (yes || volumes)) {
    throw new UserError(`--${yes ? "yes" : "volumes"} is for --prune, which was not given.`);
  }
  await requireEngine(engine);
  const { stacks, kept } = await readStacks(engine, env);
  if (isPruning) return await prune(engine, stacks, env, yes, volumes);
  print(json ? jsonOf(stacks) : tableOf(stacks));
  // With --json, notes go to standard error, because another program parses the output.
  for (const note of keptVolumeNotes(kept)) (json ? printNote : print)(note);
  return 0;
});
