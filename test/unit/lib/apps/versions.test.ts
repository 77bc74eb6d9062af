import { describe, expect, test } from "vitest";
import { newerRecord, readRecord } from "../../../../lib/apps/release/record.ts";
import { previousImages } from "../../../../lib/apps/rollback.ts";
import type { NamedEngine } from "../../../../lib/docker/host.ts";
import { enginesFrom, storedEngines } from "../../../../lib/docker/storedEngines.ts";
import { labels } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { onlyEngine } from "../../support/engines.ts";
import { EngineServer } from "../../support/engineServer.ts";
import {
  enginesToClear,
  lastVersions,
  reconfiguredGroups,
  removeOldImages,
} from "../../../../lib/apps/versions.ts";

const image = (reference: string, isPulled = false) => ({
  name: "web:latest",
  reference,
  isPulled,
});
const one = { web: image("1") };
const two = { web: image("2") };
const three = { web: image("3") };
const four = { web: image("4") };

describe("the versions of a site", () => {
  test("are the current version and the two previous ones", () => {
    expect(lastVersions(four, [three, two, one])).toEqual([four, three, two]);
  });

  test("stay when only settings have changed", () => {
    expect(lastVersions(two, [two, one])).toEqual([two, one]);
  });

  test("are swapped in a rollback, so that the site can roll forward again", () => {
    const back = lastVersions(one, [two, one]);
    expect(back).toEqual([one, two]);
    expect(previousImages(back, ["web"])).toEqual(two);
  });

  test("remember that the cluster pulled an image that the engine already had at the rollback", () => {
    const pulled = { web: image("1", true) };
    expect(lastVersions(one, [two, pulled])).toEqual([pulled, two]);
  });
});

test("a rollback skips apps that did not exist before", () => {
  const now = { web: image("2"), api: image("5") };
  const groups = ["web", "api"];
  expect(previousImages([now, one], groups)).toEqual(one);
  expect(previousImages([now], groups)).toEqual({});
  expect(previousImages([], groups)).toEqual({});
  // The release that added or removed an app did not change any image.
  const added = lastVersions(now, [{ web: image("2") }, one]);
  expect(added).toEqual([now, one]);
  expect(previousImages(lastVersions({ web: image("2") }, added), groups)).toEqual(one);
});

test("a release reads the record of the last one, if there is any", () => {
  const checks = { web: { port: 80 } };
  expect(readRecord("")).toEqual({ checks: undefined, versions: [] });
  const record = { checks, versions: [one] };
  expect(readRecord(JSON.stringify(record))).toEqual(record);
});

test("the record on the engine counts if Pulumi has missed its release", () => {
  const inState = { serial: 2, checks: {}, versions: [one] };
  const stored = (text: string) => newerRecord(inState, new Map([["release-record", text]]));
  const later = { serial: 3, checks: {}, versions: [two, one] };
  expect(stored(JSON.stringify(later))).toEqual(later);
  for (const text of [JSON.stringify({ ...later, serial: 2 }), "", "{", "[]"]) {
    expect(stored(text)).toBe(inState);
  }
});

test("a version keeps the settings it was released with, so that a rollback detects changes", () => {
  const withSpec = (reference: string, spec: string) => ({ web: { ...image(reference), spec } });
  const running = (spec: string) => {
    const labels = { "serf.role": "app", "serf.group": "web", "serf.spec": spec };
    return [{ id: "1", name: "1", isRunning: true, published: [], engine: onlyEngine, labels }];
  };
  const [now] = lastVersions(withSpec("2", "b"), [withSpec("2", "a"), one]);
  expect(reconfiguredGroups(now!, running("b"))).toEqual(["web"]);
  expect(reconfiguredGroups(now!, running("a"))).toEqual([]);
  const [next] = lastVersions(withSpec("3", "b"), [now!]);
  expect(reconfiguredGroups(next!, running("b"))).toEqual([]);
  expect(reconfiguredGroups(one, running("b"))).toEqual([]);
});

test("a release also includes removed engines that are still reachable", async () => {
  const fake = await EngineServer.start();
  const host = process.env["DOCKER_HOST"]!;
  fake.answers = { "GET /v1.41/version": { body: '{"Version":"20.10.24"}' } };
  const [a, b, lost] = [
    { name: "a", host: `${host}.a` },
    { name: "b", host },
    { name: "lost", host: `${host}.lost` },
  ];
  const toClear = async (listed: NamedEngine[], earlier?: NamedEngine[]) =>
    storedEngines(await enginesToClear({ engines: enginesFrom(listed, onlyEngine) }, earlier));
  expect(await toClear([a], [a, b, lost])).toEqual([b]);
  expect(await toClear([a, { name: "renamed", host }], [a, b])).toEqual([]);
  expect(await toClear([a])).toEqual([]);
  expect(await toClear([], [a, b])).toEqual([]);
  fake.stop();
});

test("an old pulled image is removed on each engine, unless a kept version or a container needs it", async () => {
  const engines = [new FakeEngine("a"), new FakeEngine("b")] as const;
  const ids = ["old", "kept", "used"];
  for (const engine of engines) for (const id of ids) engine.addImage(id);
  engines[1].addContainer("job", { image: "used" });
  const versionOf = (id: string) => ({ web: image(id, true) });
  await removeOldImages({ labels, engines }, [versionOf("kept")], ids.map(versionOf));
  expect(engines.map(({ images }) => images.map(({ id }) => id))).toEqual([
    ["kept"],
    ["kept", "used"],
  ]);
});

test("the image that another release has yet to start is not removed", async () => {
  const engine = new FakeEngine();
  for (const id of ["old", "wanted"]) engine.addImage(id);
  const earlier = ["old", "wanted"].map((id) => ({ shop: image(id, true) }));
  const others = [{ group: "shop", image: "wanted" }];
  await removeOldImages({ labels, engines: [engine], others }, [], earlier);
  expect(engine.images.map(({ id }) => id)).toEqual(["wanted"]);
});

test("nor is its copy on another engine, where it has no name", async () => {
  const engines = [new FakeEngine("a"), new FakeEngine("b")] as const;
  const [config, name] = [{ Labels: labels }, "serf-test:shop-0123456789ab"];
  engines[0].addImage("wanted", { config, names: [name] });
  for (const id of ["old", "wanted"]) engines[1].addImage(id, { config });
  await removeOldImages({ labels, engines, others: [{ group: "shop", image: name }] }, [], []);
  expect(engines[1].images.map(({ id }) => id)).toEqual(["wanted"]);
});

test("a built image stays on the first engine while a container on another one uses it", async () => {
  const engines = [new FakeEngine("a"), new FakeEngine("b")] as const;
  const config = { Labels: labels };
  for (const id of ["clock", "old"])
    engines[0].addImage(id, { config, names: [`serf-test:${id}-0123456789ab`] });
  engines[1].addImage("clock", { config });
  engines[1].addContainer("scheduler", { image: "clock" });
  await removeOldImages({ labels, engines }, [], []);
  expect(engines[0].images.map(({ id }) => id)).toEqual(["clock"]);
});

test("a user's untagged image gets a tag only if the engine does not list it, since the provider would miss it", async () => {
  const engine = new FakeEngine();
  for (const id of ["listed", "parent"]) engine.addImage(id);
  engine.answers["GET /images/json"] = () => [{ Id: "listed", RepoTags: [] }];
  const kept = ["listed", "parent"].map((id) => ({ web: image(id) }));
  await removeOldImages({ labels, engines: [engine] }, kept, kept);
  expect(engine.images.map(({ names }) => names.length)).toEqual([0, 1]);
});
