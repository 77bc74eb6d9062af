import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { verifyArchive } from "../../../../lib/cluster/data/backup/archive.ts";
import { restoreInPlace } from "../../../../lib/cluster/data/backup/inPlace.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { docker } from "../../../support/docker.ts";
import { backupOf } from "../../quick/released/backups.ts";
import { attributesImage } from "../../support/backups.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { noClaim } from "../../../support/noClaim.ts";

// Backups that released versions have written can be restored. quick/released/backups.ts has their content.

const backups = [
  { stack: "released-site-020", hasAcl: false },
  { stack: "released-site-030", hasAcl: true },
  { stack: "released-site-040", hasAcl: true },
  { stack: "released-templates", hasAcl: true },
  { stack: "released-site-050", hasAcl: true },
  { stack: "released-metrics", hasAcl: true },
  { stack: "released-site-060", hasAcl: true },
  { stack: "released-results", hasAcl: true },
  { stack: "released-site-070", hasAcl: true },
  { stack: "released-events", hasAcl: true },
  { stack: "released-site-080", hasAcl: true },
  { stack: "released-rollouts", hasAcl: true },
];

const folder = temporaryFolder();
const prefixOf = (stack: string) => `serf-e2e-restored-${stack}`;
const volumeOf = (stack: string) => `${prefixOf(stack)}-db-1-data`;
const removeVolumes = async () => {
  await docker(["volume", "rm", "--force", ...backups.map(({ stack }) => volumeOf(stack))], 60_000);
};

beforeAll(removeVolumes);
afterAll(removeVolumes);

test.each(backups)("the backup of $stack is restored, also in place", async ({ stack, hasAcl }) => {
  const file = backupOf(stack);
  const [manifest] = await verifyArchive(file);
  expect(manifest).toMatchObject({ group: "db", volumes: [{ name: "db-1-data", path: "/data" }] });
  const labels = labelsOf("serf", `e2e-restored-${stack}`);
  const target = { prefix: prefixOf(stack), labels, provideImage: attributesImage, claim: noClaim };
  const { signal } = new AbortController();
  const engines = [clientEngine()] as const;
  const site = { ...target, engines, owner: { labels, recorded: new Set<string>() } };
  const replacement = { ...site, group: "db", file, parts: [{ engine: engines[0], manifest }] };
  const { restored } = await restoreInPlace({ ...replacement, previousFile: undefined }, signal);
  expect(restored).toEqual([volumeOf(stack)]);

  const container = ["--rm", "--network=none", `--volume=${volumeOf(stack)}:/data`, "-w", "/data"];
  const runAs = async (user: string, script: string) =>
    docker(
      ["run", ...container, `--user=${user}`, await busyboxImage(), "sh", "-c", script],
      60_000,
    );
  const expectContent = async () => {
    expect(await runAs("0", "cat current; readlink current; stat -c '%a %u:%g' rows")).toBe(
      "first\nrows\n660 70:71\n",
    );
    // Only the ACL lets this user read the file.
    expect(await runAs("72:72", "cat rows || echo refused")).toBe(hasAcl ? "first\n" : "refused\n");
  };
  await expectContent();

  const files = await runAs("0", "ls -A; rm rows; echo damaged > rows; touch newer");
  const previousFile = join(folder, `${stack}.tar.gz`);
  await restoreInPlace({ ...replacement, previousFile }, signal);
  await expectContent();
  expect(await runAs("0", "ls -A")).toBe(files);
});
