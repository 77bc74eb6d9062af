import { beforeEach, expect, test, vi } from "vitest";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import { sealedGeneration } from "../../../../../lib/serf/keyring.ts";
import { updateConfigurations } from "../../../../../lib/cluster/membership/configurations.ts";

const volume = vi.hoisted(() => ({
  files: new Map<string, string>(),
  writes: [] as string[][],
  running: [] as object[],
  reloaded: [] as string[],
}));

vi.mock("../../../../../lib/cluster/containers/configVolume.ts", () => ({
  withWriter: (_engine: unknown, _: unknown, work: (writer: string) => unknown) => work("writer"),
  readConfigVolume: () => Promise.resolve(new Map(volume.files)),
  writeConfigVolume: (_engine: unknown, _: string, files: Iterable<readonly [string, string]>) => {
    const all = [...files];
    volume.writes.push(all.map(([name]) => name));
    for (const [name, content] of all) volume.files.set(name, content);
    return Promise.resolve();
  },
}));
vi.mock("../../../../../lib/docker/inventory.ts", () => ({
  listContainers: () => Promise.resolve(volume.running),
}));
vi.mock("../../../../../lib/cluster/containers/lifecycle.ts", () => ({
  reloadAgent: ({ name }: { name: string }) => Promise.resolve(volume.reloaded.push(name)),
}));

const place = {
  image: "serf-test:1",
  volumes: { config: "config", data: "data" },
  labels: { "serf.project": "serf", "serf.stack": "test" },
  generation: "1",
};
const secrets = { gossipKey: "key", rpcToken: "token" };
const fleet = (group: string, join = "10.9.0.2") => ({ group, tags: {}, join: [join] });
const update = (part: "members" | "joiners", join?: string) => {
  const fleets = [fleet(part === "members" ? "seed" : "joiner", join)];
  return updateConfigurations(clientEngine(), { ...place, part, fleets }, secrets);
};

beforeEach(() => {
  Object.assign(volume, { files: new Map(), writes: [], running: [], reloaded: [] });
});

function runs(group: string): void {
  const labels = { "serf.role": group, "serf.group": group };
  volume.running.push({ name: group, isRunning: true, labels });
}

test("the files of a new stack are written by one request for each part", async () => {
  expect(await update("members")).toBe(1);
  runs("seed");
  expect(await update("joiners")).toBe(1);
  expect(volume.writes).toEqual([
    ["seed.json", "rpc-token", "keyring", "seal-members"],
    ["joiner.json", "seal-joiners"],
  ]);
  expect(sealedGeneration(volume.files)).toBe("1");
});

test("later, only agents whose configuration has changed reload it", async () => {
  await update("members");
  await update("joiners");
  runs("joiner");
  expect(await update("joiners")).toBe(0);
  expect(volume.reloaded).toEqual([]);
  expect(await update("joiners", "10.9.0.3")).toBe(1);
  expect(volume.reloaded).toEqual(["joiner"]);
  expect(sealedGeneration(volume.files)).toBe("1");
});

test("agents that run without their files get them and are reloaded", async () => {
  runs("joiner");
  expect(await update("joiners")).toBe(1);
  expect(volume.reloaded).toEqual(["joiner"]);
});
