import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { memberProgram } from "../../../../lib/naming/names.ts";
import { docker } from "../../../support/docker.ts";
import { ClusterBed } from "../../engine/cluster/bed.ts";
import { logsOf } from "../../support/agents.ts";
import { fieldOf, membersIn } from "../../support/inspect.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { image as debian, provideImage } from "../repository/site.ts";

// Debian's PostgreSQL, nginx and dash as workloads, which are not process 1. The tests run in order.

const image = "serf-e2e-process-own:latest";
const asPostgres = "setpriv --reuid=postgres --regid=postgres --init-groups";
const postgres = (program: string) => `${asPostgres} /usr/lib/postgresql/*/bin/${program} -D /data`;

const context = temporaryFolder();

beforeAll(async () => {
  await provideImage();
  const steps = [
    `FROM ${debian}`,
    `RUN install -d -o postgres /data /run/postgresql && ${postgres("initdb")} --no-sync`,
    "HEALTHCHECK --interval=1h CMD test ! -e /sick || ! echo it feels sick",
    "CMD nginx -g 'daemon off; error_log stderr notice;'; echo the shell went on",
  ];
  writeFileSync(join(context, "Dockerfile"), steps.join("\n"));
  await docker(["build", "--tag", image, context], 120_000);
}, 600_000);

afterAll(() => docker(["image", "rm", "--force", image]));

const start = [
  "serf members -status alive",
  `${asPostgres} sh -c 'echo out >/dev/stdout; echo err >/dev/stderr'`,
  `exec ${postgres("postgres")} -c 'listen_addresses=*'`,
].join("; ");
const db = { image, command: ["sh", "-c", start], joinFirst: true, port: 5432, minUptime: 0 };
const groups = {
  db: { count: 1, workload: { ...db, checkCommand: "pg_isready" } },
  web: { count: 1, workload: { image, port: 80, check: "/", checkCommand: "image" } },
};
const config = { subnet: "172.31.137.0/24", gossipPort: 18_771, rpcPort: 18_772, groups };
const bed = new ClusterBed("e2e-process", config);
const [seed, db1, web1] = [bed.named("seed"), bed.named("db-1"), bed.named("web-1")];

const wait = { timeout: 60_000, interval: 500 };
const whyNotReady = async (member: string) =>
  (await docker(["exec", member, memberProgram, "ready"])).trim();
const readyTag = async (member: string) =>
  (await membersIn(seed)).find(({ name }) => name === member)?.tags["ready"];

test("a program that has changed its user can open both streams, which stay apart", async () => {
  const stdout = (await docker(["logs", db1])).split("\n");
  expect(stdout).toContain("out");
  expect(stdout).not.toContain("err");
  expect((await logsOf(db1)).split("\n")).toContain("err");
});

test("the tag follows the image's HEALTHCHECK", async () => {
  await expect.poll(() => readyTag(web1), wait).toBe("true");
  await docker(["exec", web1, "touch", "/sick"]);
  await expect.poll(() => readyTag(web1), wait).toBe("false");
  expect(await whyNotReady(web1)).toBe(
    "its workload fails the HEALTHCHECK of its image (exit code 1: it feels sick)",
  );
  await docker(["exec", web1, "rm", "/sick"]);
  await expect.poll(() => readyTag(web1), wait).toBe("true");
});

test("after each kill PostgreSQL starts in spite of its pid file, and sees the cluster without the seed", async () => {
  await docker(["kill", seed]);
  for (let kills = 0; kills < 6; kills++) {
    await docker(["kill", db1]);
    await docker(["start", db1]);
    await expect.poll(() => whyNotReady(db1), wait).toBe("");
  }
  await docker(["start", seed]);
  const log = await logsOf(db1);
  expect(log).not.toMatch(/lock file|workload exited/);
  expect(log.match(new RegExp(`^${web1} .* alive `, "gm"))!.length).toBeGreaterThanOrEqual(6);
});

test("nginx behind a shell is reloaded, and gets the stop signal and the time", async () => {
  await docker(["exec", web1, "sh", "-c", "kill -HUP 1"]);
  await expect.poll(() => logsOf(web1), wait).toContain("reconfiguring");
  expect(await fieldOf(web1, "RestartCount")).toBe("0");
  await docker(["stop", web1], 60_000);
  const log = await logsOf(web1);
  expect(log).toMatch(/\(SIGTERM\) received[^]*worker process \d+ exited with code 0/);
  expect(log).not.toContain("the shell went on");
  await docker(["start", web1]);
});

test("a daemon and a program that exceeds its memory are told what to change", async () => {
  const failing = {
    daemon: { count: 1, workload: { image, command: ["nginx"] } },
    hog: { count: 1, workload: { image, command: "tail /dev/zero", limits: { memory: 64 } } },
  };
  await expect(bed.up({ groups: { ...groups, ...failing } })).rejects.toThrow(
    /stay in the foreground|limits\.memory/,
  );
  const logOf = (member: string) => expect.poll(() => logsOf(bed.named(member)), wait);
  await logOf("daemon-1").toContain("left nginx running in the background");
  await logOf("hog-1").toContain("raise workload.limits.memory, which is 64 MiB");
});
