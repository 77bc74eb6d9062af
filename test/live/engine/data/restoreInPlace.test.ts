import { invoke } from "../../../support/invoke.ts";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import "../../../../cli/backup.ts";
import "../../../../cli/restore.ts";
import { withDataLock } from "../../../../lib/cluster/data/dataLock.ts";
import { readJournal } from "../../../../lib/cluster/data/backup/journal.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { listVolumes } from "../../../../lib/docker/inventory.ts";
import { tryReadFile } from "../../../../lib/system/optionalFiles.ts";
import { pause } from "../../../../lib/system/run.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { attributesImage } from "../../support/backups.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { fieldOf } from "../../support/inspect.ts";
import { removeRemains } from "../../support/project.ts";
import { temporaryFolder } from "../../support/stack.ts";

// `restore --in-place`, with an app that logs at each start what its two volumes have. The tests run in order.

const randomSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(randomSeed);
const stack = "e2e-in-place";
const prefix = `serf-${stack}`;
const folder = temporaryFolder();
const [db, worker, web] = ["db", "worker", "web"].map((group) => `${prefix}-${group}-1-app`) as [
  string,
  string,
  string,
];
const mounts = [`--volume=${prefix}-db-1-a:/a`, `--volume=${prefix}-db-0-b:/b`, "--network=none"];
const labels = ["--label=serf.project=serf", `--label=serf.stack=${stack}`];
const groups = {
  db: { count: 1, app: { image: "db:1", volumes: { a: "/a" }, sharedVolumes: { b: "/b" } } },
  worker: { count: 1, app: { image: "worker:1", sharedVolumes: { "db/b": "/b" } } },
};
const given = { stack, engines: [clientEngine()] as const, config: { groups } };

const digest = `{ find /a /b | sort | xargs stat -c '%n %a %u:%g'; find /a /b -type f | sort | xargs cat; } | md5sum`;

const inVolumes = async (script: string) =>
  (
    await docker(["run", "--rm", ...mounts, await busyboxImage(), "sh", "-c", script], 120_000)
  ).trim();

/** The two versions of the data, which have some names in common. */
const versions: { readonly file: string; readonly digest: string }[] = [];

const presentVersion = async () => {
  const found = await inVolumes(digest);
  return versions.findIndex(({ digest }) => digest === found);
};

const newFile = () => join(folder, `${randomUUID()}.tar.gz`);

function capturePrinted(): string[] {
  const printed: string[] = [];
  for (const stream of ["log", "error"] as const)
    vi.spyOn(console, stream).mockImplementation((line: string) => printed.push(line));
  return printed;
}

beforeAll(async () => {
  await removeRemains(stack);
  for (const volume of ["db-1-a", "db-0-b"])
    await docker(["volume", "create", ...labels, `${prefix}-${volume}`]);
  for (const version of [0, 1]) {
    await inVolumes(`for volume in /a /b; do cd $volume; rm -rf ./*; mkdir folder
      for n in $(seq 300); do echo ${version} > both$n; echo > only${version}-$n; done
      head -c 4000000 /dev/urandom > folder/large; chown 7${version} .; chmod 7${version}0 .; done`);
    const file = join(folder, `${version}.tar.gz`);
    expect(await invoke("backup", ["db", file], given)).toBe(0);
    versions.push({ file, digest: await inVolumes(digest) });
  }
  const image = await busyboxImage();
  const idle = "sleep 86400 & wait";
  const start = (name: string, group: string, options: readonly string[], script: string) =>
    docker(
      [
        ...["run", "--detach", "--restart=always", `--name=${name}`, ...labels, ...options],
        ...["--label=serf.state=state", "--label=serf.role=app", `--label=serf.group=${group}`],
        ...[image, "sh", "-c", `trap exit TERM; ${script}`],
      ],
      120_000,
    );
  await start(db, "db", mounts, `${digest}; ${idle}`);
  await start(worker, "worker", mounts.slice(1), idle);
  await start(web, "web", mounts.slice(2), idle);
});

afterEach(() => vi.restoreAllMocks());
afterAll(() => removeRemains(stack));

/** The state whose identity the containers have. */
const deployed = {
  ...given,
  resources: [
    {
      urn: "urn:pulumi:s::serf::pulumi:providers:docker::default-engine",
      type: "pulumi:providers:docker",
      id: "state",
    },
  ],
};

