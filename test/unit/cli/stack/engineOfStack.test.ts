import { writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import {
  enginesOf,
  imageNeeds,
  namesEngineOrImages,
  pulumiEnvironment,
} from "../../../../cli/stack/engineOfStack.ts";
import { stackSettings } from "../../../../cli/stack/settings.ts";
import { parallelism } from "../../../../cli/pulumi/deploy.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

/** The options and the environment with which Pulumi deploys a stack with these settings. */
async function pulumiFor(settings: Readonly<Record<string, string>>, inherited = {}) {
  const values = Object.entries(settings).map(
    ([key, value]) => [`serf:${key}`, { value, secret: false }] as const,
  );
  const engines = await enginesOf("dev", stackSettings(Object.fromEntries(values)));
  const env = pulumiEnvironment(inherited, engines);
  return { options: parallelism(env), env };
}

test("Pulumi works on many resources at once", async () => {
  const { options, env } = await pulumiFor({ dockerHost: "unix:///run/engine.sock" });
  expect(options).toEqual(["--parallel", "32"]);
  expect(env["DOCKER_HOST"]).toBe("unix:///run/engine.sock");
});

test("over SSH it opens no more connections than a server takes", async () => {
  const { options, env } = await pulumiFor({ dockerHost: "ssh://me@edge.example" });
  expect(options).toEqual([]);
  expect(env["PULUMI_PARALLEL"]).toBe("8");
});

test("the user's own number is kept", async () => {
  const { options, env } = await pulumiFor(
    { dockerHost: "ssh://me@edge.example" },
    { PULUMI_PARALLEL: "3" },
  );
  expect(options).toEqual([]);
  expect(env["PULUMI_PARALLEL"]).toBe("3");
});

test("the engine that a stack's file names is found without Pulumi", () => {
  const before = process.cwd();
  process.chdir(temporaryFolder());
  try {
    writeFileSync("Pulumi.yaml", "name: serf\n");
    writeFileSync("Pulumi.other.yaml", "config:\n  serf:joiners: 3\n  app:dockerHost: a\n");
    writeFileSync("Pulumi.far.yaml", "config:\n  serf:dockerHost: ssh://me@edge.example\n");
    writeFileSync("Pulumi.many.yaml", "config:\n  serf:engines:\n    - name: a\n");
    expect(["new", "other", "far", "many"].filter(namesEngineOrImages)).toEqual(["far", "many"]);
  } finally {
    process.chdir(before);
  }
});

test("setup pulls no base image that the settings take from a mirror", () => {
  const needs = (values: Record<string, string>) =>
    imageNeeds(
      stackSettings(
        Object.fromEntries(
          Object.entries(values).map(([key, value]) => [`serf:${key}`, { value }]),
        ),
      ),
      true,
    );
  expect(needs({ balancer: '{"port":80}' })).toEqual({ haproxy: true, replaced: [] });
  expect(
    needs({
      balancer: '{"port":80,"image":"mirror/haproxy"}',
      builderImage: "mirror/golang",
      runtimeImage: "",
    }),
  ).toEqual({ haproxy: false, replaced: ["builderImage"] });
});
