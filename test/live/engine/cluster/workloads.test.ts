import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { logsOf } from "../../support/agents.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { fieldOf, membersIn, withStatus } from "../../support/inspect.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { ClusterBed } from "./bed.ts";

// How the member program runs a workload beside its agent. The tests run in order.

const image = "serf-e2e-beside-own:latest";
const program = [
  "serf tags -set state=early",
  "serf event early",
  "printf 'a line that '",
  "sleep 3",
  "while [ -f /hold ]; do sleep 1; done",
  "date +%s > /listens",
  "trap 'echo got USR1' USR1",
  "trap 'echo got USR2' USR2",
  "trap 'echo got its stop signal; exit' QUIT",
  "httpd -p 8000",
  "until serf event listening >/dev/null; do :; done",
  "echo spans the join",
  "while :; do sleep 1 & wait $!; done",
].join("; ");

const context = temporaryFolder();

beforeAll(async () => {
  const command = JSON.stringify(["sh", "-c", program]);
  const steps = [`FROM ${await busyboxImage()}`, "STOPSIGNAL QUIT", `CMD ${command}`];
  writeFileSync(join(context, "Dockerfile"), steps.join("\n"));
  await docker(["build", "--tag", image, context], 120_000);
});

afterAll(() => docker(["image", "rm", "--force", image]));

const groups = { web: { count: 2, workload: { image, port: 8000 } } };
const config = { subnet: "172.31.125.0/24", gossipPort: 18_949, rpcPort: 18_950, groups };
const bed = new ClusterBed("e2e-beside", config);
const [seed, web1, web2] = [bed.named("seed"), bed.named("web-1"), bed.named("web-2")];

const wait = { timeout: 60_000 };
const seen = async (member: string) => (await membersIn(seed)).find(({ name }) => name === member);

/** When a container last logged a text, in milliseconds. */
async function timeOf(container: string, text: string): Promise<number> {
  const lines = (await docker(["logs", "--timestamps", container])).split("\n");
  return Date.parse(lines.findLast((line) => line.includes(text))!.split(" ")[0]!);
}

test("a member joins only when its port is open, with the tags that its workload has set before", async () => {
  const listens = Number(await docker(["exec", web1, "cat", "/listens"])) * 1000;
  expect(await timeOf(seed, `EventMemberJoin: ${web1} `)).toBeGreaterThanOrEqual(listens);
  expect((await seen(web1))?.tags).toEqual({ role: "web", state: "early" });
});

test("an event before the join is refused or arrives, and the agent's lines split none of the workload's", async () => {
  await expect.poll(() => logsOf(seed), wait).toContain("user-event: listening");
  await expect.poll(() => logsOf(web1), wait).toContain("\na line that spans the join\n");
  expect(await logsOf(web1)).toContain("the member has not joined the cluster yet");
  expect(await logsOf(seed)).not.toContain("user-event: early");
});

test("after a kill it joins no earlier, although the others still probe it and reconnect to it", async () => {
  await docker(["exec", web1, "touch", "/hold"]);
  await docker(["kill", web1]);
  await docker(["start", web1]);
  await expect.poll(() => seen(web1), wait).toMatchObject({ status: "failed" });
  await expect(docker(["exec", seed, "serf", "join", web1])).rejects.toThrow();
  expect(await seen(web1)).toMatchObject({ status: "failed" });
  expect(await logsOf(web1)).not.toContain("decrypt");
  await docker(["exec", web1, "rm", "/hold"]);
  await expect
    .poll(() => seen(web1), wait)
    .toMatchObject({ status: "alive", tags: { state: "early" } });
  const keys = await docker(["exec", seed, "serf", "keys", "-list"]);
  expect(keys.match(/\[\d+\/\d+\]/g)).toEqual(["[4/4]"]);
  expect(await logsOf(seed)).not.toContain("-key query");
  expect(await bed.drifted()).toEqual([]);
});

test("SIGUSR1 and SIGUSR2 reach the workload, and the member stays", async () => {
  for (const signal of ["USR1", "USR2"]) {
    await docker(["kill", "--signal", signal, web2]);
    await expect.poll(() => logsOf(web2), wait).toContain(`got ${signal}`);
  }
  expect(withStatus(await membersIn(seed), "alive")).toContain(web2);
});

test("on a stop the member leaves, and its workload gets the image's signal seconds later", async () => {
  await docker(["stop", web1], 60_000);
  const dropped = await timeOf(seed, "Received event: member-leave");
  expect((await timeOf(web1, "got its stop signal")) - dropped).toBeGreaterThan(1000);
  expect(await fieldOf(web1, "State.ExitCode")).not.toBe("137");
  await docker(["rm", web1]);
});

test("if the agent dies, the workload is stopped, and both start again", async () => {
  await docker(["exec", "--detach", web2, "sh", "-c", "kill -KILL $(pidof serf)"]);
  await expect.poll(() => logsOf(web2), wait).toContain("the agent exited with code 137");
  await expect.poll(() => fieldOf(web2, "RestartCount"), wait).toBe("1");
  await bed.up();
  expect(await bed.drifted()).toEqual([]);
});

test("a worker that exits after a moment fails the convergence check, with its log", async () => {
  const workload = { image, command: "sh -c 'sleep 2; echo no queue; exit 4'" };
  await expect(bed.up({ groups: { ...groups, worker: { count: 1, workload } } })).rejects.toThrow(
    /keeps exiting[^]*no queue[^]*exited with code 4/,
  );
});
