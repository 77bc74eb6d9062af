// The decisions of `restore --in-place`. test/live/engine/data/restoreInPlace.test.ts has what happens to the files.
import { backupFile, CopyingEngine } from "../lib/cluster/data/backup/copying.ts";
import { invoke } from "../../support/invoke.ts";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import { noClaim } from "../../support/noClaim.ts";
import "../../../cli/restore.ts";
import { findUnhealthy } from "../../../lib/apps/siteHealth.ts";
import type { Engines } from "../../../lib/docker/engine.ts";
import { copierLabel } from "../../../lib/naming/labels.ts";
import { labels as stackLabels } from "../support/cluster.ts";
import { memberIn, runAgent } from "../support/fakeMembers.ts";
import { type FakeContainer, refusal } from "../support/fakeEngine.ts";
import { stateOf, types } from "../support/mocks.ts";
import { setTerminal } from "../support/terminal.ts";

vi.mock(import("../../../lib/apps/release/lock.ts"), () => ({
  betweenChanges: <T>(_: unknown, work: (claim: typeof noClaim) => Promise<T>) => work(noClaim),
}));
vi.mock(import("../../../cli/backup/attributesImage.ts"), () => ({
  attributesImage: () => Promise.resolve("attributes"),
}));
vi.mock(import("../../../lib/apps/siteHealth.ts"));
vi.mock("node:readline/promises", () => ({
  createInterface: () => ({ question: () => Promise.resolve("no"), close: vi.fn() }),
}));
// A restore that a test has killed would never remove its listeners.
vi.mock(import("../../../lib/system/interruptible.ts"), () => ({
  interruptible: <T>(work: (signal: AbortSignal) => Promise<T>) =>
    work(new AbortController().signal),
}));

const labels = { ...stackLabels, "serf.state": "own" };
const resources = [{ ...stateOf([[types.provider, "default-engine", {}]])[0]!, id: "own" }];
const volume = "serf-test-db-1-data";
const groups = { db: { count: 1, app: { image: "db:1", port: 5432, volumes: { data: "/data" } } } };
const manifest = { format: 1, group: "db", volumes: [{ name: "db-1-data", group: "db" }] } as const;

let engine: CopyingEngine;
let file: string;
/** The actions of the program that changes the volumes. */
let actions: string[];

function addUser(name: string, role: string, fields: Partial<FakeContainer> = {}, on = engine) {
  const own = { "serf.role": role, "serf.group": name, "serf.member": `serf-test-${name}-1` };
  const volumes = { "/data": volume };
  return on.addContainer(name, {
    labels: { ...labels, ...own },
    restartPolicy: "always",
    volumes,
    ...fields,
  });
}

beforeEach(async () => {
  [engine, actions] = [new CopyingEngine(), []];
  const create = engine.answers["POST /containers/create"]!;
  engine.answers["POST /containers/create"] = (request) => {
    const isForJournal = JSON.stringify(request.body).includes("/journal");
    if (!isForJournal)
      actions.push(...((request.body as { Cmd?: string[] }).Cmd?.slice(0, 1) ?? []));
    return create(request);
  };
  engine.fill(volume, { rows: "damaged" }, labels);
  addUser("db", "app");
  file = await backupFile(manifest, { "db-1-data/rows": "saved" });
  vi.mocked(findUnhealthy).mockResolvedValue([]);
});

const restore = (args = ["--in-place", "--yes"], engines: Engines = [engine]) =>
  invoke("restore", ["db", file, ...args], {
    engines,
    resources,
    config: { groups, protect: true },
  });

const states = () =>
  engine.containers
    .filter(({ labels }) => !("serf.restore" in labels))
    .map(
      ({ name, state, restartPolicy, missingNetworks }) =>
        `${name} ${state} ${missingNetworks?.size ? "blocked" : restartPolicy}`,
    );

async function expectRefusal(result: Promise<number>, message: string): Promise<void> {
  await expect(result).rejects.toThrow(message);
  expect(engine.changes).toEqual([]);
}

test("without the option the refusal names it, and without a terminal it needs --yes", async () => {
  await expectRefusal(restore([]), "add --in-place");
  await expectRefusal(restore(["--yes"]), "--yes needs --in-place");
  await expectRefusal(restore(["--in-place"]), `db ${file} --in-place --yes\` does not ask.`);
  expect(engine.printed.join()).toContain("Stopped meanwhile: db.");
});

test("a restore that the user declines is no success", async () => {
  setTerminal(true);
  expect(await restore(["--in-place"])).toBe(1);
  expect(engine.changes).toEqual([]);
});

test("a damaged backup stops nothing", async () => {
  writeFileSync(file, readFileSync(file).subarray(0, -5));
  await expectRefusal(restore(), "is not a complete backup");
});

