import { expect, onTestFinished, test, vi } from "vitest";
import { prepareMember } from "../../../../lib/cluster/containers/preparation.ts";
import { withCrashLoopsDown } from "../../../../lib/cluster/containers/crashLoops.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { inspect, readInventories } from "../../../../lib/docker/inventory.ts";
import { labelsOf, roleLabel } from "../../../../lib/naming/labels.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { removeRemains } from "../../support/project.ts";

const stack = "e2e-crash-loops";
const endpoint = "127.0.0.1:18473";

test("a container that keeps exiting counts as restarting, and keeps its port, during and between its runs", async () => {
  const engine = clientEngine();
  const labels = labelsOf("serf", stack);
  await removeRemains(stack);
  onTestFinished(() => removeRemains(stack));
  const flags = Object.entries({ ...labels, [roleLabel]: "joiner" }).map(
    ([key, value]) => `--label=${key}=${value}`,
  );
  // The first runs end at once, so that Docker backs off soon. Later ones are long enough to be seen.
  const script = 'echo >> /runs; [ "$(wc -l < /runs)" -le 5 ] || sleep 5';
  const run = ["run", "--detach", `--publish=${endpoint}:80`, "--restart=always", ...flags];
  const id = (await docker([...run, await busyboxImage(), "sh", "-c", script])).trim();
  await vi.waitUntil(async () => (await inspect(engine, id)).RestartCount >= 5, 120_000);

  for (const moment of ["running", "restarting"]) {
    const inventory = await vi.waitUntil(
      async () => {
        const found = await readInventories([engine], { labels, recorded: new Set([id]) });
        return found.containers[0]!.state === moment && found;
      },
      { timeout: 120_000, interval: 300 },
    );
    const { containers } = await withCrashLoopsDown(inventory);
    expect(containers, `while it is ${moment}`).toMatchObject([
      { id, isRunning: false, state: "restarting", published: [`${endpoint}/tcp`] },
    ]);
  }

  // Between two runs, a workload that wants the port takes it for good.
  const claims = { member: "next", ports: ["18473/tcp"] };
  const input = { labels, volumes: [], volumeLabels: {}, displaces: [], claims, generation: "1" };
  await prepareMember(engine, input, (_, work) => work());
  expect((await inspect(engine, id)).State.Status).toBe("exited");
});
