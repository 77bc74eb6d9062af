import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { provideBinary } from "../../../../../lib/cluster/hostAgent/hostAgent.ts";
import { agentFiles } from "../../../../../lib/serf/process.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

let engine: FakeEngine;
let dir: string;

const labels = { "serf.project": "serf", "serf.stack": "test" };

beforeEach(() => {
  dir = join(temporaryFolder(), "agent");
  engine = new FakeEngine();
  for (const image of ["serf-test:1", "serf-test:2"])
    engine.addImage(image, { files: { "/usr/local/libexec/serf": `Serf of ${image}` } });
});

test("the binary is copied out of a temporary container that carries the stack's labels", async () => {
  let body: unknown;
  engine.answers["POST /containers/create"] = (request) => {
    body = request.body;
    return { Id: engine.addContainer("temporary", { image: "serf-test:1" }).id };
  };
  await provideBinary(engine, "serf-test:1", dir, labels);
  const { binary } = agentFiles(dir);
  expect(readFileSync(binary, "utf8")).toBe("Serf of serf-test:1");
  expect(statSync(binary).mode & 0o100).toBe(0o100);
  expect(body).toMatchObject({
    Image: "serf-test:1",
    Labels: { ...labels, "serf.role": "writer" },
    HostConfig: { NetworkMode: "none" },
  });
  expect(engine.containers).toEqual([]);
});

test("an existing binary is kept, and a previous image's binary is removed", async () => {
  await provideBinary(engine, "serf-test:1", dir, labels);
  await provideBinary(engine, "serf-test:1", dir, labels);
  expect(engine.requests.filter((request) => request.endsWith("/create"))).toHaveLength(1);
  await provideBinary(engine, "serf-test:2", dir, labels);
  expect(existsSync(agentFiles(dir).binary)).toBe(true);
  expect(readdirSync(dir).sort()).toEqual(["serf-binary", readlinkSync(agentFiles(dir).binary)]);
  expect(readlinkSync(agentFiles(dir).binary)).toBe("serf-serf-test-2");
});
