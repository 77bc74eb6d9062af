import { CopyingEngine } from "./copying.ts";
import { beforeEach, expect, test, vi } from "vitest";
import { whilePaused } from "../../../../../../lib/cluster/data/backup/writers.ts";
import { labels } from "../../../../support/cluster.ts";
import type { FakeContainer } from "../../../../support/fakeEngine.ts";
import { inspectedContainer } from "../../../../support/fakeEngine/forms.ts";
import { noClaim } from "../../../../../support/noClaim.ts";

const volumes = { "/data": "data" };

let engine: CopyingEngine;
beforeEach(() => {
  engine = new CopyingEngine();
  engine.addContainer("copier", { volumes, labels: { "serf.copier": "true" } });
});

const states = () => Object.fromEntries(engine.containers.map(({ name, state }) => [name, state]));

const copyWhile = (change: () => unknown) =>
  whilePaused([{ engine, volumes: ["data", "logs"], image: "image" }], noClaim, () =>
    Promise.resolve().then(() => void change()),
  );

/** Changes what the engine reports of a container from now on. */
function report(container: FakeContainer, edit: (found: Inspected) => object): void {
  engine.answers[`GET /containers/${container.id}/json`] = () =>
    edit(inspectedContainer(engine, container));
}

type Inspected = ReturnType<typeof inspectedContainer>;

test("every running container that can write to a volume is paused for the copy, and no other", async () => {
  engine.addContainer("db", { volumes });
  engine.addContainer("shipper", { volumes: { "/logs": "logs" } });
  engine.addContainer("unrelated", { volumes: { "/data": "other" } });
  engine.addContainer("stopped", { volumes, state: "exited" });
  engine.addContainer("pausedByUser", { volumes, state: "paused" });
  report(engine.addContainer("reader", { volumes }), (found) => ({
    ...found,
    Mounts: found.Mounts.map((mount) => ({ ...mount, RW: false })),
  }));
  const before = states();
  let during: unknown;
  await copyWhile(() => (during = states()));
  expect(during).toEqual({ ...before, db: "paused", shipper: "paused" });
  expect(states()).toEqual(before);
});

test("the stack's scheduler is paused before a job that it could start", async () => {
  const scheduler = { ...labels, "serf.role": "clock" };
  engine.addContainer("job", { volumes, labels: { ...labels, "serf.role": "job" } });
  engine.addContainer("scheduler", { labels: scheduler });
  engine.addContainer("foreign", { labels: { ...scheduler, "serf.stack": "other" } });
  const pause = vi.spyOn(engine, "pause");
  await copyWhile(() => undefined);
  expect(pause.mock.calls).toEqual([["scheduler"], ["job"]]);
});

test("the writers are resumed if the copy fails", async () => {
  const db = engine.addContainer("db", { volumes });
  const fail = () => {
    throw new Error("no space left");
  };
  await expect(copyWhile(fail)).rejects.toThrow("no space left");
  expect(db.state).toBe("running");
});

test("nothing is copied if a writer cannot be paused, and the others are resumed", async () => {
  const first = engine.addContainer("first", { volumes });
  engine.addContainer("second", { volumes });
  const pause = engine.pause.bind(engine);
  vi.spyOn(engine, "pause").mockImplementation((id) =>
    id === "first" ? pause(id) : expect.unreachable("no ptrace"),
  );
  await expect(copyWhile(() => expect.unreachable())).rejects.toThrow(
    /second cannot be paused.*no ptrace/,
  );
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
  const db = engine.addContainer("db", { volumes, state });
  await expect(copyWhile(() => change(db))).rejects.toThrow(
    "db ran during the copy, so no backup was written",
  );
});

test.each(["running", "exited"] as const)("nor if there is a new one that is %s", async (state) => {
  await expect(copyWhile(() => engine.addContainer("new", { volumes, state }))).rejects.toThrow(
    "new ran during the copy",
  );
});

test("Pulumi may create a container and remove a stopped one meanwhile", async () => {
  const previous = engine.addContainer("previous", { volumes, state: "exited" });
  const replace = () => [
    remove(previous),
    engine.addContainer("next", { volumes, state: "created" }),
  ];
  await expect(copyWhile(replace)).resolves.toBeUndefined();
});

test("a writer may exit while it is being paused", async () => {
  const job = engine.addContainer("job", { volumes });
  vi.spyOn(engine, "pause").mockImplementation(() => {
    job.state = "exited";
    throw new Error("cannot join PID of a non running container");
  });
  await expect(copyWhile(() => undefined)).resolves.toBeUndefined();
});
