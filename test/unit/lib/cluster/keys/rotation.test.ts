import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { updateConfigurations } from "../../../../../lib/cluster/configuration/configurations.ts";
import { rotateTo } from "../../../../../lib/cluster/keys/rotation.ts";
import { ownKeyringPath } from "../../../../../lib/serf/config.ts";
import { intactGeneration, keyringFile, noKey } from "../../../../../lib/serf/keyring.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { labels } from "../../../support/cluster.ts";
import type { Request } from "../../../support/fakeAgent.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runAgent } from "../../../support/fakeMembers.ts";

// `test/live/engine/cluster/rotation.test.ts` has what real agents do with these requests.

vi.mock("../../../../../lib/system/run.ts", async (original) => ({
  ...(await original<object>()),
  pause: () => Promise.resolve(),
}));

const agents = ["seed", "joiner-1", "joiner-2"];
const everyone = { NumNodes: 3, NumResp: 3 };

let engine: FakeEngine;
let members: Member[];
/** The files in each agent's container. */
let files: Record<string, Record<string, string>>;
/** The writes of the shared keyring and the requests to the cluster, in their order. */
let steps: string[];
/** Serf's responses to the next requests, by step. Default: every member has done it. */
let responses: Record<string, object[]>;
let notes: string[];

function setKeys(keys: readonly string[], names = agents): void {
  for (const name of names) files[name]![ownKeyringPath] = keyringFile(keys);
}

function addMember(name: string, status: Member["status"]): void {
  members = members.filter((member) => member.name !== name);
  members.push({ name, status, address: "10.9.0.2", tags: {} });
}

beforeEach(() => {
  [engine, members, files, steps, responses, notes] = [new FakeEngine(), [], {}, [], {}, []];
  const changeKeys = ({ command, body, answer }: Request) => {
    const step = `${command} ${String(body["Key"])}`;
    steps.push(step);
    answer("", responses[step]?.shift() ?? everyone);
  };
  for (const name of agents) {
    addMember(name, "alive");
    const container = engine.addContainer(name, { labels: { ...labels, "serf.role": "joiner" } });
    const { on } = runAgent(container, () => members, (files[name] = {}));
    for (const command of ["install-key", "use-key", "remove-key"]) on[command] = changeKeys;
  }
  setKeys(["old"]);
  const printed = vi.spyOn(console, "error").mockImplementation((note: string) => notes.push(note));
  onTestFinished(() => printed.mockRestore());
});

/** @param keys those in the shared keyring. */
function rotate(keys: readonly string[], more: Partial<Parameters<typeof rotateTo>[2]> = {}) {
  const write = (written: readonly string[]) => {
    steps.push(`write ${written.join(" ")}`);
    return Promise.resolve();
  };
  return rotateTo(engine, "new", { keys, write, agents, ...more });
}

const wholeRotation = [
  "write old new",
  "install-key new",
  "write new old",
  "use-key new",
  "remove-key old",
  "write new",
];

test("members install the new key, use it and remove the old one, and the file has every key in use", async () => {
  await rotate(["old"]);
  expect(steps).toEqual(wholeRotation);
  expect(notes).toEqual(["The gossip key has rotated; every member uses the new one."]);
});

test("every other key is removed, whether the file or an agent has it", async () => {
  setKeys(["old", "installed"]);
  await rotate(["old", "written"]);
  expect(steps.slice(-4)).toEqual([
    "remove-key old",
    "remove-key installed",
    "remove-key written",
    "write new",
  ]);
});

test("a cluster that was rotated by hand returns to the key in the file", async () => {
  await rotate(["new"]);
  expect(steps).toEqual(wholeRotation);
});

test("an interrupted rotation continues, and does not put the old key first again", async () => {
  setKeys(["new", "old"]);
  await rotate(["new", "old"]);
  expect(steps).toEqual(wholeRotation.slice(1));
});

test("an old key is removed from the others although the first agent has already dropped it", async () => {
  setKeys(["new", "old"]);
  setKeys(["new"], ["seed"]);
  await rotate(["new", "old"]);
  expect(steps).toContain("remove-key old");
});

test("another agent is asked if the first one does not answer", async () => {
  engine.containers[0]!.serve = (_, stdio) => stdio.end("tunnel: failed: connection refused\n");
  await rotate([]);
  expect(steps).toEqual(wholeRotation);
});

test("a rotation fails, and changes nothing, if no agent answers", async () => {
  for (const container of engine.containers) container.state = "paused";
  await expect(rotate(["old"])).rejects.toThrow("not running");
  expect([steps, notes]).toEqual([[], []]);
});

