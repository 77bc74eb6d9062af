import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeEach, expect, test } from "vitest";
import { buildKitClient } from "../../../lib/docker/client.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { buildImage, type ImageBuild, secretVariable } from "../../../lib/docker/images/build.ts";
import { queryRegistry } from "../../../lib/docker/images/registry.ts";
import { docker } from "../../support/docker.ts";
import { busyboxImage } from "../support/baseImages.ts";
import { skipFor } from "../support/describeUnless.ts";
import { temporaryFolder } from "../support/stack.ts";

// Dockerfiles that need BuildKit, with this machine's client and engine.

const image = "serf-e2e-build:1";
const [context, keys] = [temporaryFolder(), temporaryFolder()];

const hasBuildKit = (await buildKitClient(clientEngine())) !== undefined;
beforeEach((context) =>
  skipFor(context, hasBuildKit ? undefined : "The docker client has no buildx."),
);

afterAll(() => docker(["rmi", "--force", image]));

/** Builds the steps, and returns what `/result` prints in the image. */
async function build(
  steps: string,
  more: Partial<ImageBuild> = {},
  directive = "",
): Promise<string> {
  const base = await busyboxImage();
  writeFileSync(join(context, "Dockerfile"), `${directive}FROM ${base}\n${steps}\n`);
  await buildImage(clientEngine(), { image, context, buildArgs: {}, labels: {}, ...more });
  return await docker(["run", "--rm", "--network=none", image, "/result"], 60_000);
}

const printing = (text: string) =>
  `printf '#!/bin/sh\\necho %s' "${text}" > /result && chmod 755 /result`;

test.each(["", "# syntax=docker/dockerfile:1\n"])(
  "a cache and a mode, after %j",
  async (directive) => {
    writeFileSync(join(context, "result"), "#!/bin/sh\nls /cache/file 2> /dev/null || echo clean");
    const steps =
      "RUN --mount=type=cache,target=/cache touch /cache/file\nCOPY --chmod=755 result /";
    expect(await build(steps, {}, directive)).toBe("clean\n");
  },
);

test("a secret is there during the build, and not in the image's history", async () => {
  process.env[secretVariable(0)] = "open sesame";
  const steps = `RUN --mount=type=secret,id=npm,required ${printing("$(wc -c < /run/secrets/npm)")}`;
  expect(await build(steps, { secrets: ["npm"] })).toBe("11\n");
  expect(await docker(["history", "--no-trunc", image])).not.toContain("sesame");
});

test("an SSH key is offered by an agent", async () => {
  const key = join(keys, "key");
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  writeFileSync(key, privateKey.export({ type: "pkcs1", format: "pem" }), { mode: 0o600 });
  const steps = `RUN --mount=type=ssh,id=git,required test -S "$SSH_AUTH_SOCK" && ${printing("agent")}`;
  expect(await build(steps, { ssh: [`git=${key}`] })).toBe("agent\n");
});

test("a heredoc builds, unless the engine neither supports it nor can fetch a parser", async () => {
  const isPossible =
    (await clientEngine().client.apiVersion()) > 41 ||
    (await queryRegistry(clientEngine(), "docker/dockerfile:1")).digest;
  const outcome = await build("COPY --chmod=755 <<END /result\n#!/bin/sh\necho here\nEND").catch(
    String,
  );
  expect(outcome).toMatch(
    isPossible ? /^here\n$/ : /uses a heredoc, .*; install Docker Engine 23 or newer$/,
  );
});
