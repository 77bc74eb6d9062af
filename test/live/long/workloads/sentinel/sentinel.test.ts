import { cpSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../../support/docker.ts";
import { atOnce, PlainPulumi } from "../../../support/plainPulumi.ts";
import { projectWith } from "../../../support/stack.ts";
import { provideDebianImage } from "../../apps/debianImage.ts";

// Redis Sentinel behind an entrypoint like those of official images, under plain Pulumi. The tests run in order.

const stack = "e2e-sentinel";
const image = "serf-e2e-debian-sentinel:1";
const member = `serf-${stack}-watch-1`;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);
const inMember = (script: string) => docker(["exec", member, "sh", "-c", script]);

function configure(version: string, deafCount: number): void {
  const environment = { VERSION: version, FLUSH: "15" };
  const watch = {
    build: "sentinel",
    port: 26379,
    minUptime: 0,
    environment,
    checkCommand: "[ ! -e /hang ] || su redis -s /bin/sh -c 'exec sleep 777'",
    templates: { "/data/sentinel.conf": { source: "sentinel/conf.tmpl", once: true } },
    containerOptions: {
      shmSize: 128,
      ulimits: [{ name: "nofile", soft: 2000, hard: 2000 }],
      capabilities: { drops: ["net_raw"] },
      groupAdds: ["50"],
      tmpfs: { "/scratch": "size=1m" },
      cpuShares: 512,
    },
  };
  const command = ["sh", "-c", "trap '' TERM; sleep infinity"];
  const deaf = { image, command, environment, minUptime: 0, stopTimeout: 1 };
  const groups = {
    watch: { count: 1, workload: watch },
    deaf: { count: deafCount, workload: deaf },
    site: { count: 1, app: deaf },
  };
  project.configure(stack, { joiners: 0, hostAgent: false, convergenceTimeout: 120, groups });
}

beforeAll(async () => {
  await provideDebianImage(image, (root) => root.install("redis-sentinel", "procps"));
  cpSync(import.meta.dirname, project.path("sentinel"), { recursive: true });
  project.write("sentinel/conf.tmpl", "sentinel monitor main 127.0.0.1 6379 {{ count }}\n");
  project.write(
    "sentinel/Dockerfile",
    `FROM ${image}
COPY entry /
RUN mkdir /data && echo "the image's default" > /data/sentinel.conf
VOLUME /data
ENTRYPOINT ["/entry"]
CMD ["redis-sentinel", "/data/sentinel.conf"]
`,
  );
  configure("1", 2);
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
}, 900_000);

const sentinelId = () => inMember("redis-cli -p 26379 sentinel myid");

test("a program that has dropped root has its folders, and no file of ours in its own", async () => {
  expect(await inMember('cat /var/lib/serf/seen "$SERF_DATA/seen"')).toBe("1\n1\n");
  expect(await inMember("ls -A /data")).toBe("sentinel.conf\n");
  expect(await inMember("cat /data/sentinel.conf")).toContain(await sentinelId());
  for (const secret of ["/run/serf/keyring", "/etc/serf/config/keyring"]) {
    const read = `setpriv --reuid=redis --regid=redis --clear-groups cat ${secret}`;
    await expect(inMember(read)).rejects.toThrow("Permission denied");
  }
});

test("a workload has its containerOptions", async () => {
  const script = "df -m --output=size /dev/shm /scratch | tail -n 2; ulimit -n; id -G";
  expect((await inMember(script)).trim().split(/\s+/)).toEqual("128 1 2000 0 50 7946".split(" "));
});

test("a check through su ends with its timeout", async () => {
  const checks = () => inMember("pgrep -xf 'sleep 777' || true");
  await inMember("touch /hang");
  await expect.poll(checks, { timeout: 20_000 }).not.toBe("");
  await inMember("rm /hang");
  await expect.poll(checks, { timeout: 20_000 }).toBe("");
});

test("a workload with data has time to stop and keeps its state, and up names what it has killed", async () => {
  const id = await sentinelId();
  configure("2", 1);
  const output = await pulumi.succeed("up", ...atOnce);
  const killed = [...output.matchAll(/stopTimeout: (.*) was killed/g)].map(([, name]) => name);
  expect([...new Set(killed)].sort()).toEqual([
    `serf-${stack}-deaf-1`,
    `serf-${stack}-deaf-2`,
    `the container of serf-${stack}-site-1`,
  ]);
  await inMember('test -s "$SERF_DATA/flushed"');
  expect(await sentinelId()).toBe(id);
  await pulumi.succeed("preview", "--refresh", "--expect-no-changes");
}, 600_000);
