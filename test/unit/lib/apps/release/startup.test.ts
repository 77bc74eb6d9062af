import { describe, expect, test } from "vitest";
import { release } from "../../../../../lib/apps/release/release.ts";
import type { Site } from "../../../../../lib/apps/release/site.ts";
import { type App, type Apps, Model } from "./model.ts";

// When a candidate that has exited gets another try, and what the error says if it does not.

const app = (version: number, more: Partial<App> = {}): App => ({
  version,
  after: [],
  count: 1,
  behaviour: "good",
  hasVolumes: false,
  ...more,
});
const db = (version: number, more: Partial<App> = {}) =>
  app(version, { hasVolumes: true, ...more });
const ends = { behaviour: "ends" } as const;

function run(model: Model, apps: Apps, adapt = (site: Site) => site): Promise<void> {
  const declared = model.declare(apps);
  return release(declared, adapt(model.site(declared)), new AbortController().signal);
}

/** Releases `before`, then `after`, and returns the error and the versions of `db` that have ever started. */
async function failure(before: Apps, after: Apps) {
  const model = new Model();
  await run(model, before);
  const error = await run(model, after).then(() => "", String);
  const started = [...model.containers.values()].filter(({ wasStarted }) => wasStarted);
  const versions = started.filter(({ group }) => group === "db").map(({ version }) => version);
  return { error, versions };
}

/**
 * Releases `before`, then `after`, in which `web` exits at its first starts.
 *
 * @returns whether that succeeded, and how often the release waited for a retry.
 */
async function change(before: Apps, after: Apps, exits: number) {
  const model = new Model();
  await run(model, before);
  let waits = 0;
  const isDone = await run(model, after, (site) => ({
    ...site,
    awaitRetry: (...args) => (waits++, site.awaitRetry(...args)),
    checkCandidates: async (id, signal) => {
      if (model.containers.get(id)!.group !== "web" || exits-- <= 0) {
        return await site.checkCandidates(id, signal);
      }
      await site.stop(id);
      return { reason: "web exited", hasExited: true };
    },
  })).then(
    () => true,
    () => false,
  );
  expect(model.violations).toEqual([]);
  return { isDone, waits };
}

test.each([[[]], [["db"]]])("while a new database initializes, with after: %j", async (after) => {
  const result = await change({}, { db: db(1), web: app(1, { after }) }, 4);
  expect(result.isDone).toBe(true);
});

test("while a database upgrades its data", async () => {
  const apps = (version: number) => ({ db: db(version), web: app(version, { after: ["db"] }) });
  expect(await change(apps(1), apps(2), 3)).toEqual({ isDone: true, waits: 3 });
});

test("until its start timeout is over", async () => {
  expect((await change({}, { db: db(1), web: app(1) }, Infinity)).isDone).toBe(false);
});

test("not if all other apps are as before, or have a previous version that serves", async () => {
  const apps = (version: number) => ({ db: db(1), api: app(version), web: app(version) });
  expect(await change(apps(1), apps(2), Infinity)).toEqual({ isDone: false, waits: 0 });
});

test("not if it is down meanwhile, and its previous version can start again", async () => {
  const apps = (version: number) => ({ db: db(version), web: db(version) });
  expect(await change(apps(1), apps(2), Infinity)).toEqual({ isDone: false, waits: 0 });
});

describe("a new app that needs the new version of a database", () => {
  const shop = (more: Partial<App> = {}) => app(2, { behaviour: "needs the database", ...more });
  const before = { db: db(1, { behaviour: "ends later" }) };

  test("fails without `after`, and the error says so", async () => {
    const { error, versions } = await failure(before, { db: db(2), shop: shop() });
    expect(error).toMatch(/new version of db\b.*groups\.shop\.app\.after/);
    expect(versions).toEqual([1]);
  });

  test("starts with `after`", async () => {
    const after = { db: db(2), shop: shop({ after: ["db"] }) };
    expect((await change(before, after, 0)).isDone).toBe(true);
  });

  test.each<[string, Apps, Apps]>([
    ["the database does not change", { db: db(1) }, { db: db(1), shop: app(2, ends) }],
    ["the app is not new", { db: db(1), shop: app(1) }, { db: db(2), shop: app(2, ends) }],
    ["the app does not exit", { db: db(1) }, { db: db(2), shop: app(2, { behaviour: "hangs" }) }],
    ["it is set", { db: db(1) }, { db: db(2), shop: app(2, { ...ends, after: ["db"] }) }],
    ["it would be a cycle", { db: db(1) }, { db: db(2, { after: ["shop"] }), shop: app(2, ends) }],
  ])("`after` is not suggested if %s", async (_, before, after) => {
    const { error } = await failure(before, after);
    expect(error).toContain("shop-0 is refused");
    expect(error).not.toContain("app.after");
  });
});

test("the error names a database that was stopped and started again", async () => {
  const { error } = await failure({ db: db(1), web: app(1) }, { db: db(2, ends), web: app(2) });
  expect(error).toMatch(/stopped db, .*previous version again/);
});

test("an exit while the previous instances drain fails the release, which stays in place", async () => {
  const model = new Model();
  await run(model, { web: app(1) });
  const exitsDuringDrain = (site: Site): Site => ({
    ...site,
    drain: () => site.stop(model.recorded.get("web-0")!),
  });
  await expect(run(model, { web: app(2) }, exitsDuringDrain)).rejects.toThrow(
    /web-0 is refused\n.*too late.*rollback/,
  );
  model.restartHost();
  expect([...model.answers("web")]).toEqual([2]);
});
