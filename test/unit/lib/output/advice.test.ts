import { writeFileSync } from "node:fs";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import * as advice from "../../../../lib/output/advice.ts";
import { commandStackVariable } from "../../../../lib/pulumi/organization.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const usage = vi.hoisted(() => ({ isInstalled: false }));

vi.mock("../../../../lib/pulumi/packageFolder.ts", async (original) => ({
  ...(await original<object>()),
  get isInstalled() {
    return usage.isInstalled;
  },
}));

afterEach(() => {
  usage.isInstalled = false;
  vi.unstubAllEnvs();
});

test.each([
  [
    () => advice.setAdvice("hostAgent", true),
    "run `pulumi config set hostAgent true`",
    "set `hostAgent: true`",
  ],
  [
    () => advice.assignment("balancer.port", 81),
    "`pulumi config set --path balancer.port 81`",
    "`balancer.port: 81`",
  ],
  [() => advice.unsetAdvice("engines"), "run `pulumi config rm engines`", "leave out `engines`"],
  [() => advice.ownCommand("members"), "`npm run members`", "`npx serf-cluster members`"],
  [() => advice.upCommand("dev"), "`npm start -- --stack dev`", "`pulumi up`"],
  [() => advice.destroyCommand(), "`npm stop`", "`pulumi destroy`"],
  [() => advice.stackTitle("dev"), "Stack dev", "Cluster dev"],
])("advice %# fits the usage", (advise, standalone, inProgram) => {
  expect(advise()).toBe(standalone);
  usage.isInstalled = true;
  expect(advise()).toBe(inProgram);
});

function errorOf(values: Record<string, string>, stack = "dev-app"): string {
  const handlerFiles = [{ name: "load", isExecutable: true }];
  try {
    parseSettings(values, { stack, platform: "linux", handlerFiles });
  } catch (error) {
    return (error as Error).message;
  }
  throw new Error("The settings were accepted.");
}

test("after an npm script, advice can be typed as it is", () => {
  vi.stubEnv(commandStackVariable, "dev");
  expect(advice.assignment("balancer.port", 8081)).toBe(
    "`npm run pulumi -- config set --stack dev --path balancer.port 8081`",
  );
  expect(errorOf({ gossipKey: "x" })).toContain(
    "`openssl rand -base64 32 | npm run pulumi -- config set --stack dev --secret gossipKey`",
  );
});

describe("in a program with SerfCluster", () => {
  test("no error of the arguments advises a command of the standalone program", () => {
    usage.isInstalled = true;
    const message = errorOf({
      join: "gateway",
      hostAgent: "false",
      gossipKey: "x",
      keyRotation: "3",
      rpcPort: "1",
      tuneKernel: "true",
      dockerHost: "tcp://there:2375",
      joiners: "900",
      subnet: "10.1.0.0/24",
    });
    expect(message.split("\n").length).toBeGreaterThan(4);
    expect(message).toMatch(/^The arguments have/);
    expect(message).toContain("set `hostAgent: true` or `join: ip`");
    expect(message).not.toMatch(/pulumi config|npm /);
  });

  test("errors name what its author can change", () => {
    usage.isInstalled = true;
    expect(errorOf({}, "Dev")).toMatch(/name of the stack and the cluster must .* but is "Dev"/);
    expect(errorOf({ handlers: '{"deploy": "user"}' })).toContain(
      "name the folder that has it in `handlerFolder`",
    );
  });
});

test("each step names the stack of the running command", () => {
  vi.stubEnv(commandStackVariable, "prod");
  expect(advice.destroyCommand()).toBe("`npm stop -- --stack prod`");
  expect(advice.upCommand()).toBe("`npm start -- --stack prod`");
  expect(advice.upCommand("other")).toBe("`npm start -- --stack other`");
  expect(advice.ownCommand("forget", "192.0.2.1")).toBe(
    "`npm run forget -- --stack prod 192.0.2.1`",
  );
  expect(advice.ownCommand("stacks", "--prune")).toBe("`npm run stacks -- --prune`");
});

test("in another program, a command names the cluster, and Pulumi's commands do not", () => {
  vi.stubEnv(commandStackVariable, "dev-app");
  usage.isInstalled = true;
  expect([
    advice.ownCommand("logs", "db"),
    advice.ownCommand("restore", `${advice.stackOption("dev-shop")} db FILE`),
    advice.configCommand("rm", "key"),
  ]).toEqual([
    "`npx serf-cluster logs --cluster dev-app db`",
    "`npx serf-cluster restore --cluster dev-shop db FILE`",
    "pulumi config rm key",
  ]);
});

test("advice keeps the organization of the running command's stack", () => {
  vi.stubEnv(commandStackVariable, "acme/prod");
  expect([
    advice.destroyCommand(),
    advice.upCommand("other"),
    advice.configCommand("rm", "ttl"),
    advice.ownCommand("pulumi", "stack init prod"),
    advice.ownCommand("pulumi", "config cp --stack prod --dest dev"),
  ]).toEqual([
    "`npm stop -- --stack acme/prod`",
    "`npm start -- --stack acme/other`",
    "npm run pulumi -- config rm --stack acme/prod ttl",
    "`npm run pulumi -- stack init acme/prod`",
    "`npm run pulumi -- config cp --stack acme/prod --dest acme/dev`",
  ]);
  usage.isInstalled = true;
  expect(advice.scriptLine("start", "--stack prod")).toBe(
    "npx serf-cluster start --stack acme/prod",
  );
});

test.each([
  ["package-lock.json", "npx"],
  ["pnpm-lock.yaml", "pnpm exec"],
  ["yarn.lock", "yarn"],
])("beside %s, the package's commands begin with %s", (lockFile, runner) => {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(temporaryFolder());
  writeFileSync(lockFile, "");
  usage.isInstalled = true;
  expect(advice.scriptLine("status", "--json")).toBe(`${runner} serf-cluster status --json`);
});
