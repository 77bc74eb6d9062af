import { invoke } from "../../../support/invoke.ts";
import { statSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import "../../../../cli/backup.ts";
import "../../../../cli/restore.ts";
import { verifyArchive } from "../../../../lib/cluster/data/backup/archive.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { fieldOf, remainsOf } from "../../support/inspect.ts";
import { removeRemains } from "../../support/project.ts";
import { temporaryFolder } from "../../support/stack.ts";

// The commands `backup` and `restore`, with an app that keeps writing to two volumes. The tests run in order.

const stack = "e2e-backup";
const folder = temporaryFolder();
const [shared, own] = [`serf-${stack}-db-0-b`, `serf-${stack}-db-1-a`];
const instance = `serf-${stack}-db-1-app`;
const mounts = [`--volume=${own}:/a`, `--volume=${shared}:/b`, "--network=none"];
const labels = ["--label=serf.project=serf", `--label=serf.stack=${stack}`];

const groups = {
  db: { count: 1, app: { image: "db:1", volumes: { a: "/a" }, sharedVolumes: { b: "/b" } } },
};

async function run(name: "backup" | "restore", file: string) {
  const given = { stack, engines: [clientEngine()] as const, config: { groups } };
  expect(await invoke(name, ["db", join(folder, file)], given)).toBe(0);
}

/** At any moment the counter in /b is that in /a or one behind. */
const count = `n=0
while :; do n=$((n + 1)); for folder in /a /b; do echo $n > $folder/next; mv $folder/next $folder/count; done; usleep 5000; done`;

const inVolumes = async (script: string) =>
  await docker(["run", "--rm", ...mounts, await busyboxImage(), "sh", "-c", script], 120_000);

const listing = () => inVolumes("stat -c '%N %a %u:%g' /a /a/link /a/large; md5sum /a/large");
let original: string;

beforeAll(async () => {
  await removeRemains(stack);
  for (const volume of [own, shared]) await docker(["volume", "create", ...labels, volume]);
  await inVolumes(
    "echo 0 | tee /a/count /b/count; head -c 40000000 /dev/urandom > /a/large; ln -s large /a/link; chown 70:71 /a /a/large; chmod 700 /a",
  );
  original = await listing();
  const app = [`--name=${instance}`, ...labels, "--label=serf.role=app", "--label=serf.group=db"];
  const shell = [await busyboxImage(), "sh", "-c", count];
  await docker(["run", "--detach", ...app, ...mounts, ...shell], 120_000);
});

afterAll(() => removeRemains(stack));

test("a backup is a private file with both volumes, and the app continues", async () => {
  await run("backup", "db.tar.gz");
  expect(await fieldOf(instance, "State.Status")).toBe("running");
  const file = join(folder, "db.tar.gz");
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect((await verifyArchive(file))[0].volumes.map(({ name }) => name)).toEqual([
    "db-0-b",
    "db-1-a",
  ]);
});

test("a restore refuses a volume that is in use or has data", async () => {
  await inVolumes("echo newer > /a/large");
  await expect(run("restore", "db.tar.gz")).rejects.toThrow("is in use, so nothing was restored");
  await docker(["rm", "--force", instance], 60_000);
  await expect(run("restore", "db.tar.gz")).rejects.toThrow("has data, so nothing was restored");
  expect(await inVolumes("cat /a/large")).toBe("newer\n");
  await docker(["volume", "rm", own, shared], 60_000);
  expect(await remainsOf(stack)).toEqual([]);
});

test("the restored volumes have the files, owners and permissions of one moment", async () => {
  // One volume is new, and the other exists without data.
  await docker(["volume", "create", ...labels, shared]);
  await run("restore", "db.tar.gz");
  expect(await listing()).toBe(original);
  const [a, b] = (await inVolumes("cat /a/count /b/count")).split("\n").map(Number);
  expect(a).toBeGreaterThan(0);
  expect([0, 1]).toContain(a! - b!);
});

test("a restore to a full disk says so, and leaves no part of the data", async () => {
  await docker(["volume", "rm", own, shared], 60_000);
  const small = ["--opt=type=tmpfs", "--opt=device=tmpfs", "--opt=o=size=1m"];
  await docker(["volume", "create", ...labels, ...small, own]);
  for (let round = 0; round < 3; round++) {
    await expect(run("restore", "db.tar.gz")).rejects.toThrow(
      /no space left|disk is probably full/,
    );
    expect(await docker(["volume", "ls", "--quiet", `--filter=name=serf-${stack}-db`])).toBe(
      `${own}\n`,
    );
  }
});
