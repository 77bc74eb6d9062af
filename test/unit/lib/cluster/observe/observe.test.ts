// An `up` recreates every member that has drifted, so a wrong verdict either hides a failure or ends a healthy workload.
import { beforeEach, expect, test } from "vitest";
import { observeCluster } from "../../../../../lib/cluster/observe/observe.ts";
import { agentDrift } from "../../../../../lib/cluster/observe/observedCluster.ts";
import { readInventories } from "../../../../../lib/docker/inventory.ts";
import { configFolder, ownKeyringPath } from "../../../../../lib/serf/config.ts";
import { createSeal, keyringFile, sealFile } from "../../../../../lib/serf/keyring.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { labels as stackLabels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../../support/fakeMembers.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

const labels = { ...stackLabels, "serf.state": "own" };

let engine: FakeEngine;
let members: Member[];
/** The files of the configuration volume, by path. */
let shared: Record<string, string>;

beforeEach(() => {
  [engine, members, shared] = [new FakeEngine(), [], {}];
});

/** @param status as every member sees it. */
function addMember(name: string, key: string, status: Member["status"] = "alive") {
  const container = engine.addContainer(name, {
    labels: { ...labels, "serf.role": "joiner" },
    addresses: { "serf-test": `10.9.0.${members.length + 2}` },
  });
  members.push({ ...memberIn(container), status });
  runAgent(container, () => members, { ...shared, [ownKeyringPath]: keyringFile([key]) });
  return container;
}

async function observe() {
  const inventory = await readInventories([engine], { labels, recorded: new Set() });
  const host = { kind: "host", name: "host", dir: temporaryFolder(), rpcPort: 0 } as const;
  return await observeCluster(inventory, { host, expectedFor: () => undefined });
}

const drifted = async () => Object.fromEntries((await observe()).drifted!);

test("a member that the others do not see has drifted only if it is silent or has another key", async () => {
  addMember("a", "key");
  addMember("b", "key");
  addMember("slow", "key", "failed");
  addMember("locked-out", "other", "failed");
  delete addMember("hung", "key", "failed").serve;
  expect(await drifted()).toEqual({
    "locked-out": [agentDrift.otherKey],
    hung: [agentDrift.silent],
  });
});

test("if no agent answers, none has drifted", async () => {
  for (const name of ["a", "b", "c", "d"]) delete addMember(name, "key").serve;
  expect(await observe()).toMatchObject({ drifted: new Map(), unanswered: ["a", "b", "c", "d"] });
});

test("any agent that answers speaks for the members that it sees alive", async () => {
  for (const name of ["a", "b", "c"]) delete addMember(name, "key").serve;
  addMember("d", "key");
  expect(await observe()).not.toHaveProperty("unanswered");
  expect(await drifted()).toEqual({});
});

test("the slower the first agent is, the longer the others may take", async () => {
  for (const [container, delay] of [
    [addMember("a", "key"), 600],
    [addMember("b", "key", "failed"), 3300],
  ] as const) {
    const { serve } = container;
    container.serve = (...call) => void setTimeout(() => serve!(...call), delay);
  }
  expect(await drifted()).toEqual({});
});

function writeKeyring(key: string): void {
  const files = new Map([["keyring", keyringFile([key])]]);
  files.set(sealFile("members"), createSeal(files, ["keyring"], "1"));
  files.set(sealFile("joiners"), createSeal(files, [], "1"));
  for (const [name, content] of files) shared[`${configFolder}/${name}`] = content;
}

test("a whole cluster with another key is not recreated, since a rotation repairs it", async () => {
  writeKeyring("key");
  addMember("a", "other");
  addMember("b", "other");
  expect(await drifted()).toEqual({});
});

test.each([
  ["the written key counts", false, ["a", "b"]],
  ["the most common key counts if the file was edited", true, ["c"]],
])("in a split cluster %s", async (_, isEdited, names) => {
  writeKeyring(isEdited ? "other" : "key");
  shared[`${configFolder}/keyring`] = keyringFile(["key"]);
  addMember("a", "other");
  addMember("b", "other");
  addMember("c", "key", "failed");
  expect(Object.keys(await drifted())).toEqual(names);
});

test("a container in which a second agent runs has drifted", async () => {
  addMember("a", "key");
  members.push({ ...memberIn(addMember("b", "key")), name: "second" });
  expect(await drifted()).toEqual({ b: [agentDrift.extraAgent] });
});

test("the files are read from a member, however many other containers the stack has", async () => {
  const addApps = (...names: string[]) => {
    for (const name of names)
      engine.addContainer(name, { labels: { ...labels, "serf.role": "app" } });
  };
  // With an edition, the files of an agent's view are incomplete.
  shared[`${configFolder}/seed.edition`] = "editions/1\n";
  engine.addVolume("config").files.set("rpc-token", { content: "token", mode: 0o440 });
  addApps("app-1", "app-2", "app-3");
  addMember("a", "key").volumes = { [configFolder]: "config" };
  addApps("app-4", "app-5", "app-6");
  expect((await observe()).files?.get("rpc-token")).toBe("token");
});

test("the observation changes nothing", async () => {
  addMember("a", "key");
  addMember("b", "other", "failed");
  await drifted();
  expect(engine.changes).toEqual([]);
});
