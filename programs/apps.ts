/** Waits until a Swarm has started an app's instances and they are ready. `serve` then switches traffic to them. */
import { replacePreviousService, waitForTraffic } from "../lib/apps/serviceTraffic.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput({
  try: waitForTraffic,
  serve: replacePreviousService,
});
