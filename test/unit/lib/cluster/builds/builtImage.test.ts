import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { builtImage } from "../../../../../lib/cluster/builds/builtImage.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

test.each([
  ["ARG RUNTIME_IMAGE=busybox:1.37", "fallback"],
  ['ARG RUNTIME_IMAGE="busybox"\r', "fallback"],
  // The argument is part of the names of existing images.
  ["# ARG RUNTIME_IMAGE=node:22", "fallback"],
  ["ARG MY_RUNTIME_IMAGE=node:22", "fallback"],
  ["ARG RUNTIME_IMAGE=node:22", undefined],
  ["arg TAG=1 RUNTIME_IMAGE='busybox-extras:1'", undefined],
])("with %j a build gets the RUNTIME_IMAGE %s", (line, expected) => {
  const context = temporaryFolder();
  writeFileSync(join(context, "Dockerfile.prod"), `${line}\nFROM scratch\n`);
  const naming = { names: namesOf("serf", "dev"), fallbacks: { runtimeImage: "fallback" } };
  const build = { context, dockerfile: "Dockerfile.prod", args: {} };
  expect(builtImage(naming, "web", build).buildArgs["RUNTIME_IMAGE"]).toBe(expected);
});
