import { expect, test } from "vitest";
import {
  pauseContainer,
  setRestartPolicy,
  unpauseContainer,
} from "../../../lib/docker/containerChanges.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { inspect } from "../../../lib/docker/inventory.ts";
import { pause } from "../../../lib/host/run.ts";
import { docker } from "../../support/docker.ts";
import { busyboxImage } from "../support/baseImages.ts";
import { randomNumbers } from "../../support/random.ts";

// A change to a container succeeds and takes effect, at whatever moment the container exits.

const randomSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(randomSeed);
const rounds = 20;
const engineWait = { timeout: 15_000 };

const statusOf = async (id: string) => (await inspect(clientEngine(), id)).State.Status;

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

const changes: Readonly<Record<string, (id: string) => Promise<void>>> = {
  "setting the restart policy": async (id) => {
    await setRestartPolicy(clientEngine(), id, "always");
    expect((await inspect(clientEngine(), id)).HostConfig.RestartPolicy.Name).toBe("always");
  },
  "pausing and unpausing": async (id) => {
    await pauseContainer(clientEngine(), id);
    expect(["paused", "exited"]).toContain(await statusOf(id));
    await unpauseContainer(clientEngine(), id);
    await expect.poll(() => statusOf(id), engineWait).toBe("exited");
  },
};

test.each(Object.entries(changes))(
  `%s succeeds while the container exits (SERF_RANDOM_SEED=${randomSeed})`,
  async (_, change) => {
    for (let round = 0; round < rounds; round++) {
      await withRunningContainer(async (id) => {
        await clientEngine().client.request({
          method: "POST",
          path: `/containers/${id}/kill?signal=SIGUSR1`,
        });
        await pause(random() * 50);
        await change(id);
      });
    }
  },
);

test("an error that persists is reported", async () => {
  await withRunningContainer(async (id) => {
    await pauseContainer(clientEngine(), id);
    await expect(pauseContainer(clientEngine(), id)).rejects.toThrow("already paused");
    await unpauseContainer(clientEngine(), id);
    expect(await statusOf(id)).toBe("running");
  });
});
