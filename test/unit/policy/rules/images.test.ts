import { expect, test } from "vitest";
import { images } from "../../../../policy/rules/images.ts";
import { unknownValue } from "../../../../policy/rules/rule.ts";
import { command, container, image, resource, service } from "../../support/resources.ts";

const check = (...resources: Parameters<typeof images.check>[0]) => images.check(resources, {});
const digest = `sha256:${"0123456789abcdef".repeat(4)}`;

test("an image that is built is known by its name", () => {
  expect(check(image(), container())).toEqual([]);
  const build = (program: string, stdin: unknown) =>
    command("image-build", { create: `node programs/${program}.ts`, stdin });
  const built = image({ build: undefined }, { dependencies: [build("", "").urn] });
  const input = (name: string) => JSON.stringify({ image: name, context: "docker" });
  expect(check(build("imageBuild", input("serf-dev:0123")), built, container())).toEqual([]);
  // In a preview the image's labels may not be known yet.
  expect(check(build("imageBuild", unknownValue), built, container())).toEqual([]);
  for (const other of [build("another", unknownValue), build("imageBuild", input("another:1"))]) {
    const urns = check(other, built, container()).map(({ urn }) => urn);
    expect(urns).toEqual([built.urn, container().urn]);
  }
});

test("so is the name under which it is pushed for other engines", () => {
  const name = "registry.example:5000/serf:0123";
  const inputs = { sourceImage: "serf-dev:0123", targetImage: name };
  const tag = resource("docker:index/tag:Tag", "pushed-image", inputs);
  const users = [image({ name, build: undefined }), container({ image: name })];
  expect(check(image(), tag, ...users)).toEqual([]);
  const unknown = resource(
    "docker:index/tag:Tag",
    "pushed-image",
    { ...inputs, sourceImage: unknownValue },
    { sources: { sourceImage: [image().urn] } },
  );
  expect(check(image(), unknown, ...users)).toEqual([]);
  expect(check(tag, ...users)).toHaveLength(2);
});

test("so is the one that engines pull after it was pushed, although its digest is not known yet", () => {
  const pushed = resource("docker:index/registryImage:RegistryImage", "pushed-image", {});
  const pulled = (sources: object) => image({ name: unknownValue, build: undefined }, sources);
  expect(check(pushed, pulled({ sources: { name: [pushed.urn] } }))).toEqual([]);
  expect(check(pushed, pulled({}))).toHaveLength(1);
});

test.each([digest, `busybox@${digest}`, `registry.example:5000/serf:1@${digest}`])(
  "%s is pinned",
  (name) => {
    expect(check(container({ image: name }))).toEqual([]);
  },
);

test.each(["busybox", "busybox:latest", "serf-dev:0123", `busybox@${digest.slice(0, -1)}`])(
  "%s is not",
  (name) => {
    const one = container({ image: name });
    const allowed = "a name with a digest, an image ID, or an image that this stack builds";
    expect(check(one)).toEqual([
      { urn: one.urn, message: `image must be ${allowed}, but is "${name}".` },
    ]);
  },
);

test("an ID that is not known yet is that of an image that is built", () => {
  const sources = { image: [image().urn] };
  expect(check(image(), container({ image: unknownValue }, { sources }))).toEqual([]);
  expect(check(image(), container({ image: unknownValue }))).toHaveLength(1);
});

test.each([`registry.example:5000/serf@${digest}`, `registry.example:5000/serf:1@${digest}`])(
  "all nodes get the same image as %s",
  (name) => {
    expect(check(service({ spec: { image: name } }))).toEqual([]);
  },
);

test.each(["serf-dev:0123", digest, "registry.example:5000/serf:1", undefined])(
  "but not as %s, even if the stack builds it",
  (name) => {
    const one = service({ spec: { image: name } });
    const shown = name === undefined ? "not set" : `"${name}"`;
    const message = `taskSpec.containerSpec.image must be a name in a registry with its digest, but is ${shown}.`;
    expect(check(image(), one)).toEqual([{ urn: one.urn, message }]);
  },
);

test("a digest that is not known yet is that of an image that is pushed", () => {
  const pushed = resource("docker:index/registryImage:RegistryImage", "pushed-image");
  const one = service(
    { spec: { image: unknownValue } },
    { sources: { taskSpec: [pushed.urn, image().urn] } },
  );
  expect(check(image(), pushed, one)).toEqual([]);
  expect(check(image(), one)).toHaveLength(1);
});

test("the ID of an image that is pulled by its digest is pinned before it is known", () => {
  const user = container({ image: unknownValue }, { sources: { image: [image().urn] } });
  expect(check(image({ name: `busybox@${digest}`, build: undefined }), user)).toEqual([]);
  expect(check(image({ name: "busybox", build: undefined }), user)).toHaveLength(2);
});