async function expectRunningAgain(): Promise<void> {
  for (const name of [db, worker]) {
    expect(await fieldOf(name, "State.Status")).toBe("running");
    expect(await fieldOf(name, "HostConfig.RestartPolicy.Name")).toBe("always");
  }
  expect(await readJournal(given.engines, prefix)).toBeUndefined();
  const users = await docker([
    "ps",
    "--all",
    "--format={{.Names}}",
    `--filter=volume=${prefix}-db-0-b`,
  ]);
  expect(users.trim().split("\n").sort()).toEqual([db, worker]);
}

async function expectOnlyWholeStarts(): Promise<void> {
  const startedOn = new Set((await docker(["logs", db])).trim().split("\n"));
  expect(startedOn).toEqual(new Set(versions.map(({ digest }) => digest)));
}

test("only the users of the volumes stop, and the printed command goes back", async () => {
  const printed = capturePrinted();
  const startedAt = await fieldOf(web, "State.StartedAt");
  expect(await invoke("restore", ["db", versions[0]!.file, "--in-place", "--yes"], deployed)).toBe(
    0,
  );
  expect(await presentVersion()).toBe(0);
  await expectRunningAgain();
  expect(await fieldOf(web, "State.StartedAt")).toBe(startedAt);

  const [, back] = /To go back, run `npm run restore -- (.+?)`/.exec(printed.join("\n"))!;
  expect(await invoke("restore", [...back!.split(" "), "--yes"], deployed)).toBe(0);
  expect(await presentVersion()).toBe(1);
});

async function startProcess(args: readonly string[], variables = {}) {
  const script = join(import.meta.dirname, "restoring.ts");
  return spawn(process.execPath, [script, stack, await attributesImage(), ...args], {
    stdio: ["pipe", "pipe", "inherit"],
    env: { ...process.env, ...variables },
  });
}

/**
 * @param change the number of the request after which the process is killed, within the next moments. Default: it is not.
 * @returns how many requests it has sent.
 */
async function runProcess(args: readonly string[], change = Infinity): Promise<number> {
  const child = await startProcess(args);
  const closed = once(child, "close");
  const delay = random() ** 2 * 400;
  let changes = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    if (line.startsWith("change ") && ++changes === change)
      setTimeout(() => child.kill("SIGKILL"), delay);
  }
  const [code, signal] = (await closed) as unknown[];
  expect(signal === "SIGKILL" || code === 0).toBe(true);
  return changes;
}

/** What Docker does when it starts, and a person who finds the site down. */
async function tryToStart(): Promise<void> {
  for (const name of [db, worker]) {
    await docker(["start", name], 60_000).catch((error: unknown) => {
      expect(String(error)).toContain("to-end-the-restore-run-up");
    });
  }
}

test(`a restore that is killed leaves the old data or the new, and the next command says which (SERF_RANDOM_SEED=${randomSeed})`, async () => {
  const restore = (version: number, change?: number) =>
    runProcess(["restore", versions[version]!.file, newFile()], change);
  const changes = await restore(0);
  const seen = new Set<string>();
  const rounds = 16;
  for (let round = 0; round < rounds; round++) {
    const old = await presentVersion();
    // Each round has its share of the restore.
    await restore(1 - old, 1 + Math.floor(((round + random()) / rounds) * changes));
    await tryToStart();
    // What `docker volume prune` would do to this stack.
    const unused = (await listVolumes(clientEngine(), true)).map(({ name }) => name);
    for (const name of unused.filter((name) => name.startsWith(`${prefix}.`)))
      await docker(["volume", "rm", name]);
    const isMixed = (await presentVersion()) === -1;
    if (random() < 0.5) {
      await runProcess([], 1 + Math.floor(random() * 10));
      await tryToStart();
    }

    const journal = await readJournal(given.engines, prefix);
    const printed = capturePrinted();
    expect(await invoke("backup", ["db", newFile()], deployed)).toBe(0);
    vi.restoreAllMocks();
    const present = await presentVersion();
    expect([0, 1]).toContain(present);
    await expectRunningAgain();
    if (journal === undefined) continue;
    const data =
      present === old ? "that it had before the restore" : `of ${versions[present]!.file}`;
    expect(printed.join("\n")).toContain(`A restore was interrupted. db has the data ${data}.`);
    seen.add(journal.outcome).add(isMixed ? "mixed" : "whole");
  }
  expect([...seen].sort()).toEqual(["mixed", "new", "old", "whole"]);
  await expectOnlyWholeStarts();
}, 900_000);

