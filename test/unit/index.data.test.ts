// The whole program never starts an app or a workload without its data, unless the user asks for that.
import * as pulumi from "@pulumi/pulumi";
import { afterEach, describe, expect, test, vi } from "vitest";
import { checkedMounts } from "../../components/planning/checks/dataChecks.ts";
import { isRefreshOrDestroy } from "../../components/runtime/runMode.ts";
import { labels } from "./support/cluster.ts";
import { FakeEngine } from "./support/fakeEngine.ts";
import { type Declared, labelsIn, ofType, told, types } from "./support/mocks.ts";
import { deploy, deployWatched } from "./support/program.ts";
import {
  accepted,
  type Apps,
  configOf,
  isInstance,
  keepingEngine,
  modes,
  refusal,
  running,
  stopped,
} from "./support/dataSite.ts";

vi.mock(import("../../components/runtime/runMode.ts"), async (original) => ({
  ...(await original()),
  isRefreshOrDestroy: vi.fn(() => false),
}));

afterEach(() => {
  vi.restoreAllMocks();
  vi.mocked(isRefreshOrDestroy).mockReset();
});

const db = { volumes: { db: "/data", x: "/x" } };
const losing = {
  renamed: { volumes: { store: "/data", x: "/x" } },
  swapped: { volumes: { db: "/x", x: "/data" } },
  removed: { volumes: { x: "/x" } },
};

const kinds = ["app", "workload"];
const changes = kinds.flatMap((from) => kinds.map((to) => [from, to]));

describe.each(Object.entries({ ...modes, "an up after a stop": stopped }))("%s", (_, mode) => {
  test.each(changes)(
    "refuses a renamed, swapped or removed volume, from %s to %s",
    async (from, kind) => {
      for (const app of from === kind ? Object.values(losing) : [losing.renamed]) {
        const site = mode(await running({ db: { ...db, kind: from } }));
        const message = await refusal(site, { db: { ...app, kind } });
        expect(message).toContain(`groups.db.${kind} would start without its data in /data`);
        expect(message).toMatch(
          /`volumes: \{ db: \/data \}`.*`detachedVolumes: \{ db(@moved)?: \/data \}`/,
        );
      }
    },
  );

  test.each(kinds)("refuses a renamed group with %s", async (kind) => {
    const site = mode(await running({ db: { ...db, kind } }));
    expect(await refusal(site, { store: { ...db, kind } })).toContain(
      `groups.store.${kind} would start without its data in /data`,
    );
  });

  test.each(kinds)(
    "refuses an entry of detachedVolumes for a volume that %s uses",
    async (kind) => {
      const site = mode(await running({ db: { ...db, kind } }));
      const detachedVolumes = { db: "/data" };
      expect(await refusal(site, { db: { ...db, kind, detachedVolumes } })).toContain(
        `groups.db.${kind}.detachedVolumes has db, but the ${kind} keeps its data in /data there`,
      );
    },
  );
});

describe("the folder of an image", () => {
  const kept = [{ "/data": "serf-test-db-1-data" }];

  test.each(changes)("keeps its volume from %s to %s, also after a stop", async (from, kind) => {
    for (const mode of [modes["an up"], stopped]) {
      const site = mode(await running({ db: { kind: from } }));
      const { mounts, warnings } = await accepted(site, { db: { kind, user: "2" } });
      expect(mounts).toEqual(kept);
      expect(warnings).not.toContain("/data");
    }
  });

  test.each(kinds)("keeps its volume when the %s comes to list it", async (kind) => {
    const site = await running({ db: { kind } });
    expect((await accepted(site, { db: { kind, volumes: { data: "/data" } } })).mounts).toEqual(
      kept,
    );
    expect(await refusal(site, { db: { kind, volumes: { rows: "/data" } } })).toContain(
      "To keep the data, set `volumes: { data: /data }`",
    );
  });

  test.each(kinds)("has no volume as long as the %s says that it need not last", async (kind) => {
    const site = await running({ db: { kind, detachedVolumes: { data: "/data" } } });
    expect(site.engines[0].volumes).toEqual([]);
    const { mounts, declared } = await accepted(site, { db: { kind } });
    expect(mounts).toEqual(kept);
    expect(declared.filter(isInstance).map(labelsIn)).not.toHaveProperty(["0", "serf.scratch"]);
    expect(site.engines[0].containers[0]!.labels).toHaveProperty(["serf.scratch"], '["/data"]');
  });

  test("is known without the image for a member that stays, so that a preview is empty", async () => {
    const apps = { db: { kind: "workload" } };
    const site = modes["a preview without an engine"](await running(apps));
    expect((await accepted(site, apps)).mounts).toEqual(kept);
  });
});

