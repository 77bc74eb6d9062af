import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { verifyArchive } from "../../../lib/cluster/data/backup/archive.ts";
import { writeBackup } from "../../../lib/cluster/data/backup/backup.ts";
import { restoreInPlace } from "../../../lib/cluster/data/backup/inPlace.ts";
import { revokeClaim } from "../../../lib/cluster/data/claim.ts";
import { withDataLock } from "../../../lib/cluster/data/dataLock.ts";
import { clientEngine, type Engine } from "../../../lib/docker/engine.ts";
import { listVolumes } from "../../../lib/docker/inventory.ts";
import { labelsOf } from "../../../lib/naming/labels.ts";
import { docker } from "../../support/docker.ts";
import { noClaim } from "../../support/noClaim.ts";
import { attributesImage } from "../support/backups.ts";
import { busyboxImage } from "../support/baseImages.ts";
import { removeRemains } from "../support/project.ts";
import { temporaryFolder } from "../support/stack.ts";

// One moment of those that test/live/engine/data/restoreInPlace.test.ts walks through.

const stack = "e2e-fenced";
const [labels, prefix] = [labelsOf("serf", stack), `serf-${stack}`];
const volume = `${prefix}-db-1-data`;
const folder = temporaryFolder();
const { signal } = new AbortController();

async function inVolume(script: string): Promise<string> {
  const options = ["--rm", "--network=none", `--volume=${volume}:/data`, "--workdir=/data"];
  return await docker(["run", ...options, await busyboxImage(), "sh", "-c", script], 120_000);
}

/** What a command does that takes the lock over. */
async function revokeClaims(): Promise<void> {
  for (const found of await listVolumes(clientEngine())) {
    if (found.labels["serf.lock"] === `serf/${stack}`) await revokeClaim(found.engine, found.name);
  }
}

/** Loses the lock when the restore has made all its checks, and is about to move the present data away. */
const engine: Engine = {
  ...clientEngine(),
  client: {
    request: async (request) => {
      const { Cmd } = (request.body ?? {}) as { Cmd?: string[] };
      if (Cmd?.[0] === "set-aside") await revokeClaims();
      return await clientEngine().client.request(request);
    },
    upgrade: (request) => clientEngine().client.upgrade(request),
    apiVersion: () => clientEngine().client.apiVersion(),
  },
};

beforeAll(() => removeRemains(stack));
afterAll(() => removeRemains(stack));

test("a restore that has lost the lock changes no data, although it does not know yet", async () => {
  const [file, previousFile] = [join(folder, "db.tar.gz"), join(folder, "previous.tar.gz")];
  const site = {
    group: "db",
    prefix,
    labels,
    engines: [engine] as const,
    provideImage: attributesImage,
  };
  await docker([
    "volume",
    "create",
    "--label=serf.project=serf",
    `--label=serf.stack=${stack}`,
    volume,
  ]);
  await inVolume("touch saved");
  await writeBackup(
    { ...site, volumes: [{ name: volume, labels, engine }], claim: noClaim },
    file,
    signal,
  );
  await inVolume("mv saved present");

  const parts = (await verifyArchive(file)).map((manifest) => ({ engine, manifest }));
  const owner = { labels, recorded: new Set<string>() };
  const restore = withDataLock({ ...site, onWait: () => undefined }, "restore", (claim) =>
    restoreInPlace({ ...site, owner, claim, file, previousFile, parts }, signal),
  );
  await expect(restore).rejects.toThrow("has lost the stack's lock");
  expect(await inVolume("ls -A")).toBe("present\n");
});
