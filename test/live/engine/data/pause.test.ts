import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { writeBackup } from "../../../../lib/cluster/data/backup/backup.ts";
import { pauseProcesses } from "../../../../lib/cluster/data/backup/pause.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { execute } from "../../../../lib/docker/exec.ts";
import { pause, run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { attributesImage } from "../../support/backups.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { fieldOf } from "../../support/inspect.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { noClaim } from "../../../support/noClaim.ts";

// A pause holds a container's processes still, and never wedges the container.

const backups = Number(process.env["SERF_WALK_STEPS"] ?? 20);
const engine = clientEngine();
const prefix = `pause-test-${randomUUID()}`;
const volume = `${prefix}-db-1-data`;
const file = join(temporaryFolder(), "db.tar.gz");
let [writer, image] = ["", ""];

/** The first process and its child each keep two counters, of which the second is the first or one behind. */
const script = `count() { n=1000000; while :; do n=$((n + 1)); echo $n 1<>$1-a; echo $n 1<>$1-z; usleep 20000; done; }
trap 'echo signal' USR1; head -c 1000000 /dev/urandom | tee init-m > child-m; count child & count init`;

async function start(options: readonly string[], script: string): Promise<string> {
  const args = ["--network=none", `--volume=${volume}:/data`, "--workdir=/data", ...options];
  const shell = [await busyboxImage(), "sh", "-c", script];
  return (await docker(["run", "--detach", ...args, ...shell], 120_000)).trim();
}

const counters = () => docker(["cp", `${writer}:/data`, "-"], 60_000);

beforeAll(async () => {
  image = await attributesImage();
  writer = await start(["--health-cmd=true", "--health-interval=300ms"], script);
}, 600_000);

afterAll(async () => {
  await docker(["rm", "--force", writer], 60_000);
  await docker(["volume", "rm", volume], 60_000);
});

test("nothing runs during a pause, an exec waits for its end, and a signal arrives then", async () => {
  const resume = await pauseProcesses(engine, noClaim, image, writer);
  const before = await counters();
  const late = execute(engine, writer, ["sh", "-c", "sleep 2; touch late"], 120_000);
  await docker(["kill", "--signal=USR1", writer], 60_000);
  await pause(4000);
  const after = await counters();
  expect(await resume()).toBe(true);
  expect(after === before).toBe(true);
  await late;
  await expect.poll(() => docker(["logs", writer]), { timeout: 30_000 }).toBe("signal\n");
});

test("a container that only shares the PID namespace keeps running", async () => {
  const other = await start([`--pid=container:${writer}`], "sleep 600");
  onTestFinished(async () => {
    await docker(["rm", "--force", other], 60_000);
  });
  const resume = await pauseProcesses(engine, noClaim, image, other);
  const before = await counters();
  await pause(1000);
  const after = await counters();
  await resume();
  expect(after === before).toBe(false);
});

test(
  `${backups} backups beside health checks and a loop of execs each have one moment`,
  async () => {
    const source = { group: "db", prefix, volumes: [{ name: volume, labels: {}, engine }] };
    const done = new AbortController();
    const execs = (async () => {
      while (!done.signal.aborted) await execute(engine, writer, ["true"], 120_000);
    })();
    try {
      for (let round = 0; round < backups; round++) {
        await writeBackup(
          { ...source, provideImage: attributesImage, claim: noClaim },
          file,
          done.signal,
        );
        for (const name of ["init", "child"]) {
          const paths = ["a", "z"].map((end) => `backup/volumes/db-1-data/${name}-${end}`);
          const content = await run("tar", ["-xzOf", file, ...paths], { timeout: 60_000 });
          const [first, last] = content.split("\n").map(Number);
          expect([0, 1]).toContain(first! - last!);
        }
        rmSync(file);
      }
    } finally {
      done.abort();
      await execs;
    }
    await expect
      .poll(() => fieldOf(writer, "State.Health.Status"), { timeout: 30_000 })
      .toBe("healthy");
  },
  backups * 60_000,
);
