// A preStopCommand runs only in a member that then stops, and no member that serves is replaced without it.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";
import { type Config, type Group, useModel } from "./model.ts";
import { labels, prefix } from "./model/config.ts";

// After the model, which replaces its sockets.
const { requestStop } = await import("../../../../../lib/cluster/rollout/stopRequests.ts");

const model = useModel();

const db = (version = {}): Group => ({ count: 3, version, hasPreStopCommand: true });
const up = (groups: Config["groups"], more: Partial<Config> = {}) =>
  model().up({ groups, maxUnavailable: Infinity, ...more });

test.each<[Partial<Config>, string]>([
  [{}, "db-1 db-2 db-3"],
  [{ isUnexpected: true }, "db-1 db-2 db-3"],
  [{ targets: ["db-2"] }, "db-2"],
  [{ targets: ["db-2"], hasDependents: true }, "db-2"],
  [{ targets: ["seed"], hasDependents: true }, "db-1 db-2 db-3"],
  [{ targets: [], hasDependents: true }, ""],
  [{ excluded: ["db-2"] }, "db-1 db-3"],
  [{ excluded: ["seed"], hasDependents: true }, ""],
])("with %j it runs once in %j", async (options, replaced) => {
  await up({ db: db() });
  const ran: string[] = [];
  model().onPreStop = (name) => ran.push(name);
  expect(await up({ db: db() }, options)).toBeUndefined();
  const lines = model().announced.join("\n");
  expect(lines.match(/db-\d(?= has run its preStopCommand)/g) ?? []).toEqual(ran);
  expect([ran.join(" "), model().steps]).toEqual([replaced, replaced]);
});

test("it does not run for a replacement that the saved plan lacks", async () => {
  await up({ db: db() });
  const violatedPlan = join(temporaryFolder(), "plan.json");
  writeFileSync(violatedPlan, '{ "resourcePlans": {} }');
  const ran: string[] = [];
  model().onPreStop = (name) => ran.push(name);
  await up({ db: db() }, { violatedPlan });
  expect(ran).toEqual([]);
});

test("one that fails for a transform keeps its member, and strands no other", async () => {
  const groups = () => ({ db: db(), web: { count: 1, version: {} } });
  await up(groups());
  model().replaceTime = () => 30;
  model().onPreStop = () => expect.fail("no replica");
  expect(await up(groups(), { isUnexpected: true })).toMatch(/^db-1 stays, .*no replica/s);
  expect([model().steps, model().isReady("web-1")]).toEqual(["web-1", true]);
});

test("one that fails keeps its member also in the `up` that adds it", async () => {
  await up({ db: { ...db(), hasPreStopCommand: false } });
  model().onPreStop = () => expect.fail("no replica");
  expect(await up({ db: db() })).toMatch(/^db-1 stays, .*no replica/s);
  expect(model().steps).toBe("");
});

test("it does not run when Pulumi replaces the network", async () => {
  await up({ db: db() });
  const ran: string[] = [];
  model().onPreStop = (name) => ran.push(name);
  model().buildTime = 10;
  const answers: unknown[] = [];
  setTimeout(() => answers.push(requestStop({ labels, name: `${prefix}db-1` })), 5000);
  expect(await up({ db: db() }, { targets: [] })).toBeUndefined();
  expect([await Promise.all(answers), ran]).toEqual([[undefined], []]);
});

describe("a partial run is refused before any member changes", () => {
  test("if the state does not have the command yet", async () => {
    await up({ db: { ...db(), hasPreStopCommand: false } });
    expect(await up({ db: db() }, { targets: ["db-2"] })).toMatch(
      /^With --target or --exclude, Pulumi could replace db-2 without its preStopCommand/,
    );
    expect(model().steps).toBe("");
  });

  test("if it has not built the new image", async () => {
    await up({ db: db() });
    model().hasImages = false;
    expect(await up({ db: db() }, { targets: ["db-2"] })).toContain("--target '**Image**'");
    expect(model().steps).toBe("");
  });
});
