import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage, haproxyImage } from "../../support/baseImages.ts";
import { fieldOf, membersIn } from "../../support/inspect.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { ClusterBed } from "./bed.ts";

// Prints the figures of the section "Templates" in docs/reference/performance.md. The tests run in order.

const stack = "e2e-template-cost";
const [releasedImage, crowd] = [`serf-${stack}-released:latest`, `serf-${stack}-crowd`];
const [gossipKey, file, rounds] = [newKey(), "/var/lib/serf/rendered", 7];
const base = { subnet: "172.31.175.0/24", gossipPort: 18_975, hostAgent: false, gossipKey };
const bed = new ClusterBed(stack, base, { isUp: false });
const soon = { timeout: 120_000, interval: 20 };

const source = join(temporaryFolder(), "list.tmpl");
writeFileSync(
  source,
  '{{ range members "crowd" }}{{ .Name }} {{ .Endpoint }} {{ .Tag "v" }}\n{{ end }}',
);

beforeAll(async () => {
  const [image, haproxy] = [await busyboxImage(), await haproxyImage()];
  const build = ["build", "--build-arg", `HAPROXY_IMAGE=${haproxy}`, "--tag", releasedImage];
  await docker([...build, "examples/haproxy/lb"], 120_000);
  const serve = ["sh", "-c", "echo listening; exec busybox httpd -f -p 80 -h /etc"];
  const config = "examples/haproxy/haproxy.cfg.tmpl";
  const lb = {
    image: haproxy,
    command: `haproxy -W -db -f ${file}`,
    templates: { [file]: { source: config, check: "haproxy -c -f", reload: "SIGHUP" } },
  };
  const idle = { image, command: "sleep 100000", joinFirst: true };
  await bed.up({
    convergenceTimeout: 300,
    groups: {
      web: { count: 2, workload: { image, command: serve, port: 80 } },
      lb: { count: 1, workload: { ...lb, port: 80, joinFirst: true } },
      released: {
        count: 1,
        workload: { image: releasedImage, port: 80 },
        handlers: { reconfigure: ["member-join", "member-leave", "member-failed"] },
      },
      with: { count: 1, workload: { ...idle, templates: { [file]: { source } } } },
      without: { count: 1, workload: idle },
    },
  });
});

afterAll(async () => {
  await docker(["rm", "--force", crowd]);
  await docker(["image", "rm", "--force", releasedImage]);
});

/** When the member has last logged a text, in milliseconds. */
async function timeOf(member: string, text: string): Promise<number> {
  const log = await docker(["logs", "--timestamps", bed.named(member)]);
  const line = log.split("\n").findLast((line) => line.includes(text))!;
  return Date.parse(line.split(" ")[0]!);
}

const processOf = async (member: string) =>
  `/proc/${await fieldOf(bed.named(member), "State.Pid")}`;

function print(what: string, milliseconds: readonly number[]): void {
  const sorted = milliseconds.toSorted((a, b) => a - b).map(Math.round);
  const median = sorted[sorted.length >> 1]!;
  process.stderr.write(`${what}: ${median} ms (${sorted[0]!} to ${sorted.at(-1)!})\n`);
}

