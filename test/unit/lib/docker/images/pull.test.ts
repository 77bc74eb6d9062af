import { expect, test } from "vitest";
import { digestsOf, normalizeImageName, pullImage } from "../../../../../lib/docker/images/pull.ts";
import { fakeClients } from "../../../support/fakeClient.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

test.each([
  ["team/shop:2", "team/shop"],
  ["docker.io/team/shop:2", "team/shop"],
  ["index.docker.io/team/shop", "team/shop"],
  ["docker.io/library/nginx:1.29", "nginx"],
  ["library/nginx", "nginx"],
  ["localhost:5000/shop", "localhost:5000/shop"],
])("the digest of %s is that of %s on the engine", (image, repository) => {
  const RepoDigests = ["other@sha256:0", `${repository}@sha256:1`];
  expect(digestsOf({ RepoDigests }, image)).toEqual(["sha256:1"]);
  expect(digestsOf({ RepoDigests: null }, image)).toEqual([]);
});

test("an image that is in no registry, or in another one than its name says, has no digest there", () => {
  const RepoDigests = ["shop@sha256:1", "localhost:5000/shop@sha256:1", "nginx@sha256:1"];
  const pulled = (...from: string[]) => ({
    RepoDigests,
    Identity: { Pull: from.map((Repository) => ({ Repository })) },
  });
  const images = ["shop", "localhost:5000/shop:2", "nginx:1.29"];
  const found = (engineImage: Parameters<typeof digestsOf>[0]) =>
    images.filter((image) => digestsOf(engineImage, image).length > 0);
  expect(found({ RepoDigests, Identity: {} })).toEqual([]);
  expect(found(pulled("localhost:5000/shop"))).toEqual(["localhost:5000/shop:2"]);
  expect(found(pulled("localhost/shop"))).toEqual(["localhost:5000/shop:2"]);
  expect(found(pulled("docker.io/library/nginx"))).toEqual(["nginx:1.29"]);
  expect(found({ RepoDigests })).toEqual(images);
});

test("the engine calls an image without a tag latest", () => {
  expect(normalizeImageName("localhost:5000/shop")).toBe("localhost:5000/shop:latest");
  expect(normalizeImageName("docker.io/library/nginx:1.29")).toBe("nginx:1.29");
});

test("an image without a variant for the engine is not taken for a missing login", async () => {
  const said = "no matching manifest for linux/arm64/v8 in the manifest list entries";
  fakeClients({ version: "28.2.2", pull: `echo ${said} >&2; exit 1` });
  await expect(pullImage(new FakeEngine(), { image: "old:1", setting: "web" })).rejects.toThrow(
    "web is old:1, but it has no variant for the Docker engine's architecture, linux/arm64/v8; use another image",
  );
});