describe("a workload with data in an unnamed volume", () => {
  const workload = { kind: "workload", count: 2 };
  async function earlier() {
    const site = await running({ db: { ...workload, detachedVolumes: { data: "/data" } } });
    const [engine] = site.engines;
    engine.containers = engine.containers.map((container, index) => {
      const labels = { ...container.labels, "serf.scratch": "" };
      const volumes = { "/data": String(index).repeat(64) };
      return { ...container, name: `serf-test-db-${index + 1}`, labels, volumes };
    });
    return site;
  }

  test.each<Apps>([{}, { db: { kind: "workload" } }, { db: { count: 2 } }, { store: workload }])(
    "is not removed by the change to %j",
    async (apps) => {
      expect(await refusal(await earlier(), apps)).toContain(
        "serf-test-db-2 has its data in /data in an unnamed volume, which this change would delete.",
      );
    },
  );

  test("is replaced one member at a time, each after its preparation", async () => {
    const site = modes["a preview"](await earlier());
    // A preview has no ID for a container that is replaced.
    const outputsOf = ({ name }: Declared) => (/^db-\d$/.test(name) ? { id: "" } : undefined);
    const info = vi.spyOn(pulumi.log, "info").mockResolvedValue(undefined);
    const { warnings } = await accepted({ ...site, outputsOf }, { db: workload });
    const messages = [warnings, ...info.mock.calls.map(([text]) => text)].join("\n");
    expect(messages).toContain("except those in its volumes");
    expect(messages).not.toContain("is down meanwhile");
  });

  test("may lose it if it need not last", async () => {
    const apps = { db: { kind: "workload", detachedVolumes: { data: "/data" } } };
    expect((await accepted(modes["a preview"](await earlier()), apps)).mounts).toEqual([{}]);
  });
});

describe.each(Object.entries(modes))("%s", (_, mode) => {
  test("refuses a renamed group whose image declares the folder", async () => {
    const site = mode(await running({ db, "db-2": {} }));
    const message = await refusal(site, { db, store: {} });
    expect(message).toMatch(
      /groups\.store\.app .* \/data.*-db-2-1-data.*group db-2.*`detachedVolumes: \{ db-2\/data: \/data \}`/,
    );
    expect(message).not.toContain("`volumes:");
  });
});

test("another group's shared volume is not taken from an app without confirmation", async () => {
  const web = { sharedVolumes: { user_files: "/srv" } };
  const site = await running({ web, worker: { sharedVolumes: { "web/user_files": "/shared" } } });
  expect(await refusal(site, { web, worker: {} })).toContain(
    "`detachedVolumes: { web/user_files: /shared }`",
  );
});

test.each(kinds)("%s starts after a stop with the lines that its refusal names", async (kind) => {
  for (const app of [...Object.values(losing), { volumes: { db: "/data" } }]) {
    const site = stopped(await running({ db: { ...db, kind } }));
    const message = await refusal(site, { db: { ...app, kind } });
    const lines = [...message.matchAll(/`detachedVolumes: \{ (\S+): (\S+) \}`/g)];
    const detachedVolumes = Object.fromEntries(lines.map(([, key, path]) => [key!, path]));
    expect(lines).not.toEqual([]);
    expect((await accepted(site, { db: { ...app, kind, detachedVolumes } })).mounts).toHaveLength(
      1,
    );
  }
});

