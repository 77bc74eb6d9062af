import { existsSync, readdirSync, readFileSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { docker } from "../../support/docker.ts";
import { hostAgentOf } from "../support/hostAgent.ts";
import { containersOf, remainsOf } from "../support/inspect.ts";
import { silentServer } from "../support/silentServer.ts";
import { projectWith } from "../support/stack.ts";

// Reviews without an engine: a preview compares the configuration with the state only.

const stack = "e2e-offline";
const config = {
  subnet: "172.31.218.0/24",
  gossipPort: 18180,
  rpcPort: 18190,
  joiners: 1,
  convergenceTimeout: 120,
};

const project = projectWith({ [stack]: config });
const hostAgent = await hostAgentOf(project, stack, config.rpcPort);
const silent = silentServer();

/** Runs an action while the docker client's variables point to an engine. */
async function withEngine<T>(host: string, work: () => Promise<T>): Promise<T> {
  vi.stubEnv("DOCKER_HOST", host);
  try {
    return await work();
  } finally {
    vi.unstubAllEnvs();
  }
}

const nowhere = "unix:///nowhere/docker.sock";

test("the state has only properties that @pulumi/docker knows, and not where they were declared", async () => {
  const state = await project.succeed("pulumi", "stack", "export", "--stack", stack);
  expect(state).not.toContain("components/cluster/");
  const { deployment } = JSON.parse(state) as {
    deployment: { resources: { type: string; outputs?: object }[] };
  };
  const checked = deployment.resources.filter(({ type }) => type.startsWith("docker:index/"));
  expect(new Set(checked.map(({ type }) => type)).size).toBe(4);
  for (const { type, outputs = {} } of checked) {
    const [, name] = /\/(\w+):/.exec(type)!;
    const sdk = readFileSync(`node_modules/@pulumi/docker/${name!}.js`, "utf8");
    const known = new Set([...sdk.matchAll(/resourceInputs\["(\w+)"\]/g)].map(([, key]) => key));
    // The Terraform bridge's own properties, which the official plugin writes as well.
    known.add("__meta").add("__pulumi_raw_state_delta").add("id");
    const others = Object.keys(outputs).filter((key) => !known.has(key));
    expect(others, type).toEqual([]);
  }
});

test("a preview without changes shows none, and warns once that the engine is unreachable", async () => {
  const host = `tcp://127.0.0.1:${silent.port}`;
  const output = await withEngine(host, () => project.succeed("preview", "--stack", stack));
  expect(output).toMatch(/\d+ unchanged/);
  expect(output).not.toMatch(/to (create|update|replace|delete)/);
  const warnings = output.match(/^ +warning: .*$/gm) ?? [];
  expect(warnings).toHaveLength(1);
  expect(warnings[0]).toContain(`DOCKER_HOST is ${host}, but no Docker engine answers there`);
  expect(warnings[0]).toContain("did not answer in time");
});

test("Pulumi's own command shows without an engine only what the configuration changes", async () => {
  project.configure(stack, { ...config, joiners: 2 });
  try {
    const output = await withEngine(nowhere, () =>
      project.succeed("pulumi", "preview", "--stack", stack),
    );
    expect(output).toMatch(/\+ +docker:index:Container joiner-2 create/);
    expect(output).toMatch(/\+ 1 to create\n/);
    expect(output).not.toMatch(/to (replace|delete)/);
  } finally {
    project.configure(stack, config);
  }
});

test("--offline does not inspect the engine, although that would show more", async () => {
  const { [`serf-${stack}-joiner-1`]: joiner } = await containersOf(stack);
  await docker(["stop", joiner!], 30_000);
  expect(await project.succeed("preview", "--stack", stack)).toMatch(/Container joiner-1 replace/);
  const output = await project.succeed("preview", "--offline", "--stack", stack);
  expect(output).toMatch(/\d+ unchanged/);
  expect(output).not.toMatch(/to replace|warning/);
});

test("without an engine `start`, an `up` and `drift` fail, and name it", async () => {
  await withEngine(nowhere, async () => {
    expect(await project.refuse("start", "--stack", stack)).toMatch(
      /error: DOCKER_HOST is unix:\/\/\/nowhere\/docker\.sock, but no Docker engine answers .* Start that engine/,
    );
    expect(await project.refuse("pulumi", "up", "--yes", "--stack", stack)).toContain(
      "DOCKER_HOST is unix:///nowhere/docker.sock, but no Docker engine",
    );
    expect(await project.exit(2, "drift", "--stack", stack)).toMatch(
      /^error: DOCKER_HOST is unix:\S+, but no Docker engine answers there/,
    );
  });
});

test("a preview of a stack that does not exist shows its creation, and does not create it", async () => {
  const other = "e2e-offline-none";
  project.configure(other, { ...config, subnet: "172.31.219.0/24", gossipPort: 18181 });
  const preview = () => project.succeed("preview", "--stack", other);
  expect(await withEngine(nowhere, preview)).toMatch(/\+ +docker:index:Container joiner-1 create/);
  const folder = project.path(".serf", "state", ".pulumi", "stacks", "serf");
  const stacks = existsSync(folder) ? readdirSync(folder) : [];
  expect(stacks.join()).not.toContain(other);
  expect(await remainsOf(other)).toEqual([]);
});

describe("a review", () => {
  const review = (code: number, ...options: string[]) => {
    const written = ["--markdown", project.path("review.md"), "--stack", stack];
    return project.exit(code, "preview", "--offline", ...options, ...written);
  };

  test("says what happens to the members", async () => {
    project.configure(stack, { ...config, joiners: 2, limits: { memory: 96 }, maxUnavailable: 1 });
    // The limits do not apply to a process.
    const replaced = hostAgent.isProcess ? "2 members are replaced, .*" : "3 members are replaced";
    expect(await review(0, "--summary")).toMatch(
      new RegExp(`^1 member joins, ${replaced}; at most 1 of 3 is down at a time\\.$`, "m"),
    );
    expect(project.read("review.md")).toContain(`| serf-${stack}-joiner-2 | joins | step 1 |`);
    expect(project.read("review.md")).toContain(`| serf-${stack}-seed | is replaced | step 3 |`);
  });

  test("of a preview that fails says why", async () => {
    project.configure(stack, { ...config, joiners: "many" });
    expect(await review(1)).toContain(
      'joiners must be a whole number from 0 to 1000, but is "many"',
    );
    expect(project.read("review.md")).toMatch(
      /\*\*The preview failed[^]*joiners must be a whole number from 0 to 1000, but is "many"/,
    );
    project.configure(stack, config);
  });
});
