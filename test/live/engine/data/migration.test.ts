import { afterAll, beforeAll, expect, test } from "vitest";
import { runMigration } from "../../../../lib/apps/release/migration.ts";
import type { AppRelease, ReleaseInput } from "../../../../lib/apps/release/input.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { removeRemains } from "../../support/project.ts";

// The command `release` gets only the shared volumes, so what it writes into an instance's own folder would be lost.

const stack = "e2e-lost-write";
const labels = labelsOf("serf", stack);
const labelOptions = Object.entries(labels).map((label) => `--label=${label.join("=")}`);
const engine = clientEngine();
const mount = (key: string) => `--volume=serf-${stack}-web-1-${key}:/${key}`;

async function create(script: string, ...mounts: string[]): Promise<string> {
  const options = [...labelOptions, "--label=serf.role=app", "--network=none", ...mounts];
  const args = ["create", ...options, await busyboxImage(), "sh", "-c", script];
  return (await docker(args, 60_000)).trim();
}

let instance: string;

beforeAll(async () => {
  await removeRemains(stack);
  for (const key of ["own", "srv"])
    await docker(["volume", "create", ...labelOptions, `serf-${stack}-web-1-${key}`]);
  instance = await create("true", mount("own"), mount("srv"));
});

afterAll(() => removeRemains(stack));

function migrate(container: string): Promise<void> {
  const app = { group: "web", stopTimeout: 1, instances: [{ container: instance }] };
  return runMigration(
    { container, engine, timeout: 120 },
    app as unknown as AppRelease,
    { labels, engines: [engine] } as unknown as ReleaseInput,
  );
}

test("a migration that writes where only the instances have a volume fails, every time", async () => {
  const script = "mkdir -p /own; [ -f /own/db ] || echo migrated > /own/db";
  const container = await create(script, mount("srv"));
  for (let attempt = 0; attempt < 2; attempt++) {
    await expect(migrate(container)).rejects.toThrow(
      "the command wrote /own/db, but each instance has a volume of its own at /own",
    );
  }
});

test("one that writes into a volume that it shares with them succeeds", async () => {
  const container = await create("echo migrated > /srv/db", mount("srv"));
  await expect(migrate(container)).resolves.toBeUndefined();
});
