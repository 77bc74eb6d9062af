/** `npm run monitor`: prints the cluster's events as they happen, until it is interrupted. */
import { serfCommands } from "./commandLines/cluster.ts";
import { clusterEvents, eventJson, eventLine } from "./events/events.ts";
import { command } from "./stack/command.ts";
import { warnIfForeignCluster } from "./stack/engineOfStack.ts";
import { stopSignals } from "../lib/system/foreground.mjs";
import { print, printHighlighted, printNote } from "../lib/output/printable.ts";

await command(serfCommands.monitor, async ({ options: { json }, ...target }) => {
  const stop = new AbortController();
  for (const signal of stopSignals) process.on(signal, () => stop.abort());
  // The reader closed the pipe, for example `head`.
  process.stdout.on("error", () => stop.abort());
  await warnIfForeignCluster(target);
  try {
    for await (const event of clusterEvents(target.engine, target.stack, stop.signal, printNote)) {
      if (json) print(eventJson(event, new Date()));
      else printHighlighted(eventLine(event, new Date()));
    }
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  }
  return 0;
});