describe("a count that rises", () => {
  const warning = "groups.db.count rises to 2, and each instance has its own /data";

  test.each<[string, Apps[string]]>([
    ["the settings", db],
    ["the image", {}],
  ])("is warned of for a volume of %s, by an up and a preview", async (_, app) => {
    for (const mode of [modes["an up"], modes["a preview"]]) {
      const site = mode(await running({ db: app }));
      expect((await accepted(site, { db: { ...app, count: 2 } })).warnings).toContain(warning);
    }
  });

  test("is warned of in a new stack, but not again when that runs or restarts", async () => {
    const apps = { db: { ...db, count: 2 } };
    expect((await accepted({ engines: [keepingEngine()] }, apps)).warnings).toContain(warning);
    for (const mode of [modes["an up"], stopped])
      expect((await accepted(mode(await running(apps)), apps)).warnings).not.toContain("rises");
  });

  test.each<Apps[string]>([
    { ...db, kind: "workload" },
    { sharedVolumes: { db: "/data" }, volumes: { cache: "/tmp" } },
  ])("is not warned of with %j", async (app) => {
    const site = await running({ db: app });
    expect((await accepted(site, { db: { ...app, count: 2 } })).warnings).not.toContain("rises");
  });
});

test("a refresh and a destroy start nothing, and so are not refused", async () => {
  const site = await running({ db });
  vi.mocked(isRefreshOrDestroy).mockReturnValue(true);
  expect((await accepted(site, { db: losing.swapped })).mounts).toHaveLength(1);
});

test("with detachedVolumes the app gets a new volume, and the old one stays declared", async () => {
  const app = { ...losing.renamed, detachedVolumes: { db: "/data" } };
  const { mounts, declared } = await accepted(await running({ db }), { db: app });
  expect(mounts).toEqual([{ "/data": "serf-test-db-1-store", "/x": "serf-test-db-1-x" }]);
  expect(ofType(declared, types.volume)).toHaveProperty("db-1-db");
});

test.each([
  ["runs", modes["an up"]],
  ["is stopped", stopped],
])("a volume that becomes shared keeps its data if the stack %s", async (_, mode) => {
  const app = { volumes: { db: "/data" }, sharedVolumes: { x: "/x" } };
  expect((await accepted(mode(await running({ db })), { db: app })).mounts).toEqual([
    { "/data": "serf-test-db-1-db", "/x": "serf-test-db-1-x" },
  ]);
});

test("Pulumi may delete no volume with data, whether or not its group still exists", async () => {
  const site = await running({ db });
  site.engines[0].images = [];
  const retained: Record<string, unknown> = {};
  const config = configOf({
    web: { volumes: { own: "/own" }, sharedVolumes: { all: "/all" } },
    kv: { kind: "workload", volumes: { own: "/own" } },
  });
  const watch: pulumi.ResourceTransformation = ({ type, name, opts }) => {
    if (type === types.volume) retained[name] = opts.retainOnDelete;
    return undefined;
  };
  await deployWatched(watch, { ...site, config });
  expect(retained).toMatchObject({
    "db-1-db": true,
    "db-1-x": true,
    "kv-1-own": true,
    "web-0-all": true,
    "web-1-own": true,
  });
});

test("a workload gets its app's volumes as they are recorded, and takes them over first", async () => {
  const site = await running({ db });
  const { mounts, declared } = await accepted(site, { db: { ...db, kind: "workload" } });
  expect(mounts).toEqual([{ "/data": "serf-test-db-1-db", "/x": "serf-test-db-1-x" }]);
  const recorded = site.state!.find(({ urn }) => urn.endsWith("::db-1-db"))!;
  expect(recorded.outputs).toMatchObject(ofType(declared, types.volume)["db-1-db"]!.inputs);
  expect(told(declared, "db-1-preparation")).toHaveProperty("data.length", 2);
});

