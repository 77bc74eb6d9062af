/**
 * A process that backs up or restores the group `db` under the lock, or only settles an earlier restore, so that a test can
 * kill it or stall it. It prints a line as it sends each request that changes something.
 *
 * Arguments: the stack, the image of the attributes' program, and then `backup FILE` or `restore FILE PREVIOUS`.
 * With `STALL_AT=N` it stalls before its Nth such request until its input ends, and others take its lock over without waiting.
 */
import { readFileSync } from "node:fs";
import { writeBackup } from "../../../../lib/cluster/data/backup/backup.ts";
import { withDataLock } from "../../../../lib/cluster/data/dataLock.ts";
import { listVolumes } from "../../../../lib/docker/inventory.ts";
import { verifyArchive } from "../../../../lib/cluster/data/backup/archive.ts";
import { restoreInPlace } from "../../../../lib/cluster/data/backup/inPlace.ts";
import { settleRestore } from "../../../../lib/cluster/data/backup/journal.ts";
import { clientEngine, type Engine } from "../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";

const [stack = "", image = "", action, file = "", previousFile] = process.argv.slice(2);
const { client } = clientEngine();
const stallAt = Number(process.env["STALL_AT"]);
let changes = 0;
const engine: Engine = {
  ...clientEngine(),
  client: {
    request: (request) => {
      const { method, path, body } = request;
      const labels = (body as { Labels?: Record<string, string> } | undefined)?.Labels ?? {};
      if ("serf.lock" in labels && stallAt)
        labels["serf.lock.start"] = "that of a process that is gone";
      if (method !== "GET" && !path.includes("serf-lock-") && !("serf.lock" in labels)) {
        console.log(`change ${method} ${path}`);
        if (++changes === stallAt) readFileSync(0);
      }
      return client.request(request);
    },
    upgrade: (request) => client.upgrade(request),
    apiVersion: () => client.apiVersion(),
  },
};
const site = {
  engines: [engine] as const,
  owner: { labels: labelsOf("serf", stack, "state"), recorded: new Set<string>() },
  prefix: `serf-${stack}`,
  provideImage: () => Promise.resolve(image),
};

const labels = labelsOf("serf", stack);
const { signal } = new AbortController();
const lock = { engines: site.engines, labels, onWait: () => undefined };
await withDataLock(lock, action === "backup" ? "backup" : "restore", async (claim) => {
  const target = { ...site, claim, labels, group: "db" };
  await settleRestore(target);
  if (action === "backup") {
    const volumes = (await listVolumes(engine)).filter(({ name }) =>
      name.startsWith(`${site.prefix}-db-`),
    );
    await writeBackup({ ...target, volumes }, file, signal);
  } else if (action === "restore") {
    const parts = (await verifyArchive(file)).map((manifest) => ({ engine, manifest }));
    await restoreInPlace({ ...target, file, previousFile, parts }, signal);
  }
}).catch((error: unknown) => {
  console.log(String(error));
  process.exitCode = 1;
});
