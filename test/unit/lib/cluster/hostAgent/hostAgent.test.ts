import {
  chmodSync,
  existsSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  writeFileSync,
} from "node:fs";
import { delimiter, join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import { agentFiles } from "../../../../../lib/serf/process.ts";
import { provideBinary } from "../../../../../lib/cluster/hostAgent/hostAgent.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

let folder: string;
let dir: string;

const labels = { "serf.project": "serf", "serf.stack": "test" };

/** A docker client that records its calls, and copies a file with the container's name. */
const client = (calls: string) => `#!/bin/sh
echo "$*" >> '${calls}'
case $1 in
  create) echo a-container ;;
  cp) echo "$2" > "$3" ;;
esac
`;

beforeEach(() => {
  folder = temporaryFolder();
  dir = join(folder, "agent");
  writeFileSync(join(folder, "docker"), client(join(folder, "calls")));
  chmodSync(join(folder, "docker"), 0o755);
  process.env["PATH"] = [folder, process.env["PATH"]].join(delimiter);
});

const calls = () => readFileSync(join(folder, "calls"), "utf8").trimEnd().split("\n");

test("the binary is copied out of a temporary container that carries the stack's labels", async () => {
  await provideBinary(clientEngine(), "serf-test:1", dir, labels);
  expect(readFileSync(agentFiles(dir).binary, "utf8")).toBe(
    "a-container:/usr/local/libexec/serf\n",
  );
  const [create, , remove] = calls();
  expect(create).toBe(
    "create --network=none --label serf.project=serf --label serf.stack=test --label serf.role=writer serf-test:1",
  );
  expect(remove).toBe("rm a-container");
});

test("an existing binary is kept, and a previous image's binary is removed", async () => {
  await provideBinary(clientEngine(), "serf-test:1", dir, labels);
  await provideBinary(clientEngine(), "serf-test:1", dir, labels);
  expect(calls()).toHaveLength(3);
  await provideBinary(clientEngine(), "serf-test:2", dir, labels);
  expect(existsSync(agentFiles(dir).binary)).toBe(true);
  expect(readdirSync(dir).sort()).toEqual(["serf-binary", readlinkSync(agentFiles(dir).binary)]);
  expect(readlinkSync(agentFiles(dir).binary)).toBe("serf-serf-test-2");
});
