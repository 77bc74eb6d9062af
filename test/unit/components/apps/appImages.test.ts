import type * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import { MemberImage } from "../../../../components/cluster/memberImage.ts";
import { labelsIn, ofType, stateOf, types } from "../../support/mocks.ts";
import { deploy, deployWatched } from "../../support/program.ts";

/** Rolls an app back from its second version to the first. */
async function rollBack(group: string, others: object = {}) {
  const [second, first] = ["2", "1"].map((tag) => ({
    [group]: { name: `site:${tag}`, reference: `site@sha256:${tag}`, isPulled: true },
  }));
  const record = JSON.stringify({ checks: {}, versions: [second, first] });
  vi.stubEnv("SERF_ROLLBACK", JSON.stringify(first));
  const groups = JSON.stringify({ [group]: { count: 1, app: { image: "site:2" } }, ...others });
  const state = stateOf([[types.command, "release", { stdout: record }]]);
  const { declared } = await deploy({ config: { groups }, state });
  return declared;
}

test("a rollback gives an app the previous version's image, by a reference that still resolves", async () => {
  const declared = await rollBack("web");
  expect(ofType(declared, types.image)["web-app"]!.inputs["name"]).toBe("site@sha256:1");
  expect(labelsIn(ofType(declared, types.container)["web-1-app"]!)["serf.app"]).toBe("site:1");
});

test("the job scheduler keeps its own image when a group named clock is rolled back", async () => {
  const nightly = { count: 1, app: { image: "report", schedule: "0 3 * * *" } };
  const declared = await rollBack("clock", { nightly });
  const images = ofType(declared, types.image);
  expect(images["clock-app"]!.inputs["name"]).toBe("site@sha256:1");
  expect(images["clock-image"]!.inputs["name"]).not.toBe("site@sha256:1");
  expect(images["clock-image"]!.inputs["build"]).toMatchObject({
    dockerfile: "scheduler/Dockerfile",
  });
});

test("an app whose image is that of the previous version stays declared as it is in a rollback", async () => {
  const db = { name: "db:18", reference: "db@sha256:d", isPulled: true };
  const versions = ["2", "1"].map((tag) => ({
    db,
    web: { name: `site:${tag}`, reference: `site@sha256:${tag}`, isPulled: true },
  }));
  vi.stubEnv("SERF_ROLLBACK", JSON.stringify(versions[1]));
  const groups = JSON.stringify({
    web: { count: 1, app: { image: "site:2" } },
    db: { count: 1, app: { image: "db:18" } },
  });
  const nameWithRecorded = async (repoDigest: string) => {
    const state = [
      ...stateOf([[types.command, "release", { stdout: JSON.stringify({ versions }) }]]),
      {
        urn: `urn:pulumi:test::serf::serf:cluster:App$${types.image}::db-app`,
        type: types.image,
        outputs: { name: "db:18", repoDigest, imageId: "sha256:0" },
      },
    ];
    const { declared } = await deploy({ preview: true, config: { groups }, state });
    return ofType(declared, types.image)["db-app"]!.inputs["name"];
  };
  expect(await nameWithRecorded("db@sha256:d")).toBe("db:18");
  // A failed `up` has followed the tag to another image.
  expect(await nameWithRecorded("db@sha256:e")).toBe("db@sha256:d");
});

test("a built app stays declared as it is in a rollback only if its tag still names the wanted image", async () => {
  const config = {
    groups: JSON.stringify({ web: { count: 1, app: { build: "./examples/web" } } }),
  };
  const first = await deploy({ preview: true, config });
  const name = ofType(first.declared, types.image)["web-app"]!.inputs["name"];
  const state = Object.entries({
    "web-app": { name, imageId: "sha256:2" },
    "web-app-pulled": { name: "site@sha256:b", repoDigest: "site@sha256:b", imageId: "sha256:2" },
  }).map(([resource, outputs]) => ({
    urn: `urn:pulumi:test::serf::serf:cluster:App$${types.image}::${resource}`,
    type: types.image,
    outputs,
  }));
  const nameAfterRollbackTo = async (reference: string) => {
    vi.stubEnv("SERF_ROLLBACK", JSON.stringify({ web: { name, reference, isPulled: false } }));
    const { declared } = await deploy({ preview: true, config, state });
    return ofType(declared, types.image)["web-app"]!.inputs["name"];
  };
  expect(await nameAfterRollbackTo("sha256:2")).toBe(name);
  expect(await nameAfterRollbackTo("site@sha256:b")).toBe(name);
  expect(await nameAfterRollbackTo("sha256:1")).toBe("sha256:1");
  expect(await nameAfterRollbackTo("site@sha256:a")).toBe("site@sha256:a");
});

test("the project's own images have the builder of the Serf image, and wait for it", async () => {
  const groups = JSON.stringify({
    web: { count: 1, app: { image: "site", port: 80 } },
    nightly: { count: 1, app: { image: "report", schedule: "0 3 * * *" } },
  });
  const waiting: string[] = [];
  const spy: pulumi.ResourceTransformation = ({ name, opts }) => {
    const isImage = (resource: unknown) => resource?.constructor.name === MemberImage.name;
    if ([opts.dependsOn].flat().some(isImage)) waiting.push(name);
    return undefined;
  };
  const declared = await deployWatched(spy, { config: { groups, balancer: '{"port": 8080}' } });
  for (const name of ["image", "balancer-image", "group.proxy-image", "clock-image"])
    expect(ofType(declared, types.image)[name]!.inputs["build"], name).toMatchObject({
      context: "docker",
    });
  expect(waiting).toEqual(expect.arrayContaining(["balancer-image", "proxies", "clock"]));
});
