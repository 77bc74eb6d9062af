/**
 * Writes the configuration files of groups of agents in containers into their volume, and prints their number:
 *
 *     SERF_CONFIGURATIONS='{…}' node programs/configurations.ts < secrets.json
 *
 * With the argument `dissolve` all agents that read them leave at once, and their containers are removed.
 */
import { text } from "node:stream/consumers";
import { prepareDestroy } from "../lib/apps/teardown.ts";
import {
  type ConfigurationsInput,
  type Secrets,
  updateConfigurations,
} from "../lib/cluster/membership/configurations.ts";
import { removeAgentsUsingVolume } from "../lib/cluster/teardown/teardown.ts";
import { clientEngine } from "../lib/docker/engine.ts";
import { inputFrom, printResult } from "../lib/host/program.ts";

await printResult(async () => {
  const input = inputFrom("SERF_CONFIGURATIONS") as ConfigurationsInput;
  if (process.argv[2] === "dissolve") {
    await removeAgentsUsingVolume(
      clientEngine(),
      input.labels,
      input.volumes.config,
      prepareDestroy,
    );
    return;
  }
  const secrets = JSON.parse(await text(process.stdin)) as Secrets;
  return { written: await updateConfigurations(clientEngine(), input, secrets) };
});
