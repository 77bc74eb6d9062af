import { describe, expect, test } from "vitest";
import { release } from "../../../../../lib/apps/release/release.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { type App, type Apps, Model } from "./model.ts";

// Only the settings change the image that runs on an app's data: no failure, kill or restart of the host does.

const web = (version: number, behaviour: App["behaviour"] = "good"): App => ({
  version,
  behaviour,
  count: 1,
  after: [],
  hasVolumes: false,
});

/** Returns the error, if any. */
function run(model: Model, apps: Apps): Promise<string> {
  const declared = model.declare(apps);
  model.interruption = new AbortController();
  return release(declared, model.site(declared), model.interruption.signal).then(() => {
    model.finish();
    return "";
  }, String);
}

function running(model: Model): string[] {
  const containers = [...model.containers.values()].filter(({ isRunning }) => isRunning);
  return containers.map(({ place, version }) => `${place} ${version}`).sort();
}

describe.each([
  ["its own volumes", undefined],
  ["a shared volume or a host folder", "/srv/db"],
])("a database with %s", (_, hostFolder) => {
  const db = (version: number, more: Partial<App> = {}): App => ({
    ...web(version),
    hasVolumes: true,
    hostFolder,
    image: `db:${version}`,
    ...more,
  });

  async function released(apps: Apps): Promise<Model> {
    const model = new Model();
    expect(await run(model, apps)).toBe("");
    return model;
  }

  test.each(["db:1", "db:2"])(
    "stays with %s once it is healthy, if another app fails",
    async (image) => {
      const model = await released({ db: db(1), web: web(1) });
      const apps = { db: db(2, { image }), web: { ...web(2, "ends"), after: ["db"] } };
      expect(await run(model, apps)).toContain("db stays at its new version");
      expect(running(model)).toEqual(["db-0 2", "web-0 1"]);
    },
  );

  test("goes back if it fails with the same image", async () => {
    const model = await released({ db: db(1) });
    const error = await run(model, { db: db(2, { image: "db:1", behaviour: "ends" }) });
    expect(error).toContain("The previous version is still serving");
    expect(running(model)).toEqual(["db-0 1"]);
  });

  test("is not interrupted in a slow upgrade, however often that fails the release", async () => {
    const model = await released({ db: db(1), web: web(1) });
    for (let attempt = 0; attempt < 2; attempt++) {
      const error = await run(model, { db: db(2, { behaviour: "hangs" }), web: web(2) });
      expect(error).toMatch(/db may be down.*rollback -- db`\.\n.* of the other apps is still/);
      expect(error).not.toContain("previous version again");
      expect(running(model)).toEqual(["db-0 2", "web-0 1"]);
    }
    expect(await run(model, { db: db(3, { image: "db:1" }), web: web(2) })).toBe("");
  });

  test("loses only one instance to a broken image, and that is replaced first", async () => {
    const model = await released({ db: db(1, { count: 3 }) });
    const declared = model.declare({ db: db(2, { count: 3 }) });
    const site = model.site(declared);
    Object.assign(declared[0]!.instances[1]!, { behaviour: "hangs" });
    await expect(release(declared, site, model.interruption.signal)).rejects.toThrow("may be down");
    expect(running(model)).toEqual(["db-0 2", "db-1 2", "db-2 1"]);
    await run(model, { db: db(3, { count: 3, behaviour: "ends" }) });
    model.restartHost();
    expect(running(model)).toEqual(["db-0 2", "db-2 1"]);
  });

  test("that has never been released is stopped when it fails", async () => {
    const model = new Model();
    for (const version of [1, 2]) {
      expect(await run(model, { db: db(version, { behaviour: "hangs" }) })).not.toContain(
        "rollback",
      );
      expect(running(model)).toEqual([]);
    }
  });

  test.each([1, 2, 3, 4, 5, 6])("never gets an image back by itself (seed %i)", async (seed) => {
    const random = randomNumbers(seed);
    const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;
    const behaviour = () => pick(["good", "good", "ends", "hangs", "ends later"] as const);
    const model = await released({ db: db(0, { count: 2 }), web: web(0) });
    /** The image that has last run on the data of each instance. */
    const lastImages = new Map<string, string>();
    let apps: Apps = { db: db(0, { count: 2 }) };
    let failures = 0;
    model.onChange = () => {
      for (const { container, place, image, data, isRunning } of model.containers.values()) {
        if (!isRunning || data.length === 0) continue;
        if (model.recorded.get(place) !== container)
          expect(image).toBe(lastImages.get(place) ?? image);
        lastImages.set(place, image);
      }
    };
    model.onChange();
    for (let step = 1; step <= 60; step++) {
      const image = pick([`db:${step}`, apps["db"]!.image!]);
      const next = db(step, { count: 2, image, behaviour: behaviour() });
      apps = {
        db: pick([next, next, apps["db"]!]),
        web: { ...web(step, behaviour()), after: pick([[], ["db"]]) },
      };
      const isDisturbed = random() < 0.4;
      model.left = isDisturbed ? pick([Infinity, Math.floor(random() * 25)]) : Infinity;
      model.untilInterrupt = isDisturbed ? Math.floor(random() * 25) : Infinity;
      const error = await run(model, apps);
      expect(model.violations).toEqual([]);
      if (!isDisturbed && Object.values(apps).every(({ behaviour }) => behaviour === "good"))
        expect(error).toBe("");
      if (error.includes("db may be down")) failures++;
      if (random() < 0.3) model.restartHost();
    }
    expect(failures).toBeGreaterThan(0);
  });
});

describe("a failed release names the previous versions that run on data that it may have changed", () => {
  const app = (version: number, more: Partial<App> = {}): App => ({
    ...web(version),
    hasVolumes: true,
    hostFolder: "/srv/data",
    image: `site:${version}`,
    ...more,
  });

  test.each([
    [
      "site:2",
      [
        "worker still runs its previous version on /srv/data, which the new image of app may have changed",
      ],
    ],
    ["site:1", null],
  ])("after an app has failed with %s", async (image, expected) => {
    const model = new Model();
    const others = (version: number) => ({
      worker: app(version, { after: ["app"] }),
      db: app(version, { after: ["app"], hostFolder: "/srv/db" }),
    });
    await run(model, { app: app(1), ...others(1) });
    const error = await run(model, { app: app(2, { image, behaviour: "ends" }), ...others(2) });
    expect(running(model)).toContain("worker-0 1");
    expect(error.match(/.* still runs [^.]*/g)).toEqual(expected);
  });

  test.each([true, false])("after a release command (which fails: %s)", async (fails) => {
    const model = new Model();
    await run(model, { web: web(1) });
    if (fails) model.unprepared.add("web");
    expect(await run(model, { web: { ...web(2, "ends"), release: {} } })).toContain(
      "web still runs its previous version on any database that it uses, which the release command of web",
    );
  });
});
