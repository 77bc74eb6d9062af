import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { requestStop, StopRequests } from "../../../../../lib/cluster/rollout/stopRequests.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { lockPath } from "../../../../../lib/naming/locks.ts";

const labels = labelsOf("serf", "test", `state-${process.pid}`);

test("a stop goes ahead if no rollout is running", async () => {
  await expect(requestStop({ labels, name: "db-1" })).resolves.toBeUndefined();
});

test("a consent arrives at once, and a refusal only at the end of the rollout", async () => {
  // As after a killed `up`.
  writeFileSync(lockPath(labels, "stops"), "");
  const requests = new StopRequests();
  onTestFinished(() => requests.close());
  await requests.listen(labels, ({ name }) => Promise.resolve(name === "db-2"));
  const onRefusal = vi.fn((error: unknown) => (error as Error).message);
  const refused = requestStop({ labels, name: "db-1" }).catch(onRefusal);
  await requestStop({ labels, name: "db-2" });
  expect(onRefusal).not.toHaveBeenCalled();
  requests.close();
  expect(await refused).toBe("db-1 stays, because its preStopCommand has not succeeded.");
});
