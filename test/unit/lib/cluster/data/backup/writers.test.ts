import { CopyingEngine } from "./copying.ts";
import { beforeEach, expect, test } from "vitest";
import { whilePaused } from "../../../../../../lib/cluster/data/backup/writers.ts";
import { labels } from "../../../../support/cluster.ts";
import { type FakeContainer, refusal } from "../../../../support/fakeEngine.ts";
import { inspectedContainer } from "../../../../support/fakeEngine/forms.ts";

const volumes = { "/data": "data" };

let engine: CopyingEngine;
beforeEach(() => {
  engine = new CopyingEngine();
  engine.addWriter("copier", { volumes });
});

const states = () => Object.fromEntries(engine.containers.map(({ name, state }) => [name, state]));

const copyWhile = (change: () => unknown) =>
  whilePaused(engine, ["data", "logs"], "copier", () =>
    Promise.resolve().then(() => void change()),
  );

/** Changes what the engine reports of a container from now on. */
function report(container: FakeContainer, edit: (found: Inspected) => object): void {
  engine.answers[`GET /containers/${container.id}/json`] = () =>
    edit(inspectedContainer(engine, container));
}

type Inspected = ReturnType<typeof inspectedContainer>;

test("every running container that can write to a volume is paused for the copy, and no other", async () => {
  engine.addWriter("db", { volumes });
  engine.addWriter("shipper", { volumes: { "/logs": "logs" } });
  engine.addWriter("unrelated", { volumes: { "/data": "other" } });
  engine.addWriter("stopped", { volumes, state: "exited" });
  engine.addWriter("pausedByUser", { volumes, state: "paused" });
  report(engine.addWriter("reader", { volumes }), (found) => ({
    ...found,
    Mounts: found.Mounts.map((mount) => ({ ...mount, RW: false })),
  }));
  const before = states();
  let during: unknown;
  expect(await copyWhile(() => (during = states()))).toBe(true);
  expect(during).toEqual({ ...before, db: "paused", shipper: "paused" });
  expect(states()).toEqual(before);
});

test("the stack's scheduler is paused before a job that it could start", async () => {
  const scheduler = { ...labels, "serf.role": "clock" };
  engine.addWriter("job", { volumes, labels: { ...labels, "serf.role": "job" } });
  engine.addWriter("scheduler", { labels: scheduler });
  engine.addWriter("foreign", { labels: { ...scheduler, "serf.stack": "other" } });
  await copyWhile(() => undefined);
  expect(engine.changes.filter((change) => change.endsWith("/pause"))).toEqual([
    "POST /containers/scheduler/pause",
    "POST /containers/job/pause",
  ]);
});

test("the writers are resumed if the copy fails", async () => {
  const db = engine.addWriter("db", { volumes });
  const fail = () => {
    throw new Error("no space left");
  };
  await expect(copyWhile(fail)).rejects.toThrow("no space left");
  expect(db.state).toBe("running");
});

test("nothing is copied if a writer cannot be paused, and the others are resumed", async () => {
  const first = engine.addWriter("first", { volumes });
  engine.addWriter("second", { volumes });
  engine.answers["POST /containers/second/pause"] = refusal(400, "no freezer");
  await expect(copyWhile(() => expect.unreachable())).rejects.toThrow("no freezer");
  expect(first.state).toBe("running");
});

const remove = (db: FakeContainer) => engine.containers.splice(engine.containers.indexOf(db), 1);

const runOnce = (db: FakeContainer) =>
  report(db, (found) => ({
    ...found,
    State: { ...found.State, StartedAt: "2030-01-01T00:00:00Z" },
  }));

test.each<[string, FakeContainer["state"], (db: FakeContainer) => unknown]>([
  ["is resumed", "running", (db) => (db.state = "running")],
  ["is stopped, for which Docker resumes it", "running", (db) => (db.state = "exited")],
  ["is removed while it is paused", "running", remove],
  ["is restarted", "restarting", (db) => (db.state = "running")],
  ["starts", "created", (db) => (db.state = "running")],
  ["starts and exits", "exited", runOnce],
])("the copy does not count if a writer %s", async (_, state, change) => {
  const db = engine.addWriter("db", { volumes, state });
  await expect(copyWhile(() => change(db))).rejects.toThrow(
    "db ran during the copy, so no backup was written",
  );
});

test.each(["running", "exited"] as const)("nor if there is a new one that is %s", async (state) => {
  await expect(copyWhile(() => engine.addWriter("new", { volumes, state }))).rejects.toThrow(
    "new ran during the copy",
  );
});

test("Pulumi may create a container and remove a stopped one meanwhile", async () => {
  const previous = engine.addWriter("previous", { volumes, state: "exited" });
  const replace = () => [remove(previous), engine.addWriter("next", { volumes, state: "created" })];
  expect(await copyWhile(replace)).toBe(true);
});

test("a writer that stays paused is reported, and the others are resumed", async () => {
  engine.addWriter("first", { volumes });
  engine.addWriter("second", { volumes });
  engine.answers["POST /containers/first/unpause"] = refusal(400, "frozen");
  expect(await copyWhile(() => undefined)).toBe(false);
  expect(states()).toMatchObject({ first: "paused", second: "running" });
  expect(engine.printed.join()).toContain("`docker unpause first`");
});
