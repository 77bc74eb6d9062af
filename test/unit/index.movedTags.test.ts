// A group with data keeps its image when a registry moves the tag.
import * as pulumi from "@pulumi/pulumi";
import { writeFileSync } from "node:fs";
import { afterEach, describe, expect, test, vi } from "vitest";
import { recordLastUse } from "../../lib/cluster/data/lastUse.ts";
import { appType, workloadImageType } from "../../lib/naming/resourceTypes.ts";
import { randomNumbers } from "../support/random.ts";
import { labels } from "./support/cluster.ts";
import { FakeEngine, startable } from "./support/fakeEngine.ts";
import { labelsIn, ofType, stateOf, types } from "./support/mocks.ts";
import { deploy, downEngine } from "./support/program.ts";
import { temporaryFolder } from "./support/temporaryFolder.ts";

afterEach(() => vi.restoreAllMocks());

const volumes = { data: "/data" };

const digests = { old: `sha256:${"1".repeat(64)}`, new: `sha256:${"2".repeat(64)}` };

interface Change {
  /** What the engine's tag names: the running image, one that was pulled since, or one that was built there. */
  readonly tagged?: "old" | "pulled" | "built";
  /** Whether a refresh has given the image's resource what the tag names. */
  readonly isRefreshed?: boolean;
  readonly preview?: boolean;
  readonly isOffline?: boolean;
  readonly count?: number;
  /** Whether the stack was destroyed in between. */
  readonly isDestroyed?: boolean;
}

/** Deploys `db:latest`, moves the tag in the registry, and returns what a second run does. */
async function afterMove(kind: "app" | "workload", settings: object, change: Change = {}) {
  const { tagged = "old", isRefreshed = false, preview = false, count = 1 } = change;
  const configOf = (count: number) => ({
    groups: JSON.stringify({ db: { count, [kind]: { image: "db:latest", ...settings } } }),
  });
  const deployed = (await deploy({ config: configOf(1) })).declared;
  const first = ofType(deployed, types.container);
  const parent = kind === "app" ? appType : workloadImageType;
  const resource = (type: string, name: string, outputs: Record<string, unknown>) => ({
    urn: `urn:pulumi:test::serf::${parent}$${type}::${name}`,
    type,
    outputs,
  });
  const taggedId = tagged === "old" ? "sha256:old" : "sha256:new";
  const pulled = isRefreshed
    ? { name: "db:latest", imageId: taggedId }
    : { name: "db:latest", imageId: "sha256:old", repoDigest: `db@${digests.old}` };
  const state =
    kind === "app"
      ? [
          resource(types.image, "db-app", pulled),
          resource(types.container, "db-1-app", {
            ...first["db-1-app"]!.inputs,
            image: "sha256:old",
          }),
        ]
      : [
          resource(types.image, "db-workload-base", pulled),
          resource(types.container, "db-1", first["db-1"]!.inputs),
          resource(types.command, "db-workload-build", {
            stdout: JSON.stringify({ name: "db:latest", id: "sha256:old" }),
          }),
        ];
  const engine = new FakeEngine();
  for (const volume of Object.values(ofType(deployed, types.volume)))
    if (labelsIn(volume)["serf.path"]) engine.addVolume(String(volume.inputs["name"]), labels);
  engine.answers["GET /distribution/db:latest/json"] = () => ({
    Descriptor: { digest: digests.new },
  });
  for (const version of ["old", "new"] as const) {
    const id = `sha256:${version}`;
    engine.addImage(id, {
      ...startable,
      names: id === taggedId ? ["db:latest"] : [],
      digests: version === "new" && tagged === "built" ? [] : [`db@${digests[version]}`],
      config: { Cmd: ["serve", id] },
    });
  }
  if (change.isDestroyed) {
    const base = JSON.stringify({ name: "db:latest", id: "sha256:old", digest: digests.old });
    const container = first[kind === "app" ? "db-1-app" : "db-1"]!;
    engine.addContainer("db", {
      image: "sha256:old",
      labels: { ...labelsIn(container), ...labels, "serf.base-image": base },
      volumes: { "/data": "serf-test-db-1-data" },
    });
    await recordLastUse(engine, { ...labels, "serf.state": labelsIn(container)["serf.state"]! });
    [engine.containers, state.length] = [[], 0];
  }
  const warn = vi.spyOn(pulumi.log, "warn").mockClear().mockResolvedValue(undefined);
  const { declared } = await deploy({
    config: configOf(count),
    engines: [change.isOffline ? downEngine() : engine],
    state: [...stateOf([[types.provider, "default-engine", {}]]), ...state],
    preview,
    outputsOf: ({ type, inputs }) =>
      type === types.image && inputs["name"] === "db:latest"
        ? ({ imageId: inputs["pullTriggers"] ? "sha256:new" : pulled.imageId } as object)
        : undefined,
  });
  const build = ofType(declared, types.command)["db-workload-build"]?.inputs["stdin"];
  const instances = declared.filter(({ name }) => /^db-\d+-app$/.test(name));
  return {
    images: [
      ...new Set(
        kind === "app"
          ? instances.map(({ inputs }) => inputs["image"])
          : [(JSON.parse(build as string) as { workloadImageId: string }).workloadImageId],
      ),
    ],
    notes: warn.mock.calls.map(([text]) => text).filter((text) => text.includes("The tag")),
  };
}

test.for([
  ["an app with a shared volume", "app", { sharedVolumes: volumes }],
  ["an app with a host folder", "app", { hostFolders: { "/data": "/srv/db" } }],
  ["a job with a volume", "app", { volumes, schedule: "@daily" }],
] as const)("%s keeps its image", async ([, kind, settings]) => {
  const change = { tagged: "pulled", isRefreshed: true } as const;
  expect((await afterMove(kind, settings, change)).images).toEqual(["sha256:old"]);
});

