import { appendFileSync, copyFileSync, mkdirSync, rmSync } from "node:fs";
import { once } from "node:events";
import { createSocket } from "node:dgram";
import { createServer } from "node:net";
import { expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { killTree } from "../../support/hosts/processes.ts";
import { containersOf, membersIn, remainsOf, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { describeUnless } from "../../support/describeUnless.ts";

// The tests run in order.

const stack = "e2e-faults";
const config = { subnet: "172.31.249.0/24", gossipPort: 17966, rpcPort: 17393, joiners: 2 };
const seed = "serf-e2e-faults-seed";

const project = projectWith({ [stack]: config }, { isUp: false });

const start = () => project.succeed("start", "--stack", stack);

async function expectCluster(): Promise<void> {
  const expected = ["host", "joiner-1", "joiner-2", "seed"].map((part) => `serf-${stack}-${part}`);
  expect(withStatus(await membersIn(seed), "alive").sort()).toEqual(expected);
  const seenByHost = await project.membersOnHost(stack, config.rpcPort);
  expect(withStatus(seenByHost, "alive").sort()).toEqual(expected);
}

async function expectNothingAfterStop(): Promise<void> {
  await project.succeed("stop", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
}

/** Starts an `up` and returns when something of the stack is on the engine. */
async function startUntil(isThere: () => Promise<boolean>) {
  const running = project.start("start", "--stack", stack);
  await expect.poll(isThere, { timeout: 180_000, interval: 20 }).toBe(true);
  return running;
}

const startUntilSeed = () => startUntil(async () => seed in (await containersOf(stack)));

/** The message of a start that must fail without creating anything. */
async function refusal(): Promise<string> {
  const output = await project.refuse("start", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
  return output;
}

test("a gossip port that is in use is reported before anything is created", async () => {
  const tcp = createServer().listen(config.gossipPort, "127.0.0.1");
  await once(tcp, "listening");
  const output = await refusal();
  await once(tcp.close(), "close");
  expect(output).toContain("gossipPort is 17966, but TCP port 17966 on 127.0.0.1 is in use");

  const udp = createSocket("udp4").bind(config.gossipPort, "127.0.0.1");
  await once(udp, "listening");
  expect(await refusal()).toContain("but UDP port 17966 on 127.0.0.1 is in use; choose another");
  await once(udp.close(), "close");
});

test("a failed image build is reported", async () => {
  const file = project.path("docker", "Dockerfile");
  copyFileSync(file, `${file}.whole`);
  appendFileSync(file, "\nRUN echo the handler is broken >&2; exit 9\n");
  expect(await project.refuse("start", "--stack", stack)).toMatch(
    /exit code: 9|returned a non-zero code: 9/,
  );
  copyFileSync(`${file}.whole`, file);
  rmSync(`${file}.whole`);
});

test("two starts at the same time repair that, and result in one cluster", async () => {
  const both = [await startUntilSeed(), project.start("start", "--stack", stack)];
  const results = await Promise.all(both.map(({ ended }) => ended));
  expect(results[0]!.code, results[0]!.output).toBe(0);
  if (results[1]!.code !== 0) {
    expect(results[1]!.output).toMatch(
      /error: Another run \(process \d+\) is working on stack e2e-faults\. Wait until it ends/,
    );
  }
  await expectCluster();
});

test("a start that is killed while it adds joiners does not affect the others", async () => {
  const before = await containersOf(stack);
  project.configure(stack, { ...config, joiners: 6 });
  const running = await startUntil(async () => Object.keys(await containersOf(stack)).length > 3);
  await killTree(running.child.pid!);
  await running.ended;
  project.configure(stack, config);
  await start();
  await expectCluster();
  expect(await containersOf(stack)).toEqual(before);
});

test("none of these leaves a change for the next start, or anything after a stop", async () => {
  await project.expectNoChange(stack);
  await expectNothingAfterStop();
});

test("a joiner that cannot be created is reported, and created by the next start", async () => {
  // The name is taken after the preflight check.
  const taken = `serf-${stack}-joiner-2`;
  const image = await busyboxImage();
  // A volume comes before any container.
  const volumes = ["volume", "ls", "--quiet", "--filter", `name=serf-${stack}-`];
  const running = await startUntil(async () => (await docker(volumes)) !== "");
  await docker(["create", "--name", taken, "--network", "none", image, "true"]);
  try {
    const { code, output } = await running.ended;
    expect(code).not.toBe(0);
    expect(output).toContain(`The container name "/${taken}" is already in use`);
  } finally {
    await docker(["rm", taken]);
  }
  await start();
  await expectCluster();
  await project.expectNoChange(stack);
});

test("stop works when the containers are already gone", async () => {
  await docker(["rm", "--force", ...Object.values(await containersOf(stack))]);
  await expectNothingAfterStop();
});

const skipReason = process.getuid?.() === 0 ? undefined : "Only root can make a small disk.";

describeUnless(skipReason, "a full disk", () => {
  test("is reported, and freeing space for the state repairs it", async () => {
    const state = project.path(".serf", "state");
    mkdirSync(state, { recursive: true });
    await run("mount", ["-t", "tmpfs", "-o", "size=32k", "tmpfs", state]);
    try {
      expect(await project.refuse("start", "--stack", stack)).toMatch(/no space left on device/);
      await run("mount", ["-o", "remount,size=32m", state]);
      await start();
      await expectCluster();
      await project.expectNoChange(stack);
      await expectNothingAfterStop();
    } finally {
      await run("umount", ["--lazy", state]);
    }
  });
});
