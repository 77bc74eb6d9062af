import { expect, test } from "vitest";
import { settingsErrorsOf } from "../../support/settings.ts";

const image = "web:1";
const app = (...after: string[]) => ({ count: 1, app: { image, after } });
const workload = (...after: string[]) => ({ count: 1, workload: { image, after } });
const errors = (groups: object) => settingsErrorsOf({ groups: JSON.stringify(groups) });

test("apps and workloads may follow each other in any order without a cycle", () => {
  const groups = { web: app("api", "db"), api: workload("db", "kv"), db: app(), kv: workload() };
  expect(errors({ ...groups, mail: app("web") })).toEqual([]);
});

test.for(["app", "workload"] as const)(
  "the groups in a %s's after must be able to start",
  (kind) => {
    const web = { app, workload }[kind];
    const prefix = `groups.web.${kind}.after has`;
    expect(errors({ web: web("bd"), db: app(), kv: workload(), plain: 1 })).toEqual([
      `${prefix} "bd", but must name other groups with an app or a workload: db, kv`,
    ]);
    expect(errors({ web: web("plain"), plain: 1 })).toEqual([
      `${prefix} "plain", but must name other groups with an app or a workload: there is none`,
    ]);
    expect(errors({ web: web("db"), db: { ...web(), count: 0 } })).toEqual([
      `${prefix} "db", but groups.db.count is 0; remove one of them`,
    ]);
    expect(errors({ web: web("db"), db: { count: 1, app: { container: "db", port: 1 } } })).toEqual(
      [`${prefix} "db", whose container is your own, and may start at any time; remove it`],
    );
    const nightly = { count: 1, app: { image, schedule: "0 3 * * *" } };
    expect(errors({ web: web("nightly"), nightly })).toEqual([
      `${prefix} "nightly", which runs only by its schedule; remove it`,
    ]);
  },
);

test.each<[string, object]>([
  ["groups.web.app.after is web", { web: app("web"), job: app("web") }],
  ["groups.kv.workload.after is kv", { kv: workload("kv") }],
  [
    "groups.web.app.after is db, and groups.db.workload.after is job, web",
    { web: app("db"), db: workload("job", "web"), job: app(), last: app("web") },
  ],
])("%s is a cycle", (links, groups) => {
  expect(errors(groups)).toEqual([`${links}, so that each waits for itself; remove one`]);
});
