import { expect, test } from "vitest";
import { digestsOf, normalizeImageName } from "../../../../../lib/docker/images/pull.ts";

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
