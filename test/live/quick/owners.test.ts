import { userInfo } from "node:os";
import { pathToFileURL } from "node:url";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../support/docker.ts";
import { containersOf, fieldOf, remainsOf } from "../support/inspect.ts";
import { projectWith, temporaryFolder } from "../support/stack.ts";

// Two clones have a stack of the same name on one engine. The tests run in order.

const stack = "e2e-owners";
const config = { subnet: "172.31.205.0/24", gossipPort: 18051, rpcPort: 18052, joiners: 1 };
const small = { ...config, hostAgent: false };
const data = `serf-${stack}-data`;
const notRemoved =
  /^error: Nothing was removed, since another clone or backend may have the state\./m;
const appData = `serf-${stack}-web-1-files`;

const owner = process.getuid?.() === 0 ? "anna" : userInfo().username;

const backend = temporaryFolder();
const first = projectWith({ [stack]: small }, { isUp: false });
const second = projectWith({}, { isUp: false });

beforeAll(() => {
  // Where everybody works as root, the owner is the user who became root.
  first.variables = { SUDO_USER: owner };
});

/** What the second clone's start has printed while the first had the stack. */
let refusal: string;

async function identity(): Promise<string> {
  const format = '{{index .Labels "serf.state"}}';
  return (await docker(["volume", "inspect", "--format", format, data])).trim();
}

test("a clone whose start failed removes nothing from the clone that started meanwhile", async () => {
  second.configure(stack, { ...small, joiners: "two" });
  expect(await second.refuse("start", "--stack", stack)).toContain(
    'joiners must be a whole number from 0 to 1000, but is "two"',
  );
  await first.succeed("start", "--stack", stack);
  const before = await remainsOf(stack);

  second.configure(stack, small);
  refusal = await second.refuse("start", "--stack", stack);
  for (const output of [refusal, await second.refuse("stop", "--stack", stack)]) {
    expect(output).toContain(`with its state in file://`);
    expect(output).toContain(first.path(".serf", "state"));
  }
  expect(await second.refuse("stop", "--yes", "--stack", stack)).toMatch(notRemoved);
  expect((await second.run("drift", "--stack", stack)).output).toMatch(
    new RegExp(
      `^The engine has the stack ${stack} of ${owner}, .* which is not the current state\\.$`,
      "m",
    ),
  );
  expect((await second.run("members", "--stack", stack)).output).toContain(
    `This is the stack ${stack} of ${owner}, `,
  );
  expect(await remainsOf(stack)).toEqual(before);
});

test("another clone can work on the same state, as the error says", async () => {
  second.variables = Object.fromEntries(
    [...refusal.matchAll(/(PULUMI_\w+)='?([^\s;']+)/g)].map(
      ([, name = "", value = ""]): [string, string] => [name, value],
    ),
  );
  await second.expectNoChange(stack);
  second.variables = {};
});

test("a new clone at the path of a moved one removes nothing, and the moved one keeps working", async () => {
  const before = await remainsOf(stack);
  const [place, other] = [first.dir, second.dir];
  first.moveTo(`${place}-moved`);
  second.moveTo(place);
  expect(await second.refuse("stop", "--yes", "--stack", stack)).toMatch(notRemoved);
  second.moveTo(other);
  await first.expectNoChange(stack);
  first.moveTo(place);
  expect(await remainsOf(stack)).toEqual(before);
});

test("the same clone with another backend removes nothing either", async () => {
  const before = await containersOf(stack);
  first.variables = { PULUMI_BACKEND_URL: pathToFileURL(backend).href };
  expect(await first.refuse("start", "--stack", stack)).toContain("not the current state");
  expect(await first.refuse("stop", "--yes", "--stack", stack)).toMatch(notRemoved);
  first.variables = {};
  expect(await containersOf(stack)).toEqual(before);
});

test("the next `up` removes only what an interrupted `up` created but did not record", async () => {
  const before = await containersOf(stack);
  const format = ["--format", "{{json .Config.Labels}}"];
  const labels = await docker(["inspect", `serf-${stack}-seed`, ...format]);
  const own = Object.entries(JSON.parse(labels) as Record<string, string>);
  const create = async (name: string, ...changes: readonly string[]) => {
    const flags = own.flatMap(([key, value]) => ["--label", `${key}=${value}`]);
    const image = await fieldOf(`serf-${stack}-seed`, "Image");
    await docker(["create", "--name", name, ...flags, ...changes, image]);
  };
  await create(`serf-${stack}-joiner-2`);
  await create(`serf-${stack}-other`, "--label", "serf.state=another");
  const output = await first.succeed("pulumi", "up", "--yes", "--skip-preview", "--stack", stack);
  expect(output).toContain(`Removing container serf-${stack}-joiner-2, stopped.`);
  const { [`serf-${stack}-other`]: other, ...after } = await containersOf(stack);
  expect(after).toEqual(before);
  await docker(["rm", other!]);
});

test("retainData applies as soon as it is set", async () => {
  const labels = ["project=serf", `stack=${stack}`, `state=${await identity()}`];
  const flags = labels.map((label) => `--label=serf.${label}`);
  await docker(["volume", "create", ...flags, appData]);

  first.configure(stack, { ...small, retainData: true });
  const output = await first.succeed("stop", "--stack", stack);
  // The command names the engine unless that is the default one.
  const [, removed = ""] =
    /`docker (?:--host \S+ (?:--tls\S+ )*)?volume rm ([^`]+)` deletes/.exec(output) ?? [];
  expect(removed.split(" ").sort()).toEqual([data, appData]);
  expect(await remainsOf(stack)).toEqual([`volume ${data}`, `volume ${appData}`]);
});
