import { invoke } from "../../../support/invoke.ts";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import "../../../../cli/backup.ts";
import "../../../../cli/restore.ts";
import { clientEngine, type Engine, engineAt } from "../../../../lib/docker/engine.ts";
import { docker } from "../../../support/docker.ts";
import { SecondEngine } from "../../long/engines/secondEngine.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { removeRemains } from "../../support/project.ts";
import { temporaryFolder } from "../../support/stack.ts";

const stack = "e2e-remote-backup";
const volume = `serf-${stack}-db-1-data`;
const groups = { db: { count: 1, app: { image: "db:1", volumes: { data: "/data" } } } };

async function inVolume(script: string): Promise<string> {
  const options = ["--rm", "--network=none", `--volume=${volume}:/data`, await busyboxImage()];
  return await docker(["run", ...options, "sh", "-c", `cd /data; ${script}`], 120_000);
}

const listing = () => inVolume("stat -c '%N %a %u:%g' . link large; md5sum large");

describeUnless(whyHostsUnavailable(), "an engine behind SSH", () => {
  const folder = temporaryFolder();
  let second: SecondEngine;

  async function run(name: string, file: string, engine: Engine): Promise<void> {
    const given = { stack, engines: [engine] as const, config: { groups } };
    expect(await invoke(name, ["db", join(folder, file)], given)).toBe(0);
  }

  beforeAll(async () => {
    await removeRemains(stack);
    second = await SecondEngine.start({ name: "serf-backup", prefix: "10.213.78" });
  });

  afterAll(async () => {
    vi.unstubAllEnvs();
    await removeRemains(stack);
    await second.stop();
  });

  test("gets a backup, and gives it back", async () => {
    const labels = ["--label=serf.project=serf", `--label=serf.stack=${stack}`];
    await docker(["volume", "create", ...labels, volume]);
    await inVolume(
      "head -c 40000000 /dev/urandom > large; ln -s large link; chown 70:71 . large; chmod 700 .",
    );
    const original = await listing();
    await run("backup", "db.tar.gz", clientEngine());
    await docker(["volume", "rm", volume], 60_000);

    for (const [name, value] of Object.entries(second.ssh.env)) vi.stubEnv(name, value);
    const remote = engineAt({ host: second.ssh.host }, "dockerHost");
    await run("restore", "db.tar.gz", remote);
    expect(await second.docker(["volume", "ls", "--quiet"])).toBe(`${volume}\n`);
    await run("backup", "remote.tar.gz", remote);
    expect(await second.docker(["ps", "--all", "--quiet"])).toBe("");
    vi.unstubAllEnvs();

    await run("restore", "remote.tar.gz", clientEngine());
    expect(await listing()).toBe(original);
  });
});
