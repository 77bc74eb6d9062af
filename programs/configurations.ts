/**
 * Writes the configuration files of groups of agents in containers into their volume, and prints their number:
 *
 *     SERF_CONFIGURATIONS='{…}' SERF_GROUP_seed_tags='{…}' … node programs/configurations.ts < secrets.json
 *
 * With the argument `dissolve` it removes all agents that read them, and the host agent.
 */
import { text } from "node:stream/consumers";
import type { ConfigurationsInput, Secrets } from "../lib/cluster/configuration/configurations.ts";
import { configurationsIn } from "../lib/cluster/configuration/configurationVariables.ts";
import type { DissolveInput } from "../lib/cluster/teardown/teardown.ts";
import { clientEngine } from "../lib/docker/engine.ts";
import { inputFrom, printResult } from "../lib/cluster/helperScript.ts";

// Each branch loads only its own modules, because every joiner waits for this script.
await printResult(async () => {
  const input = inputFrom("SERF_CONFIGURATIONS") as Omit<ConfigurationsInput, "groupConfigs">;
  const stdin = await text(process.stdin);
  if (process.argv[2] === "dissolve") {
    const { prepareDestroy } = await import("../lib/apps/teardown.ts");
    const { removeAgentsUsingVolume } = await import("../lib/cluster/teardown/teardown.ts");
    // A state of an early format gives this command no standard input.
    const more = JSON.parse(stdin || "{}") as Pick<DissolveInput, "host" | "retainData">;
    const members = { ...more, labels: input.labels, volume: input.volumes.config };
    await removeAgentsUsingVolume(clientEngine(), members, prepareDestroy);
    return;
  }
  const { updateConfigurations } = await import("../lib/cluster/configuration/configurations.ts");
  const configurations = configurationsIn(process.env) as ConfigurationsInput;
  const secrets = JSON.parse(stdin) as Secrets;
  return {
    written: await updateConfigurations(clientEngine(), configurations, secrets),
  };
});