describe("the cluster is not asked", () => {
  test("if it has only the wanted key", async () => {
    setKeys(["new"]);
    await rotate(["new"]);
    expect([steps, notes]).toEqual([[], []]);
  });

  test("if only the file has another key", async () => {
    setKeys(["new"]);
    await rotate(["edited"]);
    expect([steps, notes]).toEqual([["write new"], []]);
  });

  test("if no agent runs", async () => {
    await rotate(["old"], { agents: [] });
    expect([steps, notes]).toEqual([["write new"], []]);
  });

  test("without encryption", async () => {
    const write = vi.fn(() => Promise.resolve());
    await rotateTo(engine, noKey, { keys: ["old"], write, agents });
    expect([steps, write.mock.calls]).toEqual([[], [[[]]]]);
  });
});

describe.each([
  ["install-key new", "installed the new key"],
  ["use-key new", "switched to the new key"],
  ["remove-key old", "removed an old key"],
])("%s", (step, done) => {
  const before = wholeRotation.slice(0, wholeRotation.indexOf(step));

  test.each([
    ["does not answer", { NumNodes: 3, NumResp: 2 }, ""],
    ["has failed since the start", { NumNodes: 2, NumResp: 2 }, ""],
    ["refuses", { ...everyone, Messages: { "joiner-2": "disk full" } }, "\n  joiner-2: disk full"],
  ])("is the last step if a member %s", async (_, response, reason) => {
    responses[step] = [response, response, response];
    await expect(rotate(["old"])).rejects.toThrow(
      `The gossip key was not rotated completely: 2 of 3 members have ${done}. All keys stay valid until the next ` +
        `\`up\`, which continues the rotation.${reason}`,
    );
    expect([steps, notes]).toEqual([[...before, step, step, step], []]);
  });

  test("is repeated if an answer is lost", async () => {
    responses[step] = [{ NumNodes: 3, NumResp: 2 }];
    await rotate(["old"]);
    expect(steps).toEqual([...before, step, ...wholeRotation.slice(before.length)]);
  });
});

test("a member that has joined since the start must answer too", async () => {
  responses["use-key new"] = Array<object>(3).fill({ NumNodes: 4, NumResp: 3 });
  await expect(rotate(["old"])).rejects.toThrow("3 of 4 members have switched");
});

test("nothing changes while a running agent is cut off, since it would be locked out", async () => {
  addMember("joiner-2", "failed");
  await expect(rotate(["old"])).rejects.toThrow(
    "The gossip key was not rotated, because joiner-2 is running but the cluster cannot reach it.",
  );
  expect(steps).toEqual([]);
});

test("a member that is stopped does not hold up a rotation", async () => {
  addMember("joiner-3", "failed");
  await rotate(["old"]);
  expect(steps).toEqual(wholeRotation);
});

describe("in a cluster that several stacks share", () => {
  const ownAgents = agents.map((name) => ({ name, memberName: `${name}.s1` }));

  beforeEach(() => {
    members = members.map((member) => ({ ...member, name: `${member.name}.s1` }));
  });

  test("nothing changes while an own member is cut off", async () => {
    addMember("joiner-1.s1", "failed");
    await expect(rotate(["old"], { ownAgents })).rejects.toThrow("because joiner-1 is running");
    expect(steps).toEqual([]);
  });

  test("the members of other stacks must answer too", async () => {
    addMember("seed.s2", "alive");
    await expect(rotate(["old"], { ownAgents })).rejects.toThrow("3 of 4 members have installed");
  });
});

describe("an update of the configurations", () => {
  const volumes = { config: "config", data: "data" };
  const input = { part: "members", image: "image", volumes, labels, groupConfigs: [] } as const;
  const update = (gossipKey: string) =>
    updateConfigurations(engine, { ...input, generation: "1" }, { gossipKey, rpcToken: "token" });
  const written = () =>
    new Map([...engine.addVolume("config").files].map(([name, { content }]) => [name, content]));

  beforeEach(() => update("old"));

  test("rotates to another key, and leaves only that one in the volume", async () => {
    await update("new");
    expect(steps).toEqual(["install-key new", "use-key new", "remove-key old"]);
    expect(written().get("keyring")).toBe(keyringFile(["new"]));
    expect(intactGeneration(written(), "members")).toBeDefined();
  });

  test("that fails to rotate leaves both keys, and no seal, so that the next `up` continues", async () => {
    responses["remove-key old"] = Array<object>(3).fill({ NumNodes: 3, NumResp: 2 });
    await expect(update("new")).rejects.toThrow("was not rotated completely");
    expect(written().get("keyring")).toBe(keyringFile(["new", "old"]));
    expect(intactGeneration(written(), "members")).toBeUndefined();
  });

  test("writes the keys and the token so that only the agents' user and group can read them", () => {
    const { files } = engine.addVolume("config");
    for (const name of ["keyring", "rpc-token"])
      expect(files.get(name), name).toMatchObject({ mode: 0o440, gid: 7946 });
  });
});
