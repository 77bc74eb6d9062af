import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findGo } from "../../../../cli/setup/tools/goToolchain.ts";
import { pause, run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";
import { walkSteps } from "../../support/walks.ts";
import { ScriptedStack } from "../apps/scripted.ts";

// A seeded random walk through changes of a site, under clients that never retry: from outside to `web`, and from another
// app to `api`, at 200 new connections a second, and to `db`. After every step:
// - exit code 0 means that the declared versions answer, and that a preview is empty;
// - after a failure, every name answers as before;
// - no request has failed, except to a group that the change is documented to interrupt;
// - nothing has been killed for memory.

const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(seed);

/** New connections a second to `api`. */
const rate = 200;

const stack = "e2e-plain-traffic";
const [port, reportPort, ...apiPorts] = [18_163, 18_164, 18_165, 18_166];
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);

const groups = ["web", "api", "db"] as const;
type Group = (typeof groups)[number];

interface AppState {
  readonly version: string;
  readonly count: number;
  /** See `traffic/main.go`. Default: none. */
  readonly fault?: string;
  readonly build?: string;
  readonly minUptime?: number;
  readonly checkCommand?: string;
  readonly aliases?: readonly string[];
  readonly ports?: readonly string[];
}

type Apps = Readonly<Record<Group, AppState>>;

let deployed: Apps = {
  web: { version: "0", count: 2 },
  api: { version: "0", count: 2 },
  db: { version: "0", count: 1, aliases: ["db_0"] },
};

function declare(apps: Apps): void {
  const common = { build: "./traffic", port: 8000, stopTimeout: 2 };
  const group = ({ version, count, fault = "", ...others }: AppState, own: object) => {
    const environment = { VERSION: version, FAULT: fault };
    const app = { ...common, command: ["serve"], environment, startTimeout: 15, ...own, ...others };
    return { count, app };
  };
  const calls = ["call", ":8000", `${rate}=http://api:8000/`, "20=http://db:8000/"];
  site.declare(
    {
      web: group(apps.web, { check: "/" }),
      api: group(apps.api, { internal: true }),
      db: group(apps.db, { internal: true, volumes: { data: "/data" } }),
      client: {
        count: 1,
        app: { ...common, internal: true, command: calls, after: ["api", "db"] },
      },
    },
    { balancer: { port, count: 2 } },
  );
}

/** How often each outcome has occurred. */
type Outcomes = Readonly<Record<string, number>>;

/** All connections to `api` since the first report. */
const load = { since: 0, connections: 0 };

/** What the clients have seen since the last call. */
async function takeReport(): Promise<Record<Group, Outcomes>> {
  const outside = await (await fetch(`http://127.0.0.1:${reportPort}/`)).json();
  const inside = JSON.parse(await site.get("client:8000")) as Record<string, Outcomes>;
  const { "127.0.0.1": web = {} } = outside as Record<string, Outcomes>;
  const { api = {}, db = {} } = inside;
  if (load.since === 0) load.since = Date.now();
  else for (const count of Object.values(api)) load.connections += count;
  return { web, api, db };
}

async function expectNoFailures(except: readonly Group[] = []): Promise<void> {
  const report = await takeReport();
  console.log(JSON.stringify(report));
  for (const group of groups.filter((group) => !except.includes(group))) {
    const failures = Object.entries(report[group]).filter(([text]) => !text.startsWith("version "));
    expect.soft(failures, `the failed requests to ${group}`).toEqual([]);
  }
}

async function expectDeployedVersions(): Promise<void> {
  await pause(1000);
  const report = await takeReport();
  for (const group of groups) {
    expect(Object.keys(report[group]), group).toEqual([`version ${deployed[group].version}`]);
  }
  for (const alias of deployed.db.aliases ?? []) {
    expect(await site.get(`${alias}:8000`), alias).toBe(deployed.db.version);
  }
}

interface Expected {
  /** The error of the `up`. Default: it succeeds. */
  readonly error?: RegExp;
  /** The groups whose requests may fail meanwhile. Default: none. */
  readonly interrupts?: readonly Group[];
}

async function change(
  changes: Partial<Record<Group, Partial<AppState>>>,
  { error, interrupts = [] }: Expected = {},
): Promise<void> {
  const changed = (group: Group) => ({ ...deployed[group], ...changes[group] });
  const apps = { web: changed("web"), api: changed("api"), db: changed("db") };
  declare(apps);
  const { code, output } = await site.pulumi.run("up", ...atOnce);
  expect(code === 0, output).toBe(error === undefined);
  if (error === undefined) {
    deployed = apps;
    await site.pulumi.succeed("preview", "--expect-no-changes");
  } else expect(output).toMatch(error);
  // Connections that were lost on the way fail only at their timeout.
  if (interrupts.length > 0) await pause(10_000);
  await expectNoFailures(interrupts);
}

