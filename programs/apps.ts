/** Waits until a Swarm has started an app's instances and they are ready. `serve` then switches traffic to them. */
import { takeOver, waitForTraffic } from "../lib/apps/serviceTraffic.ts";
import { answerInput } from "../lib/host/program.ts";

await answerInput({ try: waitForTraffic, serve: takeOver });
