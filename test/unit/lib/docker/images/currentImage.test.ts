import { expect, test } from "vitest";
import { currentImage } from "../../../../../lib/docker/images/currentImage.ts";
import { FakeEngine, refusal } from "../../../support/fakeEngine.ts";

const [first, second] = ["sha256:1", "sha256:2"];

/** Previews `shop:1`. The registry has these digests by the tag, or by a digest. */
async function preview(
  apiVersion: string,
  image: object,
  registry: Record<string, string>,
  message = "manifest unknown",
) {
  const engine = new FakeEngine();
  engine.apiVersion = Number(apiVersion.split(".")[1]);
  engine.answers["GET /images/shop:1/json"] = () => ({ Id: "id", ...image });
  for (const name of ["shop:1", `shop@${first}`]) {
    const digest = registry[name];
    engine.answers[`GET /distribution/${name}/json`] = digest
      ? () => ({ Descriptor: { digest } })
      : refusal(404, message);
  }
  return await currentImage(engine, "shop:1", false);
}

const inContainerd = { Descriptor: {}, RepoDigests: [`shop@${first}`] };

test.each(["1.52", "1.53"])(
  "with API %s a local image is not mistaken for a registry image of the same name",
  async (api) => {
    expect(await preview(api, inContainerd, { "shop:1": second })).toMatchObject({
      id: "id",
      isPulled: false,
    });
  },
);

test.each([
  ["1.52", inContainerd],
  ["1.53", { ...inContainerd, Identity: { Pull: [{ Repository: "docker.io/library/shop" }] } }],
  ["1.41", { RepoDigests: [`shop@${first}`] }],
])("with API %s a pulled image follows its tag", async (api, image) => {
  const registry = { "shop:1": second, [`shop@${first}`]: first };
  expect(await preview(api, image, registry)).toEqual({ id: second, isPulled: true });
});

test("any of an image's digests shows that the engine has it", async () => {
  const image = { RepoDigests: [`shop@${first}`, `shop@${second}`] };
  expect(await preview("1.41", image, { "shop:1": second })).toMatchObject({
    isPulled: false,
    onEngine: image,
  });
});

test.each([
  ["1.41", { RepoDigests: [`shop@${first}`] }, "unauthorized: log in", "unauthorized"],
  ["1.52", inContainerd, "toomanyrequests: wait", "rate limited"],
  // This engine does not say whether it has built the image, and Docker Hub refuses a repository that does not exist.
  ["1.52", inContainerd, "denied: no such repository", undefined],
])(
  "with API %s and %j the answer %j is a failure of the kind %s",
  async (api, image, answer, kind) => {
    expect((await preview(api, image, {}, answer))?.failure?.kind).toBe(kind);
  },
);
