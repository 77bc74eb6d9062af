import { beforeEach, expect, test } from "vitest";
import { sealedGeneration } from "../../../../../lib/serf/keyring.ts";
import { updateConfigurations } from "../../../../../lib/cluster/configuration/configurations.ts";
import { changedFiles } from "../../../../../lib/cluster/configuration/files.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const place = {
  image: "serf-test:1",
  volumes: { config: "config", data: "data" },
  labels: { "serf.project": "serf", "serf.stack": "test" },
  generation: "1",
};
const secrets = { gossipKey: "key", rpcToken: "token" };
const configOf = (group: string, join = "10.9.0.2") => ({ group, tags: {}, join: [join] });
const update = (part: "members" | "joiners", join?: string) => {
  const groupConfigs = [configOf(part === "members" ? "seed" : "joiner", join)];
  return updateConfigurations(engine, { ...place, part, groupConfigs }, secrets);
};

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
});

function runs(group: string): void {
  engine.addContainer(group, {
    labels: { ...place.labels, "serf.role": group, "serf.group": group },
  });
}

const files = () =>
  new Map([...engine.addVolume("config").files].map(([name, { content }]) => [name, content]));
const writeCount = () => engine.requests.filter((request) => request.startsWith("PUT ")).length;
const reloaded = () =>
  engine.requests.flatMap((request) => /\/(\w+)\/kill\?signal=SIGUSR2$/.exec(request)?.[1] ?? []);

test("the files of a new stack are written by one request for each part", async () => {
  expect(await update("members")).toBe(1);
  const ofMembers = ["seed.json", "rpc-token", "keyring", "stack-id", "seal-members"];
  expect([writeCount(), [...files().keys()]]).toEqual([1, ofMembers]);
  runs("seed");
  expect(await update("joiners")).toBe(1);
  expect([writeCount(), [...files().keys()]]).toEqual([
    2,
    [...ofMembers, "joiner.json", "seal-joiners"],
  ]);
  expect(sealedGeneration(files())).toBe("1");
});

test("only a new volume gets an ID, which makes members forget the cluster in their data", async () => {
  await update("members");
  const id = files().get("stack-id");
  await update("members");
  expect(files().get("stack-id")).toBe(id);
  engine.addVolume("config").files.delete("stack-id");
  await update("members");
  expect(files().has("stack-id")).toBe(false);
  engine.addVolume("config").files.clear();
  await update("members");
  expect([id, undefined]).not.toContain(files().get("stack-id"));
});

test("later, only agents whose configuration has changed reload it", async () => {
  await update("members");
  await update("joiners");
  runs("joiner");
  expect(await update("joiners")).toBe(0);
  expect(reloaded()).toEqual([]);
  expect(await update("joiners", "10.9.0.3")).toBe(1);
  expect(reloaded()).toEqual(["joiner"]);
  expect(sealedGeneration(files())).toBe("1");
});

test("agents that run without their files get them and are reloaded", async () => {
  runs("joiner");
  expect(await update("joiners")).toBe(1);
  expect(reloaded()).toEqual(["joiner"]);
});

test("templates stay out of the file that members of 0.3.0 give to Serf, and their file is emptied with them", async () => {
  await update("members");
  await update("joiners");
  runs("joiner");
  const plain = files().get("joiner.json");
  const added = { files: [], revision: "a", startTimeout: 1 };
  const groupConfigs = [{ ...configOf("joiner"), templates: added, workloadPorts: { web: 80 } }];
  await updateConfigurations(engine, { ...place, part: "joiners", groupConfigs }, secrets);
  expect(files().get("joiner.json")).toBe(plain);
  expect(JSON.parse(files().get("joiner.templates")!)).toEqual({
    ...added,
    workloadPorts: { web: 80 },
  });
  expect([await update("joiners"), await update("joiners")]).toEqual([1, 0]);
  expect(files().get("joiner.templates")).toBe("{}");
  expect(reloaded()).toEqual(["joiner", "joiner"]);
  expect(sealedGeneration(files())).toBe("1");
});

test("a group's count is written without a reload", async () => {
  await update("members");
  await update("joiners");
  runs("joiner");
  const groupConfigs = [{ ...configOf("joiner"), count: 5 }];
  await updateConfigurations(engine, { ...place, part: "joiners", groupConfigs }, secrets);
  expect([files().get("joiner.count"), reloaded()]).toEqual(["5\n", []]);
});