test("a preview warns when an app's data goes offline, and only then", async () => {
  const site = { ...(await running({ db: { ...db, count: 2 } })), preview: true };
  const warningsOf = async (apps: Apps) => (await accepted(site, apps)).warnings;
  expect(await warningsOf({})).toContain("The app db is removed, and its data goes offline.");
  expect(await warningsOf({ db })).toContain("The app db loses 1 of 2 instances");
  for (const kind of kinds)
    expect(await warningsOf({ db: { ...db, kind, count: 2 } })).not.toContain("offline");
});

test.each(kinds)(
  "on several engines, %s returns to its data after a stop, and cannot leave it",
  async (kind) => {
    const engines = [new FakeEngine("a"), new FakeEngine("b")];
    engines[1]!.addVolume("serf-test-pg-18-1-db", { ...labels, "serf.path": "/data" });
    const place = async (on: object) => {
      const group = { count: 1, on, [kind]: { image: "db:1", volumes: { db: "/data" } } };
      const config = {
        joiners: "0",
        gossipPort: "auto",
        rpcPort: "auto",
        registry: "registry.example:5000/serf",
        engines: JSON.stringify(
          engines.map(({ name, address }) => ({
            name,
            host: address.host,
            labels: { site: name },
          })),
        ),
        groups: JSON.stringify({ "pg-18": group }),
      };
      const { declared } = await deploy({ engines, config, preview: true });
      return [...declared.filter(isInstance), ofType(declared, types.volume)["pg-18-1-db"]!];
    };
    expect(await place({})).toMatchObject([{ provider: "engine-b" }, { provider: "engine-b" }]);
    await expect(place({ site: "a" })).rejects.toThrow("serf-test-pg-18-1-db on the engine b");
  },
);

test("another stack's volume of the same name is refused", async () => {
  const engine = new FakeEngine();
  engine.addVolume("serf-test-db-1-db", { ...labels, "serf.stack": "other" });
  expect(await refusal({ engines: [engine] }, { db })).toContain("data of another stack");
});

test.each(kinds)("%s that is renamed back is refused its older data", async (kind) => {
  const site = await running({ store: { kind } });
  const ofEarlierUp = { ...labels, "serf.state": "earlier", "serf.image-folder": "/data" };
  site.engines[0].addVolume("serf-test-db-1-data", ofEarlierUp);
  expect(await refusal(modes["a preview"](site), { db: { kind } })).toContain(
    "To start with the older data in serf-test-db-1-data, add `detachedVolumes: { store/data: /data }`",
  );
});

// In the whole program this refusal rejects the inputs of resources, which Pulumi's mocks leave unhandled.
test("a workload's volume may not move away from its image's VOLUME", () => {
  const name = "serf-test-db-1-db";
  const previous = [{ name, path: "/data", isDeclared: true }];
  const member = {
    kind: "workload",
    group: "db",
    stackPrefix: "serf-test-",
    prefix: "serf-test-db-1",
    detached: {},
    scratch: [],
    stored: [],
    previous,
    carried: previous,
    declared: [{ name, path: "/other" }],
  } as const;
  expect(() => checkedMounts(member, ["/data"])).toThrow(
    "groups.db.workload would start without its data in /data",
  );
});

test("in a stack named like an instance, the advice for a renamed volume names its key", async () => {
  const engine = new FakeEngine();
  const own = { ...labels, "serf.stack": "db-1", "serf.path": "/data" };
  engine.addVolume("serf-db-1-db-1-old", own);
  const deployWith = (volumes: object) => {
    const groups = JSON.stringify({ db: { count: 1, app: { image: "db:1", volumes } } });
    return deploy({ stack: "db-1", config: { groups }, engines: [engine], preview: true });
  };
  await expect(deployWith({ new: "/data" })).rejects.toThrow("set `volumes: { old: /data }`");
  await expect(deployWith({ old: "/data" })).resolves.toBeDefined();
});
