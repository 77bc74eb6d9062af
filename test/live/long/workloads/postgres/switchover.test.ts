import { cpSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../../support/docker.ts";
import { atOnce, containerUrn, PlainPulumi } from "../../../support/plainPulumi.ts";
import { projectWith } from "../../../support/stack.ts";
import { provideDebianImage } from "../../apps/debianImage.ts";

// PostgreSQL with two replicas and a pooler, whose primary moves in `preStopCommand`, under plain Pulumi. The tests run in order.

const stack = "e2e-switchover";
const image = "serf-e2e-debian-postgres:1";
const named = (member: string) => `serf-${stack}-${member}`;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

function configure(version: number, count = 3, preStopCommand = "/pg/switchover"): void {
  project.write(
    "pg/Dockerfile",
    `FROM ${image}
COPY . /pg
RUN ln -s /usr/lib/postgresql/*/bin /pg/bin && install -d -o postgres -m 700 /data
ENV PGDATA=/data PATH=/pg/bin:/usr/local/bin:/usr/bin:/bin VERSION=${version}
USER postgres
STOPSIGNAL SIGINT
CMD ["/pg/entry"]
`,
  );
  const pg = {
    build: "pg",
    port: 5432,
    checkCommand: "pg_isready --host 127.0.0.1",
    volumes: { data: "/data" },
    files: { "/etc/serf/handlers/promote": "./pg/promote" },
    templates: { "/var/lib/serf/upstream.conf": { source: "pg/upstream.tmpl", reload: "SIGHUP" } },
    preStopCommand,
  };
  const pool = {
    image,
    user: "postgres",
    command: "/usr/sbin/pgbouncer /var/lib/serf/pgbouncer.ini",
    port: 6432,
    files: { "/client": "./pg/client" },
    templates: { "/var/lib/serf/pgbouncer.ini": { source: "pg/pool.tmpl", reload: "SIGHUP" } },
  };
  const handlers = { promote: { on: "query:promote", timeout: 30 } };
  const groups = { pg: { count, handlers, workload: pg }, pool: { count: 1, workload: pool } };
  project.configure(stack, { joiners: 0, hostAgent: false, convergenceTimeout: 120, groups });
}

const inPool = (...command: string[]) => docker(["exec", named("pool-1"), ...command], 600_000);
const sql = (text: string) => inPool("psql", "--host=127.0.0.1", "--port=6432", "rw", "-Atc", text);
const primary = async () => (await sql("show cluster_name")).trim();
const idOf = (member: string) => docker(["inspect", "--format={{.Id}} {{.RestartCount}}", member]);

async function expectNoLossDuring(change: () => Promise<unknown>): Promise<void> {
  await sql("drop table if exists rows; create table rows (id int)");
  await inPool("rm", "-f", "/tmp/stop");
  const start = Date.now() / 1000;
  const client = inPool("/client");
  await change().finally(() => inPool("touch", "/tmp/stop"));
  const end = Date.now() / 1000;
  const output = await client;
  const writes = [...output.matchAll(/^wrote (\d+) (\S+)$/gm)];
  const stored = (await sql("select id from rows")).split("\n");
  expect(writes.map(([, id]) => id!).filter((id) => !stored.includes(id))).toEqual([]);
  const times = [start, ...writes.map(([, , time]) => Number(time)), end];
  const longestWait = Math.max(...times.slice(1).map((time, index) => time - times[index]!));
  console.log(`${writes.length} writes; the longest wait was ${longestWait.toFixed(1)} s`);
  expect(longestWait).toBeLessThan(5);
  expect(output).toMatch(/^primaries \d$/m);
  expect(output).not.toMatch(/^primaries.* (\d) .*\1/m);
}

beforeAll(async () => {
  await provideDebianImage(image, (root) => root.install("postgresql", "pgbouncer"));
  cpSync(import.meta.dirname, project.path("pg"), { recursive: true });
  configure(1);
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
}, 1_200_000);

test("a command that fails leaves the primary as it is", async () => {
  const before = await idOf(named("pg-1"));
  configure(2, 3, "sh -c 'echo not today >&2; exit 1'");
  expect(await pulumi.fail("up", ...atOnce)).toMatch(
    /pg-1 stays, because groups.pg.workload.preStopCommand has failed:\s+.*not today/,
  );
  expect([await primary(), await idOf(named("pg-1"))]).toEqual([named("pg-1"), before]);
}, 600_000);

test("a new image loses no write, never has a second primary, and delays no write by 5 s", async () => {
  configure(2);
  await expectNoLossDuring(() => pulumi.succeed("up", ...atOnce));
  for (const index of [1, 2, 3])
    expect(await docker(["exec", named(`pg-${index}`), "printenv", "VERSION"])).toBe("2\n");
}, 600_000);

test("neither does --replace of the primary", async () => {
  expect(await primary()).toBe(named("pg-1"));
  await expectNoLossDuring(() =>
    pulumi.succeed("up", ...atOnce, "--replace", containerUrn("pg-1")),
  );
  expect(await primary()).toBe(named("pg-2"));
}, 600_000);

test("a member that is down is repaired without the command", async () => {
  configure(2, 3, "false");
  await docker(["stop", named("pg-3")], 60_000);
  await pulumi.succeed("up", ...atOnce);
}, 600_000);

test("a primary that is removed hands over first", async () => {
  configure(2, 1);
  await expectNoLossDuring(() => pulumi.succeed("up", ...atOnce));
  expect(await primary()).toBe(named("pg-1"));
}, 600_000);