test("the declared members are written without a reload, and emptied without metrics", async () => {
  await update("members");
  expect(files().has("declared")).toBe(false);
  runs("seed");
  const groupConfigs = [{ ...configOf("seed"), declared: { web: ["a"] } }];
  await updateConfigurations(engine, { ...place, part: "members", groupConfigs }, secrets);
  await update("joiners");
  expect([files().get("declared"), reloaded()]).toEqual(['{"web":["a"]}', []]);
  await update("members");
  expect(files().get("declared")).toBe("{}");
});

async function declare(members: Record<string, string>): Promise<Record<string, string>> {
  const roster = { prefix: "s", members, events: ["deploy"] };
  const input = { ...place, part: "members", groupConfigs: [configOf("seed")], roster } as const;
  await updateConfigurations(engine, input, secrets);
  return JSON.parse(files().get("roster")!) as Record<string, string>;
}

test("a member keeps its ID for exactly as long as it is declared with the same volume", async () => {
  const first = await declare({ data: "a b c" });
  expect(await declare({ data: "a", other: "c" })).toMatchObject({ "s-a": first["s-a"] });
  const last = await declare({ data: "a b c" });
  expect(Object.keys(last).filter((name) => last[name] !== first[name])).toEqual(["s-b", "s-c"]);
  expect(files().get("events")).toBe('["deploy"]');
});

test("the files differ from one input after another was written, until the first is written again", async () => {
  const events = [{ name: "deploy", payload: "1", handlers: { run: 5 } }];
  const roster = { prefix: "s", members: { data: "a" }, events: ["deploy"] };
  const seed = { ...configOf("seed"), events, count: 1 };
  const declared = { ...place, ...secrets, part: "members", groupConfigs: [seed], roster } as const;
  const abandoned = {
    groupConfigs: [
      {
        ...configOf("seed"),
        agent: { log_level: "debug" },
        count: 2,
        declared: { a: [] },
        workloadPorts: {},
      },
    ],
    roster: { prefix: "s", members: { data: "a b" }, events: [] },
  };
  await updateConfigurations(engine, declared, secrets);
  expect(changedFiles(declared, files())).toEqual([]);
  await updateConfigurations(engine, { ...declared, ...abandoned }, secrets);
  expect(changedFiles(declared, files()).join(" ")).toBe(
    "seed.json seed.templates seed.events seed.count declared roster events",
  );
  await updateConfigurations(engine, declared, secrets);
  expect(changedFiles(declared, files())).toEqual([]);
});

test("the volume does not keep a retired key", async () => {
  for (const gossipKey of ["first", "second", "third", "first", "first"]) {
    await updateConfigurations(
      engine,
      { ...place, part: "members", groupConfigs: [] },
      { ...secrets, gossipKey },
    );
  }
  expect([...files().values()].join()).not.toContain("second");
});

test("any user may read a group's count, also one that an earlier version has written", async () => {
  const volume = engine.addVolume("config").files;
  volume.set("joiner.count", { content: "3\n", mode: 0o440 });
  const groupConfigs = [{ ...configOf("joiner"), count: 3 }];
  await updateConfigurations(engine, { ...place, part: "joiners", groupConfigs }, secrets);
  expect(volume.get("joiner.count")!.mode).toBe(0o444);
  expect(volume.get("joiner.json")!.mode).toBe(0o440);
});

test("an unchanged file, which a handler may be reading, is written again only if its mode is wrong", async () => {
  await update("members");
  const volume = engine.addVolume("config").files;
  const token = volume.get("rpc-token");
  volume.set("keyring", { ...volume.get("keyring")!, mode: 0o400 });
  await update("members", "10.9.0.3");
  expect(volume.get("rpc-token")).toBe(token);
  expect(volume.get("keyring")!.mode).toBe(0o440);
});

test.each([
  [true, "the key"],
  [false, ""],
])(
  "the certificate that version 0.6.0 wrote stays only for a balancer: %s",
  async (hasBalancer, left) => {
    await update("members");
    engine.addVolume("config").files.set("balancer.pem", { content: "the key" });
    if (hasBalancer) engine.addVolume("config.private");
    await update("members");
    expect(files().get("balancer.pem")).toBe(left);
  },
);
