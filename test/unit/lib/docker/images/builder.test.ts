import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { clientError } from "../../../../../lib/docker/client.ts";
import { chooseBuilder } from "../../../../../lib/docker/images/builder.ts";
import { fakeClients } from "../../../support/fakeClient.ts";
import { FakeEngine, refusal } from "../../../support/fakeEngine.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

let engine: FakeEngine;

function setEngine(apiVersion: number, reachesRegistry: boolean): void {
  engine.apiVersion = apiVersion;
  engine.answers["GET /distribution/docker/dockerfile:1/json"] = reachesRegistry
    ? () => ({ Descriptor: { digest: "sha256:1" } })
    : refusal(500, "no such host");
}

beforeEach(() => {
  engine = new FakeEngine();
  setEngine(41, false);
  process.env["DOCKER_BUILDKIT"] = "";
  process.env["SSH_AUTH_SOCK"] = "";
  fakeClients({ version: "20.10.24+dfsg1" });
});

function choose(dockerfile: string, more = {}) {
  const context = temporaryFolder();
  writeFileSync(join(context, "Dockerfile"), dockerfile);
  return chooseBuilder(engine, { context, ...more }, "build");
}

const withBuildKit = { client: "docker", usesBuildKit: true };

test.each([{ version: "20.10.24+dfsg1" }, { version: "29.5.2", buildx: "works" as const }])(
  "the client $version builds with BuildKit",
  async (client) => {
    fakeClients(client);
    expect(await choose("FROM a")).toEqual(withBuildKit);
  },
);

test("another client on the PATH builds if the first one has no BuildKit", async () => {
  const [, , client] = fakeClients(
    { version: "28.2.2" },
    { version: "29.2.1", isTooNew: true },
    { version: "20.10.24" },
  );
  expect(await choose("FROM a")).toEqual({ client, usesBuildKit: true });
});

test.each([undefined, "too new" as const])(
  "with buildx %s only what needs BuildKit is refused",
  async (buildx) => {
    fakeClients({ version: "29.5.2", ...(buildx && { buildx }) });
    expect(await choose("FROM a")).toEqual({ client: "docker", usesBuildKit: false });
    await expect(choose("COPY --chmod=755 a b")).rejects.toThrow(
      /^build uses COPY --chmod, which needs BuildKit, but .* the package docker-buildx/,
    );
    await expect(choose("FROM a", { secrets: ["npm"] })).rejects.toThrow("build uses secrets");
  },
);

test("DOCKER_BUILDKIT=0 counts", async () => {
  process.env["DOCKER_BUILDKIT"] = "0";
  expect(await choose("FROM a")).toMatchObject({ usesBuildKit: false });
  await expect(choose("RUN --mount=type=cache a")).rejects.toThrow(
    "DOCKER_BUILDKIT is 0; unset it",
  );
});

test("Docker 20.10 gets a parser for heredocs from the registry", async () => {
  await expect(choose("RUN <<EOF")).rejects.toThrow(
    "build uses a heredoc, for which this engine needs the image docker/dockerfile:1, but it cannot pull that; install Docker Engine 23 or newer",
  );
  setEngine(41, true);
  expect(await choose("RUN <<EOF")).toEqual({ ...withBuildKit, frontend: "docker/dockerfile:1" });
});

test("a newer engine needs no registry, even if the Dockerfile names Docker's parser", async () => {
  const dockerfile = "# syntax=docker/dockerfile:1\nRUN <<EOF";
  setEngine(43, false);
  expect(await choose(dockerfile)).toEqual({ ...withBuildKit, dockerfile: "\nRUN <<EOF" });
  expect(await choose("# syntax=team/parser\nFROM a")).toEqual(withBuildKit);
  setEngine(43, true);
  expect(await choose(dockerfile)).toEqual(withBuildKit);
});

test.each([
  ["default", "build.ssh has default, but no SSH agent runs"],
  ["git=/nonexistent/key", "build.ssh has git=/nonexistent/key, but there is no such file"],
])("ssh: %s is refused if it is not there", async (entry, message) => {
  await expect(choose("FROM a", { ssh: [entry] })).rejects.toThrow(message);
});

test("a client that the engine refuses is named", async () => {
  expect(await clientError(engine)).toBeUndefined();
  fakeClients({ version: "29.2.1", isTooNew: true });
  expect(await clientError(engine)).toBe(
    "the docker client is 29.2.1, which cannot use this engine's API 1.41; install the client 29.3 or newer, or Docker Engine 25 or newer",
  );
});
