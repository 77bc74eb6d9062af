/** Waits until a Swarm has started an app's instances, and they answer. With `serve` they then replace the former ones. */
import { takeOver, waitForTraffic } from "../lib/apps/serviceTraffic.ts";
import { answerInput } from "../lib/host/program.ts";

await answerInput({ try: waitForTraffic, serve: takeOver });
