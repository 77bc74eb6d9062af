// An imported service keeps the image that ran, or the import asks.
import { beforeEach, expect, test } from "vitest";
import type { ComposeService } from "../../../../../lib/apps/compose/model.ts";
import { observeEngine } from "../../../../../lib/apps/compose/observe.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { built, composeLabels, convert, enterEmptyFolder, volume } from "./converted.ts";

const [old, newer] = ["sha256:0123456789abcdef", "sha256:fedcba9876543210"];

let engine: FakeEngine;

beforeEach(() => {
  enterEmptyFolder();
  engine = new FakeEngine();
  engine.addImage(newer, { names: ["team/db", "team/db:2"] });
});

/** Adds a container that was created from an image that had this name then. */
function run(name: string, id: string, service = "db"): void {
  const container = `shop_${service}_1`;
  engine.addContainer(container, {
    labels: composeLabels(service),
    volumes: { "/data": "c0ffee" },
  });
  engine.answers[`GET /containers/${container}/json`] = () => ({
    Image: id,
    Config: { Image: name },
    Mounts: [{ Name: "shop_data", Destination: "/data" }],
  });
}

async function importDb(db: ComposeService) {
  const facts = await observeEngine(engine, { name: "shop", services: { db } });
  const imported = convert({ db }, {}, { engine: facts });
  return { ...imported, image: imported.apps["db"]!["image"] };
}

test("an image of a registry is named by the digest that ran, wherever its tag is now", async () => {
  run("team/db:latest", old);
  engine.answers[`GET /images/${old}/json`] = () => ({
    Id: old,
    RepoDigests: ["mirror/db@sha256:aa", "team/db@sha256:bb"],
    Config: {},
  });
  expect(await importDb({ image: "team/db" })).toMatchObject({
    image: "team/db@sha256:bb",
    tags: [],
    decisions: "",
  });
});

test("an image that no registry has gets a tag of its own", async () => {
  run("team/db", old);
  engine.addImage(old);
  const name = "imported-db:0123456789ab";
  expect(await importDb({ image: "team/db" })).toMatchObject({
    image: name,
    tags: [{ id: "0123456789ab", name }],
  });
});

test("a local image that never ran keeps its name", async () => {
  expect(await importDb({ image: "team/db" })).toMatchObject({ image: "team/db", tags: [] });
});

test("after a change of the file, it is the image that Compose would start", async () => {
  run("team/db:1", old);
  engine.addImage(old);
  expect((await importDb({ image: "team/db:2" })).image).toBe("imported-db:fedcba987654");
});

test("a digest in the file stays", async () => {
  const image = "team/db:1@sha256:bb";
  run(image, newer);
  expect(await importDb({ image })).toMatchObject({ image, tags: [], decisions: "" });
});

test("the import does not take the tag's image for one that is gone, and asks if there is data", async () => {
  run("team/db", old);
  const text = "db, image: is not on this Docker engine";
  const { image, listed, decisions } = await importDb({ image: "team/db" });
  expect([image, decisions]).toEqual(["team/db", ""]);
  expect(listed).toContain(text);
  const volumes = [volume("data", "/data")];
  expect((await importDb({ image: "team/db", volumes })).decisions).toContain(text);
});

test("the import asks before it builds a service with data from a base image that may have moved", async () => {
  // The name has been built again since, so only the ID leads to the image that ran.
  run("shop-db", old);
  const volumes = [volume("data", "/data")];
  const question = /db, build: .* `docker tag 0123456789ab imported-db:0123456789ab`/;
  expect((await importDb({ ...built("FROM db"), volumes })).decisions).toMatch(question);
  const stateless = await importDb(built("FROM db"));
  expect(stateless.listed).toMatch(question);
  expect(stateless.decisions).toBe("");
  expect((await importDb({ ...built("FROM db@sha256:bb"), volumes })).listed).not.toMatch(question);
});

test("the anonymous volumes of the image that ran are found, whatever the container's name", async () => {
  run("team/db", old);
  engine.addImage(old, { config: { Volumes: { "/data": {} } } });
  expect((await importDb({ image: "team/db" })).moves).toEqual([
    { from: "c0ffee", to: "serf-dev-db-1-data" },
  ]);
});
