import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { clientEngine } from "../../../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../../../lib/naming/labels.ts";
import { query } from "../../../../../../lib/docker/api.ts";
import { listContainers, listImages } from "../../../../../../lib/docker/inventory.ts";
import { unusedNames, removeImage } from "../../../../../../lib/docker/images/build.ts";
import { FakeEngine } from "../../../../support/fakeEngine.ts";

vi.mock(import("../../../../../../lib/docker/inventory.ts"));

const names = ["serf-test:1", "serf-test:2", "own/name:1"];

test("only the image is removed while members run, since their image may have another of its names", () => {
  expect(unusedNames("serf-test:1", names, false)).toEqual(["serf-test:1"]);
});

test("images of earlier changes are removed with the last member, but never a name added by someone else", () => {
  expect(unusedNames("serf-test:1", names, true)).toEqual(["serf-test:1", "serf-test:2"]);
});

describe("an image", () => {
  const labels = labelsOf("serf", "test");
  const label = ["serf.project=serf", "serf.stack=test", "serf.role"];
  const members = query({ all: "1", filters: { ancestor: ["serf-test:1"], label } });
  const users = `GET /v1.41/containers/json?${members}`;
  const removal = "DELETE /v1.41/images/serf-test:1";
  const found = { id: "sha256:1", names: ["serf-test:1"], labels };
  let engine: FakeEngine;

  beforeEach(async () => {
    engine = await FakeEngine.start();
    vi.mocked(listContainers).mockResolvedValue([]);
  });

  afterEach(() => engine.stop());

  test("stays as long as a member uses it", async () => {
    engine.answers = { [users]: { body: "[{}]" } };
    await removeImage(clientEngine(), { image: "serf-test:1", labels });
    expect(engine.asked.map(({ request }) => request)).toEqual([users]);
  });

  test("that is removed concurrently is not an error, but one that remains is", async () => {
    const body = JSON.stringify({ message: "unrecognized image ID sha256:1" });
    const none = { body: "[]" };
    engine.answers = {
      [users]: none,
      "GET /v1.41/images/json": none,
      [removal]: { status: 500, body },
    };
    vi.mocked(listImages).mockResolvedValueOnce([found]).mockResolvedValue([]);
    await removeImage(clientEngine(), { image: "serf-test:1", labels });
    vi.mocked(listImages).mockResolvedValue([found]);
    await expect(removeImage(clientEngine(), { image: "serf-test:1", labels })).rejects.toThrow(
      "unrecognized",
    );
  });
});
