import { mkdirSync, writeFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { idle } from "../apps/scripted.ts";

// Env files and configurations near the sizes that Linux passes to a program. The tests run in order.

const stack = "e2e-large-env";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 900_000 });
const command = (name: string, ...args: string[]) =>
  project.succeed(name, ...args, "--stack", stack);

const lines = (count: number, line: (index: number) => string) =>
  Array.from({ length: count }, (_, index) => `${line(index + 1)}\n`).join("");

const nameOf = (index: number) => `SERVICE_FEATURE_SETTING_NUMBER_${index}`;

/** These two are the first and the last in the lists of masked names. */
const print = `echo "$${nameOf(1)} and $${nameOf(999)} of $(env | grep -c ^SERVICE_)"`;

const program = {
  build: "./plain",
  command: ["sh", "-c", `${print}; ${idle}`],
  checkCommand: ["true"],
  envFile: "large.env",
  minUptime: 0,
  stopTimeout: 2,
};

const config = {
  joiners: 0,
  hostAgent: false,
  convergenceTimeout: 300,
  handlerFolder: "scripts",
  handlers: { print: { on: ["query:print"], timeout: 20 } },
  groups: { db: { count: 1, workload: program }, web: { count: 1, app: program } },
};

const containers = () => containersWith(stack, {});

beforeAll(() => {
  project.writeImage("plain", []);
  mkdirSync(project.path("scripts"));
  writeFileSync(project.path("scripts", "print"), `#!/bin/sh\n${print}\n`, { mode: 0o755 });
  project.configure(stack, config);
});

test("a workload and an app get 5,000 variables", async () => {
  project.write(
    "large.env",
    lines(5000, (n) => `${nameOf(n)}=Zq7_${n}_value`),
  );
  await command("start");
  expect(await docker(["logs", `serf-${stack}-db-1`])).toContain("Zq7_1_value and Zq7_999_value");
  await project.expectNoChange(stack);
});

test("they run with the largest variables that are accepted, which are masked", async () => {
  const variables = lines(5000, (n) => `${nameOf(n)}=Zq7_${n}_\${REST}`);
  const withRest = (bytes: number) =>
    project.write("large.env", `REST=${"x".repeat(bytes)}\n${variables}`);
  withRest(324);
  expect(await project.refuse("start", "--stack", stack)).toContain("limit of 1.8 MB");
  withRest(323);
  await command("start");
  const masked = "[secret] and [secret] of 5000";
  const logs = await command("logs");
  expect(logs.split(masked)).toHaveLength(3);
  expect(logs).not.toContain("Zq7_");
  expect(await command("query", "print")).toContain(masked);
});

test("9,000 references to 100 kB are refused in little memory, and replace nothing", async () => {
  const before = await containers();
  project.write(
    "large.env",
    `V0=${"x".repeat(100_000)}\n${lines(9000, (n) => `V${n}=\${V0}${n}`)}`,
  );
  project.variables = { NODE_OPTIONS: "--max-old-space-size=256" };
  expect(await project.refuse("start", "--stack", stack)).toContain(
    "envFile has large.env, in which line 21",
  );
  expect(await containers()).toEqual(before);
});

test("the commands name the limit of a configuration, and can shrink it", async () => {
  project.write(
    `Pulumi.${stack}.yaml`,
    `${project.read(`Pulumi.${stack}.yaml`)}  serf:owner: ${"x".repeat(2 ** 17)}\n`,
  );
  const runs = [
    ["start"],
    ["preview", "--markdown", "review.md"],
    ["drift"],
    ["pulumi", "up", "--yes"],
  ] as const;
  for (const [name, ...args] of runs)
    expect(await project.refuse(name, ...args, "--stack", stack)).toMatch(
      /is owner\), but .* at most 128 kB/,
    );
  expect(project.read("review.md")).toContain("at most 128 kB");
  await command("pulumi", "config", "rm", "owner");
});
