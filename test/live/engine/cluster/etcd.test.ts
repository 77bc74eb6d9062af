import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { provideEtcd } from "../../long/workloads/etcd/image.ts";
import { ClusterBed } from "./bed.ts";

// The start script and the check of the etcd example. test/live/long/workloads/etcd has its data and its changes. The tests run in order.

const image = "serf-e2e-etcd-script-own:latest";

beforeAll(async () => {
  const base = await provideEtcd();
  const args = ["ETCD", "RUNTIME"].map((name) => `--build-arg=${name}_IMAGE=${base}`);
  await docker(["build", "--tag", image, ...args, "examples/etcd"], 300_000);
});

afterAll(() => docker(["image", "rm", "--force", image]));

const { config } = parse(readFileSync("examples/stacks/Pulumi.etcd.yaml", "utf8")) as {
  config: { "serf:groups": { etcd: { workload: { checkCommand: string } } } };
};
const workload = {
  ...config["serf:groups"].etcd.workload,
  build: undefined,
  volumes: undefined,
  image,
  environment: { ETCD_QUOTA_BACKEND_BYTES: "500000" },
};
const withCount = (count: number) => ({ groups: { etcd: { count, workload } } });
const bed = new ClusterBed("e2e-etcd-script", {
  subnet: "172.31.202.0/24",
  gossipPort: 19_204,
  hostAgent: false,
  ...withCount(3),
});
const member = (index: number) => bed.named(`etcd-${index}`);
const inFirst = (script: string) => docker(["exec", member(1), "sh", "-c", script], 60_000);
const wait = { timeout: 120_000, interval: 2000 };

test("etcd's members follow the count alone", async () => {
  const members = async () => (await inFirst("etcdctl member list")).trim().split("\n");
  await bed.up(withCount(5));
  expect(await members()).toEqual(Array(5).fill(expect.stringMatching(/ started, .* false$/)));
  await bed.configure(withCount(3));
  for (const index of [5, 4]) await docker(["stop", member(index)], 60_000);
  await expect.poll(members, wait).toHaveLength(3);
});

test("etcd compacts its history", async () => {
  const log = await run("sh", ["-c", `docker logs ${member(1)} 2>&1 | grep auto-compaction`]);
  expect(log).toContain('"auto-compaction-retention":"1h0m0s"');
});

test("the check passes with an alarm, but not without a quorum", async () => {
  await expect(inFirst("yes | head -c 600000 | etcdctl put large")).rejects.toThrow(
    "space exceeded",
  );
  expect(await inFirst("etcdctl alarm list")).toContain("NOSPACE");
  await inFirst(workload.checkCommand);
  await docker(["kill", member(2), member(3)]);
  await expect(inFirst(workload.checkCommand)).rejects.toThrow();
});
