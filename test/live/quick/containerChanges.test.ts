import { expect, test } from "vitest";
import { setRestartPolicy } from "../../../lib/docker/containerChanges.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { inspect } from "../../../lib/docker/inventory.ts";
import { pause } from "../../../lib/system/run.ts";
import { docker } from "../../support/docker.ts";
import { busyboxImage } from "../support/baseImages.ts";
import { randomNumbers } from "../../support/random.ts";

// A change to a container succeeds and takes effect, at whatever moment the container exits.

const randomSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(randomSeed);
const rounds = 20;
const engineWait = { timeout: 15_000 };

/** Runs `work` with a container that exits 30 ms after SIGUSR1. */
async function withRunningContainer(work: (id: string) => Promise<void>): Promise<void> {
  const image = await busyboxImage();
  const command = ["sh", "-c", "trap 'sleep 0.03; exit' USR1; echo ready; sleep 300 & wait"];
  const run = ["run", "--detach", "--network=none", image, ...command];
  const id = (await docker(run, 60_000)).trim();
  try {
    await expect.poll(() => docker(["logs", id]), engineWait).toContain("ready");
    await work(id);
  } finally {
    await docker(["rm", "--force", id], 60_000);
  }
}

test(`setting the restart policy succeeds while the container exits (SERF_RANDOM_SEED=${randomSeed})`, async () => {
  for (let round = 0; round < rounds; round++) {
    await withRunningContainer(async (id) => {
      await clientEngine().client.request({
        method: "POST",
        path: `/containers/${id}/kill?signal=SIGUSR1`,
      });
      await pause(random() * 50);
      await setRestartPolicy(clientEngine(), id, "always");
      expect((await inspect(clientEngine(), id)).HostConfig.RestartPolicy.Name).toBe("always");
    });
  }
});