test("a new server gets requests sooner with the template than with the handler of 0.3.0", async () => {
  const web = bed.named("web-2");
  const members = await membersIn(bed.named("seed"));
  /** Two requests reach both servers. */
  const usesServer = async (balancer: string) => {
    const { address } = members.find(({ name }) => name === bed.named(balancer))!;
    const options = { headers: { connection: "close" } };
    const ask = async () => (await fetch(`http://${address}/hostname`, options)).text();
    return `${await ask()}${await ask()}`.includes("web-2");
  };
  const firstAnswerAt = async (balancer: string) => {
    await expect.poll(() => usesServer(balancer), { ...soon, interval: 50 }).toBe(true);
    return Date.now();
  };
  const lists = [
    `${await processOf("lb-1")}/root${file}`,
    `${await processOf("released-1")}/root/etc/lb/web.cfg`,
  ];
  const [template, handler]: [number[], number[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    await docker(["stop", web], 60_000);
    await expect
      .poll(() => lists.map((list) => readFileSync(list, "utf8")).join(), soon)
      .not.toContain(web);
    const answers = Promise.all([firstAnswerAt("lb-1"), firstAnswerAt("released-1")]);
    await docker(["start", web], 60_000);
    const [byTemplate, byHandler] = await answers;
    const readyAt = await timeOf("web-2", "listening");
    template.push(byTemplate - readyAt);
    handler.push(byHandler - readyAt);
  }
  print("From the open port to the first response, with the template", template);
  print("The same with the handler", handler);
  expect(Math.min(...template)).toBeLessThan(Math.min(...handler));
});

/** Prints what the members with and without a template use during some work. */
async function printCost(what: string, work: () => Promise<unknown>): Promise<void> {
  const members = ["with-1", "without-1"];
  const statsOf = async (member: string) => {
    const path = `/containers/${bed.named(member)}/stats?stream=false&one-shot=true`;
    const stats = (await bed.engine.client.request({ method: "GET", path })) as {
      readonly cpu_stats: { readonly cpu_usage: { readonly total_usage: number } };
      readonly memory_stats: { readonly usage: number };
    };
    const cpu = stats.cpu_stats.cpu_usage.total_usage / 1e6;
    return { cpu, memory: stats.memory_stats.usage / 1e6, time: Date.now() };
  };
  const before = await Promise.all(members.map(statsOf));
  await work();
  for (const [index, member] of members.entries()) {
    const { cpu, memory, time } = await statsOf(member);
    const share = (100 * (cpu - before[index]!.cpu)) / (time - before[index]!.time);
    const status = readFileSync(`${await processOf(member)}/status`, "utf8");
    const own = (Number(/RssAnon:\s*(\d+)/.exec(status)![1]) * 1024) / 1e6;
    process.stderr.write(
      `${what}, ${member}: ${share.toFixed(1)} % of a core, ${memory.toFixed(1)} MB, of which ${own.toFixed(1)} MB in the first process\n`,
    );
  }
}

test("with 100 more members, a file is right within a second of the agent knowing of a change", async () => {
  // Plain agents in one container, which probe rarely, cost a small part of 100 containers.
  const script = `for i in $(seq 100); do
    /usr/local/libexec/serf agent -node=crowd-$i -bind=$(hostname -i):$((8000 + i)) -rpc-addr=127.0.0.1:$((9000 + i)) \\
      -encrypt="$0" -retry-join="$1" -profile=wan -log-level=err -tag role=crowd -tag v=0 -tag endpoint=$(hostname -i):80 >/dev/null &
    sleep 0.2
  done; wait`;
  const { image } = await bed.configure({}).then(({ agents }) => agents.seed.container);
  const { address } = (await membersIn(bed.named("seed"))).find(
    ({ tags }) => tags["role"] === "seed",
  )!;
  const options = [
    "--name",
    crowd,
    "--network",
    bed.names.network,
    "--env",
    "GOMAXPROCS=1",
    "--entrypoint",
    "sh",
  ];
  await docker(
    ["run", "--detach", ...options, image, "-c", script, gossipKey, `${address}:7946`],
    60_000,
  );
  const rendered = `${await processOf("with-1")}/root${file}`;
  const lines = () => readFileSync(rendered, "utf8").match(/^crowd-.*/gm) ?? [];
  await expect.poll(lines, { timeout: 300_000, interval: 500 }).toHaveLength(100);
  await pause(15_000);
  await printCost("Idle", () => pause(30_000));

  const delays: number[] = [];
  const change = async (version: number) => {
    const tags = ["tags", "-rpc-addr=127.0.0.1:9001", "-set", `v=${version}`];
    await docker(["exec", crowd, "/usr/local/libexec/serf", ...tags], 60_000);
    await expect.poll(() => lines()[0], soon).toMatch(new RegExp(` ${version}$`));
    delays.push(
      statSync(rendered).ctimeMs - (await timeOf("with-1", "EventMemberUpdate: crowd-1")),
    );
  };
  const begun = Date.now();
  await printCost("With changes", async () => {
    for (let version = 1; version <= 3 * rounds; version++) await change(version);
  });
  process.stderr.write(`One change every ${Math.round((Date.now() - begun) / delays.length)} ms\n`);
  print("From the agent's log line to the file", delays);
  await docker(["rm", "--force", crowd]);
  expect(Math.max(...delays)).toBeLessThanOrEqual(1000);
});