test("nothing can start a user of the volume meanwhile, and afterwards all is as it was", async () => {
  addUser("report", "job", { restartPolicy: "no" });
  addUser("rejected", "app", { state: "exited", restartPolicy: "no" });
  addUser("clock", "clock", { volumes: {} });
  addUser("web", "app", { volumes: {} });
  let during: string[] = [];
  engine.duringCopy = () => (during = states());
  expect(await restore()).toBe(0);
  expect(during.slice(0, 5)).toEqual([
    "db exited blocked",
    "report exited blocked",
    "rejected exited blocked",
    "clock exited blocked",
    "web running always",
  ]);
  expect(engine.changes.find((change) => change.endsWith("/stop"))).toContain("clock");
  expect(states()).toEqual([
    "db running always",
    "report exited no",
    "rejected exited no",
    "clock running always",
    "web running always",
  ]);
  expect(actions).toEqual(["save", "set-aside", "-", "sync", "discard"]);
  expect(engine.data).toEqual({ [volume]: { rows: "saved" } });
  expect(readdirSync(dirname(file)).join()).toMatch(/^db-before-restore-\w+\.tar\.gz,db\.tar\.gz$/);
});

test("the job scheduler keeps running unless a job uses the volume", async () => {
  addUser("clock", "clock", { volumes: {} });
  await restore();
  expect(engine.changes.join()).not.toContain("clock");
});

test.each([
  ["runs", { restartPolicy: "no" }],
  ["would start with Docker", { state: "exited" }],
] as const)("somebody else's container that %s is refused", async (_, fields) => {
  addUser("guest", "app", { labels: {}, ...fields });
  await expectRefusal(restore(), "guest uses a volume of db, but is not a container of this stack");
});

test.each([
  ["out", ["save", "put-back"]],
  ["in", ["save", "set-aside", "-", "put-back"]],
])("if the copy %s fails, the group runs on its previous data", async (failing, expected) => {
  engine.duringCopy = (direction) => {
    if (direction === failing) throw new Error("no space left");
  };
  const message = await restore().catch(String);
  expect(message).toContain("no space left. db has the data that it had before the restore.");
  expect(/its copy, \S+db-before-restore/.test(String(message))).toBe(failing === "in");
  expect(actions).toEqual(expected);
  expect(states()).toEqual(["db running always"]);
  expect(Object.keys(engine.data)).toEqual([volume]);
});

test("the restore is undone if somebody starts a user of the volume meanwhile", async () => {
  engine.duringCopy = (direction) => {
    if (direction === "in") engine.containers[0]!.state = "running";
  };
  await expect(restore()).rejects.toThrow("db ran during the copy, so nothing was restored");
  expect(actions.at(-1)).toBe("put-back");
});

test("no file is moved under a user that has started since the present data was saved", async () => {
  const printed = vi.mocked(console.log).getMockImplementation()!;
  vi.mocked(console.log).mockImplementation((line: string) => {
    if (line.startsWith("Restoring")) engine.containers[0]!.state = "running";
    printed(line);
  });
  await expect(restore()).rejects.toThrow("db ran during the copy, so nothing was restored");
  expect(actions).toEqual(["save", "put-back"]);
});

test("if the previous data cannot be put back, nothing starts until a later command has done that", async () => {
  engine.duringCopy = (direction) => {
    if (direction === "out") return;
    engine.answers["POST /containers/copier/start"] = refusal(500, "disk is full");
    throw new Error("no space left");
  };
  await expect(restore()).rejects.toThrow(/could not clean up.*disk is full/);
  expect(states()).toEqual(["db exited blocked"]);
  Reflect.deleteProperty(engine.answers, "POST /containers/copier/start");
  await expect(restore([])).rejects.toThrow("is in use");
  expect(actions.at(-1)).toBe("put-back");
  expect(engine.printed.join()).toContain("A restore was interrupted. db has the data that it had");
});