/** The proxy notices a crash at its next check. From then on the other instance gets all connections. */
async function crashInstance(): Promise<void> {
  if (deployed.api.count < 2) await change({ api: { count: 2 } });
  const [instance = ""] = await site.running("api");
  const get = (path: string) =>
    docker(["exec", instance, "wget", "-qO-", `http://127.0.0.1:8000${path}`]).catch(() => "down");
  await get("/crash");
  await pause(3000);
  await expectNoFailures(["api"]);
  await expect.poll(() => get("/"), { timeout: 30_000 }).toBe(deployed.api.version);
  await expectNoFailures();
}

const slowly = (version: string) => ({ version, fault: "starts slowly" });

/** @param version is new at each step. */
const changes: Readonly<Record<string, (version: string) => Promise<void>>> = {
  "new versions": (version) => change({ web: { version }, api: { version } }),
  "a new database": (version) => change({ db: { version } }, { interrupts: ["db"] }),
  "another count": (version) => change({ api: { version, count: (deployed.api.count % 3) + 1 } }),
  "api never starts": (version) =>
    change(
      { web: { version }, api: { version, fault: "hangs" } },
      { error: /api-\d does not answer/ },
    ),
  "web exits while api starts": (version) =>
    change(
      { web: { version, fault: "exits later" }, api: slowly(version) },
      { error: /web-\d.* exited/ },
    ),
  "web fails while api starts": (version) =>
    change(
      { web: { version, fault: "fails later" }, api: slowly(version) },
      { error: /web-\d.* 500/ },
    ),
  "web exits after the switch": (version) =>
    change(
      { web: { version, fault: "exits later" }, api: { version } },
      { error: /web-\d.* exited/, interrupts: ["web"] },
    ),
  "api exits within its minUptime": (version) =>
    change({ api: { version, fault: "exits later", minUptime: 5 } }, { error: /api-\d exited/ }),
  "an alias": (version) => change({ db: { aliases: [`db_${version}`] } }),
  "an alias while a build fails": (version) =>
    change(
      { db: { aliases: [`db_${version}`] }, web: { build: "./broken" } },
      { error: /is broken/ },
    ),
  "an alias while another app fails": (version) =>
    change(
      { db: { aliases: [`db_${version}`] }, web: { version, fault: "hangs" } },
      { error: /web-\d does not answer/ },
    ),
  "api fails a check of its own name": (version) =>
    change(
      { api: { version, fault: "fails", checkCommand: "wget -qO- http://api:8000" } },
      { error: /api-\d fails its checkCommand/ },
    ),
  "ports, the highest first": async () => {
    const ports = deployed.api.ports?.length
      ? []
      : apiPorts.toReversed().map((host) => `${host}:8000`);
    await change({ api: { ports } }, { interrupts: ["api"] });
    await change({});
  },
  "a crash": crashInstance,
};

const processes: ChildProcess[] = [];
let killedForMemory = "";

beforeAll(async () => {
  project.writeImage("traffic", ["USER 0", "COPY traffic /", 'ENTRYPOINT ["/traffic"]']);
  project.writeImage("broken", ["RUN echo this build is $(echo broken) >&2 && false"]);
  const program = project.path("traffic", "traffic");
  const build = [
    "build",
    "-C",
    join(import.meta.dirname, "traffic"),
    "-buildvcs=false",
    "-o",
    program,
  ];
  const env = { ...process.env, CGO_ENABLED: "0" };
  await run((await findGo()).command, build, { env, timeout: 300_000 });
  declare(deployed);
  await site.pulumi.select();
  await site.pulumi.succeed("up", ...atOnce);
  const filters = ["--filter=event=oom", `--filter=label=serf.stack=${stack}`];
  const events = spawn("docker", ["events", ...filters]);
  events.stdout.on("data", (text: Buffer) => (killedForMemory += text.toString()));
  const calls = ["call", `127.0.0.1:${reportPort}`, `50=http://127.0.0.1:${port}/`];
  processes.push(events, spawn(program, calls, { stdio: "inherit" }));
  await eventually("The clients", 10_000, () => takeReport().catch(() => undefined));
}, 900_000);

afterAll(() => {
  for (const child of processes) child.kill();
});

/** Every kind of change once, in random order, and then again. */
function* shuffledKinds(): Generator<string, never> {
  for (;;) {
    const ranked = Object.keys(changes).map((kind) => ({ kind, rank: random() }));
    yield* ranked.sort((a, b) => a.rank - b.rank).map(({ kind }) => kind);
  }
}

const length = walkSteps(Object.keys(changes).length);
const kinds = shuffledKinds();
const steps = Array.from({ length }, (_, index) => [index + 1, kinds.next().value] as const);

test.each(steps)(
  `step %i with SERF_RANDOM_SEED=${seed}: %s`,
  { timeout: 300_000 },
  async (step, kind) => {
    await changes[kind]!(String(step));
    await expectDeployedVersions();
    expect(killedForMemory).toBe("");
  },
);

test("the clients have kept up their rate", async ({ annotate }) => {
  await expectNoFailures();
  const reached = load.connections / ((Date.now() - load.since) / 1000);
  await annotate(`${load.connections} connections to api, ${reached.toFixed(1)} a second`);
  expect(reached).toBeGreaterThan(0.95 * rate);
});
