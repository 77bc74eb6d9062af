import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { docker } from "../../../support/docker.ts";
import { membersIn, remainsOf, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// The tests run in order, with the environments as configured in their files, side by side on one engine.

const environments = ["dev", "staging", "prod"] as const;
type Environment = (typeof environments)[number];

// Names, subnets and ports that nothing else uses; everything else is as in the files.
const stacks: Readonly<Record<Environment, string>> = {
  dev: "env-dev",
  staging: "env-staging",
  prod: "env-prod",
};
const addresses = {
  dev: { subnet: "172.31.165.0/24", gossipPort: 17986, rpcPort: 17336 },
  staging: { subnet: "172.31.166.0/24", gossipPort: 17987, rpcPort: 17337 },
  prod: { subnet: "172.31.167.0/24", gossipPort: 17988, rpcPort: 17338 },
};

function configOf(environment: Environment) {
  const { config } = parse(readFileSync(`Pulumi.${environment}.yaml`, "utf8")) as {
    config: Readonly<Record<string, unknown>>;
  };
  const plain = Object.fromEntries(
    Object.entries(config).map(([key, value]) => [key.replace("serf:", ""), value]),
  );
  return { ...plain, ...addresses[environment] };
}

const seed = `serf-${stacks.prod}-seed`;
const joiner = `serf-${stacks.prod}-joiner-1`;

const project = projectWith(
  Object.fromEntries(
    environments.map((environment) => [stacks[environment], configOf(environment)]),
  ),
  { isUp: false },
);

async function setInProd(...keyAndValue: string[]): Promise<void> {
  await project.succeed("pulumi", "config", "set", ...keyAndValue, "--stack", stacks.prod);
}

test("all three come up side by side", async () => {
  const key = Buffer.alloc(32, 5).toString("base64");
  await setInProd("--secret", "gossipKey", key);
  for (const environment of environments) {
    await project.succeed("start", "--stack", stacks[environment]);
  }
  for (const environment of environments) {
    const { joiners } = configOf(environment) as unknown as { joiners: number };
    const members = await membersIn(`serf-${stacks[environment]}-seed`);
    expect(members).toHaveLength(joiners + 2);
    expect(withStatus(members, "alive")).toHaveLength(joiners + 2);
  }
});

test("a protected stack cannot be destroyed, and the attempt changes nothing", async () => {
  expect(await project.refuse("stop", "--stack", stacks.prod)).toContain(
    `npm run pulumi -- config set --stack ${stacks.prod} protect false`,
  );
  const destroy = ["destroy", "--yes", "--skip-preview", "--stack", stacks.prod];
  expect(await project.refuse("pulumi", ...destroy)).toContain("it is protected");
  expect(withStatus(await membersIn(seed), "alive")).toHaveLength(7);
  await project.expectNoChange(stacks.prod);
});

test("with retainData the agents' data is kept when the stack is destroyed, and the others are unaffected", async () => {
  const snapshot = ["exec", joiner, "cat", `/var/lib/serf/${joiner}/snapshot`];
  // Serf holds lines back until it writes one half a second later (appendLine in its snapshot.go).
  await project.succeed("event", "deploy", "--stack", stacks.prod);
  await expect
    .poll(() => docker(snapshot), { timeout: 30_000 })
    .toContain(`alive: ${seed} 172.31.167.2:7946`);
  await docker(["exec", joiner, "sh", "-c", "echo kept > $SERF_DATA/mark"]);
  await setInProd("protect", "false");
  await project.succeed("start", "--stack", stacks.prod);
  await project.succeed("stop", "--stack", stacks.prod);
  expect(await remainsOf(stacks.prod)).toEqual([`volume serf-${stacks.prod}-data`]);
  await project.succeed("start", "--stack", stacks.prod);
  expect(await docker(["exec", joiner, "sh", "-c", "cat $SERF_DATA/mark"])).toBe("kept\n");
  await project.expectNoChange(stacks.prod);
  // It belongs to an earlier state.
  await setInProd("retainData", "false");
  expect(await project.refuse("start", "--stack", stacks.prod)).toContain(
    `a volume named serf-${stacks.prod}-data that does not belong to this stack`,
  );
  expect(withStatus(await membersIn(`serf-${stacks.staging}-seed`), "alive")).toHaveLength(5);
});