test("a restore that is killed before any of its changes ends with the data that the next command names", async () => {
  const request = engine.client.request.bind(engine.client);
  let [changesLeft, kill] = [Infinity, (): void => undefined];
  vi.spyOn(engine.client, "request").mockImplementation((sent) =>
    sent.method === "GET" || changesLeft-- > 0 ? request(sent) : new Promise(() => kill()),
  );
  const outcomes = new Set<string>();
  for (let killedAt = 0, hasEnded = false; !hasEnded; killedAt++) {
    [changesLeft, actions.length, engine.printed.length] = [killedAt, 0, 0];
    file = await backupFile(manifest, { "db-1-data/rows": "saved" });
    const killed = new Promise<void>((resolve) => (kill = resolve));
    hasEnded = (await Promise.race([restore(), killed])) === 0;
    const isDecided = engine.volumes.some(({ name }) => name.endsWith(".restore-new"));
    const isNew = isDecided || actions.includes("discard");
    const isIncomplete = actions.includes("set-aside") && !isNew;
    if (isIncomplete) expect(states()[0], `killed at ${killedAt}`).toBe("db exited blocked");
    changesLeft = Infinity;
    // Whoever takes the lock over removes the helpers of its last holder.
    engine.containers = engine.containers.filter(({ labels }) => !(copierLabel in labels));
    await expect(restore([])).rejects.toThrow("is in use");

    const at = `killed at change ${killedAt}`;
    expect(actions, at).not.toContain(isNew ? "put-back" : "discard");
    if (actions.includes("set-aside"))
      expect(actions.at(-1), at).toBe(isNew ? "discard" : "put-back");
    expect(states(), at).toEqual(["db running always"]);
    expect(Object.keys(engine.data), at).toEqual([volume]);
    const [, outcome] = /interrupted\. db has the data (of|that)/.exec(engine.printed.join()) ?? [];
    if (outcome !== undefined) expect(outcome, at).toBe(isNew ? "of" : "that");
    outcomes.add(outcome ?? "none");
  }
  expect(outcomes).toEqual(new Set(["none", "that", "of"]));
});

test("an app that is not healthy on the restored data is an error, which ends with the undo command", async () => {
  vi.mocked(findUnhealthy).mockResolvedValue(["db-1 does not answer."]);
  await expect(restore()).rejects.toThrow(
    /^db-1 does not answer\.\ndb keeps the data of .* To go back, run .*db-before-restore/,
  );
  expect(vi.mocked(findUnhealthy).mock.lastCall![0]).toMatchObject([
    { id: "db-1", check: { port: 5432 } },
  ]);
  expect(engine.printed.at(-1)).toContain("To go back, run");
});

test("a volume that the backup lacks is named before the question", async () => {
  engine.containers[0]!.volumes["/logs"] = engine.addVolume("serf-test-db-1-logs", labels).name;
  await expectRefusal(restore(["--in-place"]), "Nothing was restored.");
  expect(engine.printed.join()).toContain(
    "It lacks serf-test-db-1-logs, where the present data stays.",
  );
});

test("a backup from an engine that the member has left is refused", async () => {
  const [a, b] = [new CopyingEngine("a"), new CopyingEngine("b")];
  addUser("db", "app", {}, b);
  const volumes = [{ name: "db-1-data", group: "db" }];
  file = await backupFile({ format: 1, group: "db", engine: "a", volumes }, {});
  await expect(restore(undefined, [a, b])).rejects.toThrow(`${volume} is on the engine b now`);
  expect([...a.changes, ...b.changes]).toEqual([]);
});

test("a killed restore is left alone while the stack has containers of another state", async () => {
  const journal = { id: "1", group: "db", outcome: "old", parts: [] };
  engine.addVolume("serf-test.restore-old", { "serf.restore": JSON.stringify(journal) });
  engine.addContainer("seed", { labels: { ...stackLabels, "serf.role": "seed" } });
  await expectRefusal(restore(), "Another state's restore of this stack has not ended");
});

test("a killed restore of state format 8 ends with the restart policy that it has turned off", async () => {
  const db = Object.assign(engine.containers[0]!, { state: "exited", restartPolicy: "no" });
  const users = [{ id: db.id, wasRunning: true, restartsAlways: true }];
  const parts = [{ replaced: [volume], added: [], users }];
  const journal = { id: "1", group: "db", outcome: "old", parts };
  engine.addVolume("serf-test.restore-old", { "serf.restore": JSON.stringify(journal) });
  await expect(restore([])).rejects.toThrow("is in use");
  expect(states()).toEqual(["db running always"]);
});

test("a member with a workload is alive again when the command ends", async () => {
  const member = (role: string) => ({ ...labels, "serf.role": role, "serf.group": "db" });
  const db = Object.assign(engine.containers[0]!, {
    labels: { ...member("joiner"), "serf.workload": "db:1" },
    addresses: { cluster: "172.30.0.3" },
    run: () => "",
  });
  const seed = engine.addContainer("seed", {
    labels: member("seed"),
    addresses: { cluster: "172.30.0.2" },
  });
  let status: "leaving" | "alive" = "leaving";
  runAgent(seed, () => [memberIn(seed), { ...memberIn(db), status }]);
  runAgent(db, () => []).on["join"] = ({ answer }) => {
    status = "alive";
    answer("", { Num: 2 });
  };
  expect(await restore()).toBe(0);
  expect(status).toBe("alive");
});
