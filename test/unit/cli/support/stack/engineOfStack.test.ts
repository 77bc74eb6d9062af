import { writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { namesEngine } from "../../../../../cli/support/stack/engineOfStack.ts";
import { StackSettings } from "../../../../../cli/support/stack/settings.ts";
import { parallelism } from "../../../../../cli/support/stack/stack.ts";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

const variables = ["DOCKER_HOST", "DOCKER_TLS_VERIFY", "DOCKER_TLS", "DOCKER_CERT_PATH"];

beforeEach(() => {
  for (const name of [...variables, "SERF_DOCKER_HOST_SOURCE", "PULUMI_PARALLEL"]) {
    vi.stubEnv(name, undefined);
  }
});

afterEach(() => {
  vi.unstubAllEnvs();
});

/** The options with which Pulumi deploys a stack with these settings. */
async function optionsFor(settings: Readonly<Record<string, string>>): Promise<string[]> {
  const values = Object.entries(settings).map(
    ([key, value]) => [`serf:${key}`, { value, secret: false }] as const,
  );
  await useEngineOf(clientEngine(), "dev", new StackSettings(Object.fromEntries(values)));
  return parallelism(process.env);
}

test("Pulumi works on many resources at once", async () => {
  expect(await optionsFor({ dockerHost: "unix:///run/engine.sock" })).toEqual(["--parallel", "32"]);
  expect(process.env["DOCKER_HOST"]).toBe("unix:///run/engine.sock");
});

test("over SSH it opens no more connections than a server takes", async () => {
  expect(await optionsFor({ dockerHost: "ssh://me@edge.example" })).toEqual([]);
  expect(process.env["PULUMI_PARALLEL"]).toBe("8");
});

test("the user's own number is kept", async () => {
  vi.stubEnv("PULUMI_PARALLEL", "3");
  expect(await optionsFor({ dockerHost: "ssh://me@edge.example" })).toEqual([]);
  expect(process.env["PULUMI_PARALLEL"]).toBe("3");
});

test("the engine that a stack's file names is found without Pulumi", () => {
  const before = process.cwd();
  process.chdir(temporaryFolder());
  try {
    writeFileSync("Pulumi.yaml", "name: serf\n");
    writeFileSync("Pulumi.other.yaml", "config:\n  serf:joiners: 3\n  app:dockerHost: a\n");
    writeFileSync("Pulumi.far.yaml", "config:\n  serf:dockerHost: ssh://me@edge.example\n");
    writeFileSync("Pulumi.many.yaml", "config:\n  serf:engines:\n    - name: a\n");
    expect(["new", "other", "far", "many"].filter(namesEngine)).toEqual(["far", "many"]);
  } finally {
    process.chdir(before);
  }
});
