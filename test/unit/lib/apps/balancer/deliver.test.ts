import { beforeEach, expect, test } from "vitest";
import { balancerConfigFile } from "../../../../../lib/apps/balancer/config.ts";
import { deliverConfig } from "../../../../../lib/apps/balancer/deliver.ts";
import { certificateFile } from "../../../../../lib/apps/balancer/frontends.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { FakeEngine, type FakeVolume } from "../../../support/fakeEngine.ts";

let engine: FakeEngine;
let files: FakeVolume["files"];
/** The configuration with which each balancer was reloaded. */
let reloads: [container: string, config: string | undefined][];
let refused: string | undefined;

const config = () => files.get(balancerConfigFile)?.content;
const writerCount = () =>
  engine.containers.filter(({ labels }) => labels["serf.role"] === "writer").length;

beforeEach(() => {
  engine = new FakeEngine();
  files = engine.addVolume("config.private").files.set(balancerConfigFile, { content: "old" });
  [reloads, refused] = [[], undefined];
  for (const name of ["one", "two"]) {
    engine.addContainer(name, { volumes: { "/etc/serf/private": "config.private" } }).run = () => {
      reloads.push([name, config()]);
      if (config() === refused) throw new Error("no new worker within 10s");
      return "null";
    };
  }
});

const deliver = (certificate?: string) =>
  deliverConfig(engine, {
    config: "new",
    certificate,
    containers: ["one", "two"],
    image: "image",
    volumes: { config: "config", data: "data" },
    labels: labelsOf("serf", "test"),
  });

test("a balancer is rolled back to the previous configuration if reloading the new one fails", async () => {
  refused = "new";
  await expect(deliver()).rejects.toThrow("no new worker");
  expect(config()).toBe("old");
  expect(reloads.slice(-2)).toEqual([
    ["one", "old"],
    ["two", "old"],
  ]);
});

test("a delivery can be undone later", async () => {
  const undo = await deliver();
  expect(config()).toBe("new");
  await undo();
  expect(reloads.map(([, config]) => config)).toEqual(["new", "new", "old", "old"]);
});

test.each([
  [true, "old"],
  [false, "new"],
])("an undo has its writer before it is known to be needed: %s", async (isNeeded, applied) => {
  const undo = await deliver();
  const decision = Promise.withResolvers<boolean>();
  const undone = undo(decision.promise);
  await expect.poll(() => writerCount()).toBe(1);
  expect(config()).toBe("new");
  decision.resolve(isNeeded);
  await undone;
  expect([writerCount(), reloads.at(-1)]).toEqual([0, ["two", applied]]);
});

const contentsOf = (volume: string) =>
  Object.fromEntries(
    [...engine.addVolume(volume).files].map(([name, { content }]) => [name, content]),
  );

test("the private key is in no volume of the other members, and is erased when it is no longer used", async () => {
  await deliver("the key");
  expect(files.get(certificateFile)).toMatchObject({ content: "the key", mode: 0o440 });
  expect([contentsOf("config"), contentsOf("data")]).toEqual([{}, {}]);
  await deliver();
  expect(files.get(certificateFile)!.content).toBe("");
});

// The balancer serves no issued certificate for a host that this file covers, even if its configuration does not name the file.
test("a rollback and an undo erase a certificate that the previous configuration did not have", async () => {
  refused = "new";
  await expect(deliver("the key")).rejects.toThrow("no new worker");
  expect(contentsOf("config.private")).toEqual({
    [balancerConfigFile]: "old",
    [certificateFile]: "",
  });
  files.delete(certificateFile);
  refused = undefined;
  const undo = await deliver("the key");
  await undo();
  expect(contentsOf("config.private")).toEqual({
    [balancerConfigFile]: "old",
    [certificateFile]: "",
  });
});

test("a first configuration that fails keeps its certificate, since the balancer retries it", async () => {
  files.clear();
  refused = "new";
  await expect(deliver("the key")).rejects.toThrow("no new worker");
  expect(contentsOf("config.private")).toEqual({
    [balancerConfigFile]: "new",
    [certificateFile]: "the key",
  });
});

const configIn = (folder: string) =>
  JSON.stringify({ config: `crt /etc/serf/${folder}/balancer.pem` });

function writeAsReleased(): void {
  files.clear();
  const shared = engine.addVolume("config").files;
  shared
    .set(balancerConfigFile, { content: configIn("config") })
    .set(certificateFile, { content: "old key" });
}

test("the files of version 0.6.0 leave the shared volume, and a rollback finds them in the balancers' own", async () => {
  writeAsReleased();
  refused = "new";
  await expect(deliver("the key")).rejects.toThrow("no new worker");
  expect(contentsOf("config")).toEqual({ [balancerConfigFile]: "", [certificateFile]: "" });
  expect(contentsOf("config.private")).toEqual({
    [balancerConfigFile]: configIn("private"),
    [certificateFile]: "old key",
  });
});

test("a balancer that the upgrade has skipped keeps those files, and stops the release", async () => {
  writeAsReleased();
  engine.containers[1]!.volumes = {};
  await expect(deliver()).rejects.toThrow("an `up` without `--target`");
  expect([contentsOf("config")[certificateFile], reloads]).toEqual(["old key", []]);
});

test("the file of a group named haproxy is left alone", async () => {
  const content = JSON.stringify({ tags: { config: "a" } });
  engine.addVolume("config").files.set(balancerConfigFile, { content });
  await deliver();
  expect(contentsOf("config")).toEqual({ [balancerConfigFile]: content });
});
