// Nobody has asked for the version that a moved tag brings, so its effect on data is announced.
import * as pulumi from "@pulumi/pulumi";
import { writeFileSync } from "node:fs";
import { afterEach, describe, expect, test, vi } from "vitest";
import { appType, workloadImageType } from "../../lib/naming/resourceTypes.ts";
import { FakeEngine, startable } from "./support/fakeEngine.ts";
import { ofType, stateOf, types } from "./support/mocks.ts";
import { deploy, downEngine } from "./support/program.ts";
import { temporaryFolder } from "./support/temporaryFolder.ts";

afterEach(() => vi.restoreAllMocks());

const volumes = { data: "/data" };

interface Change {
  /** The ID of the image that has the tag now. Default: a new one. */
  readonly tagged?: string;
  /** The ID that the image's resource has. Default: that of the running image. */
  readonly recorded?: string;
  /** The image in the settings. Default: the deployed name. */
  readonly image?: string;
  readonly preview?: boolean;
}

/** Deploys `db:latest`, and returns what a second run says about tags. */
async function warningsAfter(kind: "app" | "workload", settings: object, change: Change = {}) {
  const { tagged = "sha256:new", recorded = "sha256:old", image = "db:latest" } = change;
  const configOf = (image: string) => ({
    groups: JSON.stringify({ db: { count: 1, [kind]: { image, ...settings } } }),
  });
  const first = ofType((await deploy({ config: configOf("db:latest") })).declared, types.container);
  const parent = kind === "app" ? appType : workloadImageType;
  const resource = (type: string, name: string, outputs: Record<string, unknown>) => ({
    urn: `urn:pulumi:test::serf::${parent}$${type}::${name}`,
    type,
    outputs,
  });
  const pulled = { name: "db:latest", imageId: recorded };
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
          resource(types.command, "db-workload-build", {
            stdout: JSON.stringify({ name: "db:latest", id: "sha256:old" }),
          }),
        ];
  const engine = new FakeEngine();
  for (const id of ["sha256:old", "sha256:new"])
    engine.addImage(id, {
      ...startable,
      names: id === tagged ? [image] : [],
      config: { Cmd: ["serve", id] },
    });
  const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  await deploy({
    config: configOf(image),
    engines: [engine],
    state,
    preview: change.preview ?? false,
  });
  return warn.mock.calls.map(([text]) => text).filter((text) => text.includes("has moved"));
}

describe.for([
  ["an app with a volume", "app", { volumes }],
  ["an app with a shared volume", "app", { sharedVolumes: volumes }],
  ["an app with a host folder", "app", { hostFolders: { "/data": "/srv/db" } }],
  ["a job with a volume", "app", { volumes, schedule: "@daily" }],
  ["a workload with a volume", "workload", { volumes }],
] as const)("%s", ([, kind, settings]) => {
  test("is named by the `up` that follows its tag", async () => {
    expect(await warningsAfter(kind, settings)).toEqual([
      expect.stringContaining(
        "The tag db:latest has moved, so this `up` replaces db, which has data",
      ),
    ]);
  });
});

describe.for(["app", "workload"] as const)("%s", (kind) => {
  test.for(["sha256:old", "sha256:new"])(
    "a preview says how to keep the running image, if the state has %s for the tag",
    async (recorded) => {
      expect(await warningsAfter(kind, { volumes }, { preview: true, recorded })).toEqual([
        expect.stringContaining(`set groups.db.${kind}.image to sha256:old.`),
      ]);
    },
  );

  test.for([
    ["without data", {}, {}],
    ["if the tag has not moved", { volumes }, { tagged: "sha256:old" }],
    ["if the user has named another image", { volumes }, { image: "db:2" }],
  ] as const)("nothing is said %s", async ([, settings, change]) => {
    expect(await warningsAfter(kind, settings, change)).toEqual([]);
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
