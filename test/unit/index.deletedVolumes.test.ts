// The whole program remembers the volumes that it has used, and notices one that is gone or was never initialized.
import { afterEach, describe, expect, test, vi } from "vitest";
import { appType, resourceRecordType, unknownString } from "../../lib/naming/resourceTypes.ts";
import { labels } from "./support/cluster.ts";
import { accepted, configOf, keepingEngine, modes, refusal, running } from "./support/dataSite.ts";
import { type Declared, ofType, stateAfter, stateOf, types } from "./support/mocks.ts";
import { deploy } from "./support/program.ts";

afterEach(() => vi.restoreAllMocks());

const db = { volumes: { db: "/data", x: "/x" } };
const kinds = ["app", "workload"];

describe.each(kinds)("a deleted volume of %s", (kind) => {
  const app = { kind, volumes: { x: "/x" } };
  const preparation = kind === "app" ? "db-app-preparation" : "db-1-preparation";
  const advice = (message: string) => message.match(/(?<=`detachedVolumes: \{ )[^}]+(?= \})/g);

  /** What a refresh leaves of these resources, once the containers and the volumes are gone. */
  const refreshed = (declared: readonly Declared[]) => ({
    engines: [keepingEngine()] as const,
    state: stateOf([
      [appType, "db", { volumes: ["serf-test-db-1-x"] }],
      [types.command, preparation, ofType(declared, types.command)[preparation]!.inputs],
    ]),
  });

  test("is refused with both ways on, also if it is for a folder of the image", async () => {
    const site = await running({ db: app });
    Object.assign(site.engines[0], { containers: [], volumes: [] });
    for (const mode of [modes["an up"], modes["a preview"]]) {
      const message = await refusal(mode(site), { db: app });
      expect(message).toContain(
        `groups.db.${kind} would start without its data in /x, since the volume serf-test-db-1-x has been deleted. ` +
          "To restore a backup, run `npm run restore -- --stack test db FILE`.",
      );
      expect(advice(message)?.sort()).toEqual(["data@deleted: /data", "x@deleted: /x"]);
    }
    for (const key of ["data", "x"]) site.engines[0].addVolume(`serf-test-db-1-${key}`, labels);
    expect((await accepted(site, { db: app })).warnings).not.toContain("deleted");
  });

  test("is given up by an entry, which may stay, and excuses no later loss", async () => {
    const first = await accepted({ engines: [keepingEngine()] }, { db: app });
    expect(advice(await refusal(refreshed(first.declared), { db: app }))).toHaveLength(2);
    const db = { ...app, detachedVolumes: { "data@deleted": "/data", "x@deleted": "/x" } };
    const { declared, mounts, warnings } = await accepted(refreshed(first.declared), { db });
    expect(mounts).toEqual(first.mounts);
    expect(warnings).toContain("The volume serf-test-db-1-x has been deleted, so /x starts empty.");
    const later = refreshed(declared);
    const message = await refusal(later, { db });
    expect(advice(message)?.sort()).toEqual(["data@deleted-2: /data", "x@deleted-2: /x"]);
    expect(message).toContain("merge `detachedVolumes: { x@deleted-2: /x }` into the present");
    for (const key of ["data", "x"]) later.engines[0].addVolume(`serf-test-db-1-${key}`, labels);
    await accepted({ ...later, preview: true }, { db });
  });
});

test("one refusal names the deleted volumes of apps and of workloads", async () => {
  const apps = { db, kv: { kind: "workload", volumes: { x: "/x" } } } as const;
  const site = await running(apps);
  Object.assign(site.engines[0], { containers: [], volumes: [] });
  expect(await refusal(site, apps)).toMatch(/kv-1-x has been deleted.*db-1-db has been deleted/s);
});

test("a deleted volume that nothing used is no loss, nor one that Pulumi has skipped", async () => {
  const state = stateOf([
    [appType, "kept-volumes", { volumes: ["serf-test-db-1-db"] }],
    [appType, "db", { volumes: [null] }],
  ]);
  const site = { engines: [keepingEngine()], state, preview: true };
  expect((await accepted(site, { db })).warnings).toBe("");
});

test("no `up` goes on with a workload that has exited during its first start", async () => {
  const apps = { db: { ...db, kind: "workload" } };
  const first = await deploy({ config: configOf(apps), engines: [keepingEngine()] });
  const record = stateAfter(first.declared).filter(({ type }) => type === resourceRecordType);
  const { engines, state = [] } = await running(apps);
  Object.assign(engines[0].containers[0]!, { name: "serf-test-db-1", restarts: 1 });
  expect(await refusal({ engines, state: [...state, ...record] }, apps)).toContain(
    "serf-test-db-1 has exited during its first start",
  );
});

test("a preview without an engine leaves the record open, so that its saved plan applies", async () => {
  const apps = { db: { ...db, kind: "workload" } };
  const recordIn = async (mode: keyof typeof modes) => {
    const { declared } = await accepted(modes[mode](await running(apps)), apps);
    return stateAfter(declared).find(({ type }) => type === resourceRecordType)!.outputs![
      "volumes"
    ];
  };
  expect(await recordIn("a preview")).toBeTypeOf("object");
  expect(await recordIn("a preview without an engine")).toBe(unknownString);
});