describe.for(["app", "workload"] as const)("%s", (kind) => {
  test.for([false, true])(
    "with data stays, and is told what to type (preview: %s)",
    async (preview) => {
      expect(await afterMove(kind, { volumes }, { preview })).toEqual({
        images: ["sha256:old"],
        notes: [
          expect.stringContaining(`--path groups.db.${kind}.image db:latest@${digests.new}\``),
        ],
      });
    },
  );

  test("with data stays after a destroy, unless the tag was built on the engine", async () => {
    const change = { tagged: "pulled", isRefreshed: true, isDestroyed: true } as const;
    expect(await afterMove(kind, { volumes }, change)).toMatchObject({
      images: ["sha256:old"],
      notes: [expect.stringContaining("keeps the one that it runs")],
    });
    const { images } = await afterMove(kind, { volumes }, { ...change, tagged: "built" });
    expect(images).toEqual(["sha256:new"]);
  });

  test("without data follows the tag", async () => {
    expect(await afterMove(kind, {}, { preview: true })).toEqual({
      images: ["sha256:new"],
      notes: [],
    });
  });

  test("with data gets another image only if that was built on the engine", async () => {
    const random = randomNumbers(6);
    const pick = <T>(...choices: T[]) => choices[Math.floor(random() * choices.length)]!;
    for (let step = 0; step < 14; step++) {
      const isOffline = pick(true, false, false, false);
      const change = {
        tagged: pick(...(["old", "pulled", "built"] as const)),
        isRefreshed: pick(true, false),
        preview: isOffline || pick(true, false),
        count: pick(1, 2),
        isOffline,
      };
      const expected = change.tagged === "built" && !isOffline ? "sha256:new" : "sha256:old";
      const { images } = await afterMove(kind, { volumes }, change);
      expect(images, JSON.stringify(change)).toEqual([expected]);
    }
  });
});

test("a preview warns of a new tag beside the deployed digest, even without an engine", async () => {
  const pin = (name: string, digit: string) => `${name}@sha256:${digit.repeat(64)}`;
  const images = { a: pin("db:2", "1"), b: pin("db:2", "2"), c: pin("db:1", "1") };
  const groups = Object.entries(images).flatMap(([name, image]) =>
    ["app", "workload"].map((kind) => [`${name}${kind}`, { count: 1, [kind]: { image } }] as const),
  );
  const state = Object.keys(images).flatMap((name) =>
    [
      `${appType}$${types.image}::${name}app-app`,
      `${workloadImageType}$${types.image}::${name}workload-workload-base`,
    ].map((urn) => ({
      urn: `urn:pulumi:test::serf::${urn}`,
      type: types.image,
      outputs: { name: images.c, imageId: "sha256:old" },
    })),
  );
  const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  const config = { groups: JSON.stringify(Object.fromEntries(groups)) };
  await deploy({ config, engines: [downEngine()], state, preview: true });
  expect(
    warn.mock.calls
      .map(([text]) => text)
      .join(" ")
      .match(/\S+(?= names \S+ but still has the digest)/g),
  ).toEqual(["groups.aworkload.workload.image", "groups.aapp.app.image"]);
});

test.for([
  ["app", `${appType}$${types.image}::db-app`],
  ["workload", `${workloadImageType}$${types.image}::db-workload-base`],
] as const)(
  "the %s is refused if the registry has another digest for its new tag",
  async ([kind, urn]) => {
    const outputs = { name: `db:1@${digests.old}`, imageId: "sha256:old" };
    const state = [{ urn: `urn:pulumi:test::serf::${urn}`, type: types.image, outputs }];
    const groups = JSON.stringify({ db: { count: 1, [kind]: { image: `db:2@${digests.old}` } } });
    const previewWith = (digest: string) => {
      const engine = new FakeEngine();
      engine.answers["GET /distribution/db:2/json"] = () => ({ Descriptor: { digest } });
      return deploy({ config: { groups }, engines: [engine], state, preview: true });
    };
    await expect(previewWith(digests.new)).rejects.toThrow(
      `groups.db.${kind}.image db:2@${digests.new}`,
    );
    await previewWith(digests.old);
  },
);

test("with build.pull, an image changes with the digest of its base, and stays if that is unknown", async () => {
  const context = temporaryFolder();
  writeFileSync(`${context}/Dockerfile`, "FROM base:1\n");
  const build = { context, pull: true };
  const groups = { web: { count: 1, app: { build } }, db: { count: 1, workload: { build } } };
  const buildsWith = async (digest: string | undefined, state = stateOf([])) => {
    const engine = new FakeEngine();
    engine.answers["GET /distribution/base:1/json"] = () => ({ Descriptor: { digest } });
    const config = { joiners: "0", groups: JSON.stringify(groups) };
    const { declared } = await deploy({
      config,
      engines: [digest ? engine : downEngine()],
      // A preview of a new state does not know its labels, and so no input of a build.
      state: [...stateOf([[types.provider, "default-engine", {}]]), ...state],
      preview: true,
    });
    const builds = declared.filter(({ inputs }) => String(inputs["stdin"]).includes('"pull":true'));
    return {
      images: new Set(
        builds.map(
          ({ inputs }) => (JSON.parse(String(inputs["stdin"])) as { image: string }).image,
        ),
      ),
      state: stateOf(builds.map(({ type, name, inputs }) => [type, name, inputs])),
    };
  };
  const { images, state } = await buildsWith("sha256:1");
  expect((await buildsWith(undefined, state)).images).toEqual(images);
  expect(new Set([...images, ...(await buildsWith("sha256:2", state)).images]).size).toBe(4);
});
