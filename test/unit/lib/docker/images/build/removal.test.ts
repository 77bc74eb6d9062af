import { beforeEach, describe, expect, test } from "vitest";
import { labelsOf } from "../../../../../../lib/naming/labels.ts";
import { unusedNames, removeImage } from "../../../../../../lib/docker/images/build.ts";
import { FakeEngine, refusal } from "../../../../support/fakeEngine.ts";

const names = ["serf-test:1", "serf-test:2", "own/name:1"];

test("only the image is removed while members run, since their image may have another of its names", () => {
  expect(unusedNames("serf-test:1", names, false)).toEqual(["serf-test:1"]);
});

test("images of earlier changes are removed with the last member, but never a name added by someone else", () => {
  expect(unusedNames("serf-test:1", names, true)).toEqual(["serf-test:1", "serf-test:2"]);
});

describe("an image", () => {
  const labels = labelsOf("serf", "test");
  const removal = { image: "serf-test:1", labels };
  let engine: FakeEngine;

  beforeEach(() => {
    engine = new FakeEngine();
    engine.addImage("sha256:1", { names: [removal.image], config: { Labels: labels } });
  });

  test("stays as long as a member uses it", async () => {
    engine.addContainer("seed", {
      image: removal.image,
      labels: { ...labels, "serf.role": "seed" },
    });
    await removeImage(engine, removal);
    expect(engine.changes).toEqual([]);
    engine.containers = [];
    await removeImage(engine, removal);
    expect(engine.images).toEqual([]);
  });

  test("stays as long as a member's image is built on it, although the engine records no parent", async () => {
    const base = JSON.stringify({ name: removal.image, id: "sha256:1" });
    engine.addContainer("web-1", {
      image: "serf-test:web",
      labels: { ...labels, "serf.role": "joiner", "serf.base-image": base },
    });
    await removeImage(engine, removal);
    expect(engine.changes).toEqual([]);
  });

  test("whose name has moved to somebody else's image leaves that one alone", async () => {
    engine.images[0]!.names = [];
    engine.addImage("sha256:2", { names: [removal.image] });
    await removeImage(engine, removal);
    expect(engine.images).toMatchObject([{ id: "sha256:2", names: [removal.image] }]);
  });

  test("that is removed concurrently is not an error, but one that remains is", async () => {
    const refuse = refusal(500, "unrecognized image ID sha256:1");
    engine.answers["DELETE /images/serf-test:1"] = refuse;
    await expect(removeImage(engine, removal)).rejects.toThrow("unrecognized");
    engine.answers["DELETE /images/serf-test:1"] = (request) => {
      engine.images = [];
      refuse(request);
    };
    await removeImage(engine, removal);
  });
});
