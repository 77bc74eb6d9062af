// A value from an env file reaches its containers, and is in plain text in no input of any resource.
import { randomUUID } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { randomNumbers } from "../support/random.ts";
import { type Declared, labelsIn, ofType, revealSecret, stateOf, types } from "./support/mocks.ts";
import { deploy } from "./support/program.ts";

const envFile = join(tmpdir(), `serf-test-${randomUUID()}.env`);
afterAll(() => rmSync(envFile));

const kinds = {
  web: { app: { image: "a:1", envFile, port: 80, release: ["migrate"] } },
  db: { workload: { image: "a:1", envFile, port: 5432 } },
  // The shell that waits for db drops names with a dot, so the command line sets them again.
  worker: { app: { image: "a:1", envFile, after: ["db"] } },
  job: { app: { image: "a:1", envFile, schedule: "@daily" } },
};

const resources = ["web-1-app", "web-release", "db-1", "worker-1-app", "job-1-app"];

const configOf = (groups: object, others = {}) => ({
  groups: JSON.stringify(
    Object.fromEntries(
      Object.entries(groups).map(([name, group]) => [name, { count: 1, ...group }]),
    ),
  ),
  ...others,
});

const isSecret = (value: unknown) =>
  typeof value === "object" && value !== null && "4dabf18193072939515e22adb298388d" in value;

/** All inputs without their secrets. */
const publicText = (declared: readonly Declared[]) =>
  JSON.stringify(declared, (_, value: unknown) => (isSecret(value) ? undefined : value));

async function deployWith(text: string, deployment: Parameters<typeof deploy>[0]) {
  writeFileSync(envFile, text);
  return (await deploy(deployment)).declared;
}

test("apps, workloads, jobs and release commands get the values as secrets", async () => {
  const config = configOf(kinds);
  const declared = await deployWith("PW=canary-1\nspring.password=canary-2\n", { config });
  const containers = ofType(declared, types.container);
  for (const name of resources) {
    expect(revealSecret(containers[name]!.inputs["envs"]), name).toEqual(
      expect.arrayContaining(["PW=canary-1", "spring.password=canary-2"]),
    );
  }
  expect(revealSecret(containers["worker-1-app"]!.inputs["command"])).toContain(
    "spring.password=canary-2",
  );
  expect(publicText(declared)).not.toContain("canary");
  // Not even a hash depends on them.
  const other = await deployWith("PW=other-1\nspring.password=other-2\n", { config });
  const sorted = (all: Declared[]) => all.map((resource) => publicText([resource])).sort();
  expect(sorted(other)).toEqual(sorted(declared));
});

test("so does a Swarm service, which takes no value for a template", async () => {
  const web = { app: { image: "a:1", envFile } };
  const config = configOf(
    { web },
    { swarm: "services", registry: "r.example/serf", gossipPort: "auto", rpcPort: "auto" },
  );
  const declared = await deployWith("PW=canary{{1\nspring.password=canary-2\n", { config });
  const { taskSpec } = ofType(declared, types.service)["serf-test-web-app"]!.inputs;
  expect(JSON.stringify(taskSpec)).toContain(JSON.stringify('canary{{"{{"}}1'));
  expect(publicText(declared)).not.toContain("canary");
});

test.for([
  [types.container, { envs: ["PW=pa$$word"] }],
  [types.service, { taskSpec: { containerSpec: { env: { PW: "pa$$word" } } } }],
] as const)("a $$ that a %s runs with does not become a $ unasked", async ([type, outputs]) => {
  const deployment = {
    config: configOf({ web: kinds.web }),
    state: stateOf([[type, "other", outputs]]),
    preview: true,
  };
  await expect(deployWith("PW=pa$$word", deployment)).rejects.toThrow(
    /^(?!.*word).*line 1 .*PW .*single quotes/,
  );
  for (const text of ["PW='pa$$word'", "PW='pa$word'", "PW=other$$word"])
    await deployWith(text, deployment);
});

test("a container's spec changes if and only if its variables do", async () => {
  const random = randomNumbers(143);
  const pick = (...choices: string[]) => choices[Math.floor(random() * choices.length)]!;
  const config = configOf(kinds);
  let previous: { text: string; containers: Declared[] } | undefined;
  for (let step = 0; step < 16; step++) {
    const text = pick("A=a/1", "A=a/2") + pick("", "", "\nB=word");
    const state = (previous?.containers ?? []).map(({ type, name, inputs }) => ({
      urn: `urn:pulumi:test::serf::${type}::${name}`,
      type,
      outputs: { ...inputs, id: `${name}-id`, envs: revealSecret(inputs["envs"]) },
    }));
    const all = ofType(await deployWith(text, { config, state }), types.container);
    const containers = resources.map((name) => all[name]!);
    for (const [index, before] of previous?.containers.entries() ?? []) {
      const isSame = labelsIn(before)["serf.spec"] === labelsIn(containers[index]!)["serf.spec"];
      expect(isSame, `${before.name} in step ${step}`).toBe(text === previous!.text);
    }
    previous = { text, containers };
  }
});
