import { chmodSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { hashBuild } from "../../../../lib/docker/images/buildContext.ts";
import {
  registryImageName,
  isRepository,
  registryOf,
} from "../../../../lib/docker/images/registry.ts";
import { imageChoice, imageRef } from "../../../../lib/serf/image.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { place } from "../../support/settings.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

describe("hashBuild", () => {
  let dir: string;
  beforeEach(() => {
    dir = temporaryFolder();
    writeFileSync(join(dir, "Dockerfile"), "FROM scratch\n");
    mkdirSync(join(dir, "handlers"));
    writeFileSync(join(dir, "handlers", "load"), "echo 1\n", { mode: 0o644 });
  });

  const hash = (args: Record<string, string> = { A: "1", B: "2" }) => hashBuild(dir, args);

  test("is the same for the same content, whatever the order and the times", () => {
    const before = hash();
    writeFileSync(join(dir, "Dockerfile"), "FROM scratch\n");
    expect(hash({ B: "2", A: "1" })).toBe(before);
    expect(before).toMatch(/^[0-9a-f]{12}$/);
  });

  test.each<[string, () => void]>([
    ["a file's content", () => writeFileSync(join(dir, "handlers", "load"), "echo 2\n")],
    ["a file's executable bit", () => chmodSync(join(dir, "handlers", "load"), 0o755)],
    ["a new file, even an empty one", () => writeFileSync(join(dir, "new"), "")],
    ["a file's absence", () => rmSync(join(dir, "handlers", "load"))],
    ["a link", () => symlinkSync("load", join(dir, "handlers", "now"))],
    [
      "the target of a link",
      () => {
        rmSync(join(dir, "link"));
        symlinkSync("handlers", join(dir, "link"));
      },
    ],
    ["what only one of Docker's builders leaves out", () => writeFileSync(join(dir, "a.log"), "1")],
    ["what the list spells in capitals", () => writeFileSync(join(dir, "data"), "1")],
  ])("changes with %s", (_, change) => {
    writeFileSync(join(dir, ".dockerignore"), "*.log\nDATA\n");
    writeFileSync(join(dir, "Dockerfile.dockerignore"), "*.md\nDATA\n");
    symlinkSync("Dockerfile", join(dir, "link"));
    const before = hash();
    change();
    expect(hash()).not.toBe(before);
  });

  test("is the same however the folder is named", () => {
    expect(hashBuild(`${dir}/`, { A: "1", B: "2" })).toBe(hash());
    expect(hashBuild(`./${relative(".", dir)}`, { A: "1", B: "2" })).toBe(hash());
  });

  test("does not change with what .dockerignore names", () => {
    writeFileSync(join(dir, ".dockerignore"), "node_modules\n*.log\nDockerfile\n");
    const before = hash();
    mkdirSync(join(dir, "node_modules"));
    writeFileSync(join(dir, "node_modules", "a.js"), "1");
    writeFileSync(join(dir, "b.log"), "1");
    expect(hash()).toBe(before);
    writeFileSync(join(dir, "Dockerfile"), "FROM other\n");
    expect(hash()).not.toBe(before);
  });

  test("changes with the stage, and with the Dockerfile, which is sent whatever .dockerignore names", () => {
    writeFileSync(join(dir, ".dockerignore"), "*\n");
    const other = () => hashBuild(dir, {}, { dockerfile: "handlers/load" });
    const before = other();
    expect(new Set([hash({}), before, hashBuild(dir, {}, { target: "web" })]).size).toBe(3);
    writeFileSync(join(dir, "handlers", "load"), "echo 2\n");
    expect(other()).not.toBe(before);
  });

  test("changes with a build argument's name and value", () => {
    expect(new Set([hash({ A: "1" }), hash({ A: "2" }), hash({ B: "1" }), hash({})]).size).toBe(4);
  });
});

test("an image's name depends on the user's own handlers, and not on where they are", () => {
  const nameWith = (handlerFolder?: string) =>
    imageRef("serf", {
      serfVersion: "0.11.0",
      builderImage: undefined,
      runtimeImage: undefined,
      handlerFolder,
    });
  const [first, clone] = [temporaryFolder(), temporaryFolder()];
  for (const dir of [first, clone]) {
    writeFileSync(join(dir, "deploy"), "echo 1\n", { mode: 0o755 });
  }
  const before = nameWith(first);
  expect(nameWith(clone)).toBe(before);
  expect(nameWith()).not.toBe(before);
  writeFileSync(join(first, "deploy"), "echo 2\n");
  expect(nameWith(first)).not.toBe(before);
});

test("only the image of Swarm services has the user's own handlers", () => {
  const settings = {
    serfVersion: "0.11.0",
    builderImage: "a",
    runtimeImage: "b",
    handlerFolder: "c",
  };
  expect(imageChoice({ ...settings, swarm: "services" }, {}).handlerFolder).toBe("c");
  expect(imageChoice({ ...settings, swarm: "off" }, {})).not.toHaveProperty("handlerFolder");
});

test.each([
  ["registry.example/serf", true],
  ["registry.example:5000/team/serf", true],
  ["localhost:5000/serf", true],
  ["10.0.0.1:5000/serf", true],
  ["registry:5000/serf", true],
  // Docker would take these for repositories of its own registry.
  ["serf", false],
  ["team/serf", false],
  ["registry.example/serf:1", false],
  ["registry.example/", false],
  ["https://registry.example/serf", false],
  ["registry.example/Serf", false],
])("%s is a repository with a registry: %s", (text, is) => {
  expect(isRepository(text)).toBe(is);
});

test("an image keeps its tag, and the login is that of the registry's host", () => {
  const values = { swarm: "services", registry: "registry.example:5000/team/serf" };
  const registry = registryOf(parseSettings(values, place));
  expect(registry.address).toBe("registry.example:5000");
  const plain = registryOf(parseSettings({ ...values, registryInsecure: "true" }, place));
  expect(plain.address).toBe("http://registry.example:5000");
  expect(registryImageName(registry, "serf-demo:0123456789ab")).toBe(
    "registry.example:5000/team/serf:0123456789ab",
  );
});