/** Stalls a process before a request, lets another one take the lock over, and wakes the first. */
async function stall(args: readonly string[], change: number, meanwhile: () => Promise<void>) {
  const child = await startProcess(args, { STALL_AT: String(change) });
  const closed = once(child, "close");
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    if (
      line.startsWith("change ") &&
      lines.filter((line) => line.startsWith("change ")).length === change - 1
    )
      await runProcess([])
        .then(meanwhile)
        .finally(() => child.stdin.end());
    lines.push(line);
  }
  const [code] = (await closed) as unknown[];
  if (code !== 0) expect(lines.at(-1)).toContain("has lost the stack's lock");
  return code;
}

/** @returns the numbers of some of a process's requests, spread over all. */
function moments(changes: number, rounds: number): number[] {
  const count = Math.min(changes, Number(process.env["SERF_WALK_STEPS"] ?? rounds));
  return Array.from(
    { length: count },
    (_, round) => 1 + Math.floor(((round + random()) / count) * changes),
  );
}

test(`a restore that has lost the lock changes no data, and its exit code is true (SERF_RANDOM_SEED=${randomSeed})`, async () => {
  const changes = await runProcess(["restore", versions[0]!.file, newFile()]);
  for (const change of moments(changes, 12)) {
    const wanted = 1 - (await presentVersion());
    let settled = -1;
    const code = await stall(["restore", versions[wanted]!.file, newFile()], change, async () => {
      settled = await presentVersion();
    });
    expect([0, 1], `request ${change}`).toContain(settled);
    expect(await presentVersion(), `request ${change}`).toBe(settled);
    if (code === 0) expect(settled).toBe(wanted);
    // A request to stop one may have been under way, which is why the error advises an `up`.
    if (code !== 0) await docker(["start", db, worker], 60_000);
    await expectRunningAgain();
  }
  await expectOnlyWholeStarts();
}, 1_800_000);

test.each([
  ["out", /\0cp\0.+\0-\0$/],
  ["in", /\0cp\0-\0/],
])(
  "a restore that stalls in its copy %s is taken over once that has ended",
  async (_, copy) => {
    const old = await presentVersion();
    const child = await startProcess(["restore", versions[1 - old]!.file, newFile()], {
      STALL_AT: "Infinity",
    });
    const closed = once(child, "close");
    child.stdout.resume();
    const read = (path: string) => tryReadFile(`/proc/${path}`) ?? "";
    const clients = () => read(`${child.pid!}/task/${child.pid!}/children`).trim().split(" ");
    await vi.waitUntil(() => clients().some((pid) => copy.test(read(`${pid}/cmdline`))), {
      timeout: 120_000,
      interval: 2,
    });
    child.kill("SIGSTOP");
    await pause(3000);
    const successor = runProcess([]);
    await Promise.race([successor, pause(20_000)]).finally(() => child.kill("SIGCONT"));
    await successor;
    const [code] = (await closed) as unknown[];
    expect(code === 0 ? [1 - old] : [0, 1]).toContain(await presentVersion());
    await expectRunningAgain();
    await expectOnlyWholeStarts();
  },
  300_000,
);

test(`a backup that has lost the lock holds nobody, and has a file only if it succeeds (SERF_RANDOM_SEED=${randomSeed})`, async () => {
  const changes = await runProcess(["backup", newFile()]);
  for (const change of moments(changes, 5)) {
    const file = newFile();
    const code = await stall(["backup", file], change, async () => {
      expect(await docker(["top", db, "-o", "pid,state"])).not.toMatch(/ t$/m);
    });
    expect(readdirSync(folder).filter((name) => name.startsWith(basename(file)))).toEqual(
      code === 0 ? [basename(file)] : [],
    );
    await expectRunningAgain();
  }
}, 900_000);

test("a killed backup resumes the writers and removes its file, and a destroy removes its helpers", async () => {
  const file = newFile();
  const filesOf = () => readdirSync(folder).filter((name) => name.startsWith(basename(file)));
  const states = () => docker(["top", db, "-o", "pid,state"]);
  // After two helpers for the pauses, the attributes and the manifest, and so after the copy.
  const child = await startProcess(["backup", file], { STALL_AT: "9" });
  await expect.poll(filesOf, { timeout: 120_000 }).toHaveLength(1);
  expect(await states()).toMatch(/ t$/m);
  child.kill("SIGKILL");
  await expect.poll(filesOf, { timeout: 30_000 }).toEqual([]);
  await expect.poll(states, { timeout: 30_000 }).not.toMatch(/ t$/m);
  await withDataLock(
    { labels: labelsOf("serf", stack), engines: given.engines, onWait: () => undefined },
    "destroy",
    () => Promise.resolve(),
  );
  await expectRunningAgain();
}, 300_000);
