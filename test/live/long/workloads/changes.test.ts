import { beforeAll, expect, test, vi } from "vitest";
import { docker } from "../../../support/docker.ts";
import { logsOf } from "../../support/agents.ts";
import { ask } from "../../support/ask.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { containersOf, fieldOf, membersIn, remainsOf, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// Changes and failures of workloads, under plain Pulumi. The tests run in order.

const stack = "e2e-workloads";
const named = (member: string) => `serf-${stack}-${member}`;
const [firstPort, secondPort] = [18_803, 18_804];
const image = "serf-e2e-workloads-own:latest";

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

const serve = "mkdir -p /www; echo $VERSION $PASSWORD > /www/index.html; httpd -p 8000 -h /www";
const traps =
  "trap 'echo got USR1' USR1; trap 'echo got USR2' USR2; trap 'echo got its stop signal; exit' QUIT";
const idle = "while :; do sleep 1 & wait $!; done";

async function buildImage(version: string): Promise<void> {
  const program = ["sh", "-c", `eval "$BEFORE"; ${serve}; ${traps}; ${idle}`];
  project.writeImage("own", [
    `ENV VERSION=${version}`,
    "VOLUME /cache",
    "STOPSIGNAL QUIT",
    `CMD ${JSON.stringify(program)}`,
  ]);
  const base = `RUNTIME_IMAGE=${await busyboxImage()}`;
  await docker(["build", "--build-arg", base, "--tag", image, project.path("own")], 120_000);
}

const set = (key: string, value: string, ...options: string[]) =>
  pulumi.succeed("config", "set", "--path", ...options, key, value);

const up = () => pulumi.succeed("up", ...atOnce);

const page = (member: string) => docker(["exec", named(member), "cat", "/www/index.html"]);

/** The members whose containers a change has created or replaced. */
async function replacedBy(change: () => Promise<unknown>): Promise<string[]> {
  const before = await containersOf(stack);
  await change();
  const after = Object.entries(await containersOf(stack));
  return after
    .flatMap(([name, id]) => (before[name] === id ? [] : name.replace(named(""), "")))
    .sort();
}

beforeAll(async () => {
  await buildImage("one");
  const workload = { image, port: 8000, secretEnvironment: { PASSWORD: "password" } };
  project.configure(stack, {
    maxUnavailable: 1,
    convergenceTimeout: 40,
    groups: { web: { count: 2, workload } },
  });
  await pulumi.select();
  await set("secrets.password", "first-marker", "--secret");
  return () => docker(["image", "rm", "--force", image]);
});

test("a secret reaches the workload and `shell`, but neither the container's configuration nor the state", async () => {
  expect(await up()).toContain("keeps data in /cache");
  expect(await page("web-1")).toBe("one first-marker\n");
  const shell = await project.succeed(
    "shell",
    "web-1",
    "echo $PASSWORD ${#SERF_RPC_AUTH}",
    "--stack",
    stack,
  );
  expect(shell).toMatch(/^first-marker [1-9]\d/);
  const token = await docker(["exec", named("seed"), "cat", "/etc/serf/config/rpc-token"]);
  const stored =
    (await docker(["inspect", named("web-1")])) + (await pulumi.succeed("stack", "export"));
  for (const secret of ["first-marker", token]) expect(stored).not.toContain(secret);
  await pulumi.succeed("preview", "--refresh", "--expect-no-changes");
});

test("a new secret replaces the members one at a time", async () => {
  await set("secrets.password", "second-marker", "--secret");
  expect(await up()).toMatch(/1 of 2 members have been replaced[^]*2 of 2/);
  expect(await page("web-2")).toBe("one second-marker\n");
  await pulumi.succeed("preview", "--expect-no-changes");
});

test("a tag that has moved is a new version, which a saved plan deploys", async () => {
  await buildImage("two");
  const plan = project.path("plan");
  const review = await project.succeed("preview", "--summary", "--stack", stack);
  expect(review).toContain("2 members are replaced");
  expect(review).toContain("workload of web");
  await pulumi.succeed("preview", "--save-plan", plan);
  expect(await replacedBy(() => pulumi.succeed("up", ...atOnce, "--plan", plan))).toEqual([
    "web-1",
    "web-2",
  ]);
  expect(await page("web-1")).toBe("two second-marker\n");
  await pulumi.succeed("preview", "--expect-no-changes");
  expect(await docker(["image", "ls", "--quiet", `serf-${stack}:web.workload-*`])).toMatch(
    /^\w+\n$/,
  );
});

test.for([
  [
    "exits",
    "echo cannot log in with $PASSWORD; exit 3",
    /cannot log in with \[secret\][^]*exited with code 3/,
  ],
  [
    "never listens",
    "echo still loading; sleep 1000",
    /does not accept connections at [\d.]+:8000[^]*still loading/,
  ],
] as const)(
  "a version that %s stops the change after one member, with its log",
  async ([, before, message]) => {
    await set("groups.web.workload.environment.BEFORE", before);
    const replaced = await replacedBy(async () => {
      expect(await pulumi.fail("up", ...atOnce)).toMatch(message);
    });
    expect(replaced).toHaveLength(1);
    expect(withStatus(await membersIn(named("seed")), "alive")).not.toContain(named(replaced[0]!));
    expect(await project.exit(1, "status", "--stack", stack)).toContain(
      `The workload of ${named(replaced[0]!)} `,
    );
    await pulumi.succeed("config", "rm", "--path", "groups.web.workload.environment");
    expect(await replacedBy(up)).toEqual(replaced);
  },
);

test("a member joins only when its port is open, with the tags that its workload has set before", async () => {
  await set(
    "groups.web.workload.environment.BEFORE",
    "serf tags -set state=early; sleep 8; while [ -f /hold ]; do sleep 1; done; date +%s > /listens",
  );
  await set("maxUnavailable", "all");
  await up();
  const listens = Number(await docker(["exec", named("web-1"), "cat", "/listens"]));
  const log = await docker(["logs", "--timestamps", named("seed")]);
  const joined = log
    .split("\n")
    .findLast((line) => line.includes(`EventMemberJoin: ${named("web-1")} `))!;
  expect(Date.parse(joined.split(" ")[0]!) / 1000).toBeGreaterThanOrEqual(listens);
  const member = (await membersIn(named("seed"))).find(({ name }) => name === named("web-1"));
  expect(member?.tags).toEqual({ role: "web", state: "early" });
});

test("after a kill too, although the others still probe it and reconnect to it", async () => {
  const web = named("web-1");
  const seen = async () => (await membersIn(named("seed"))).find(({ name }) => name === web)!;
  await docker(["exec", web, "touch", "/hold"]);
  await docker(["kill", web]);
  await docker(["start", web]);
  await expect.poll(seen, { timeout: 40_000 }).toMatchObject({ status: "failed" });
  await expect(docker(["exec", named("seed"), "serf", "join", web])).rejects.toThrow();
  expect(await seen()).toMatchObject({ status: "failed" });
  expect(await logsOf(web)).not.toContain("decrypt");
  await docker(["exec", web, "rm", "/hold"]);
  await expect
    .poll(seen, { timeout: 40_000 })
    .toMatchObject({ status: "alive", tags: { state: "early" } });
  const keys = await docker(["exec", named("seed"), "serf", "keys", "-list"]);
  expect(keys.match(/\[\d+\/\d+\]/g)).toEqual(["[4/4]"]);
  await project.succeed("drift", "--stack", stack);
});

test("and when `up` recreates a member that has failed", async () => {
  const web = named("web-1");
  const seen = async () => (await membersIn(named("seed"))).find(({ name }) => name === web)!;
  await docker(["rm", "--force", web]);
  await expect.poll(seen, { timeout: 40_000 }).toMatchObject({ status: "failed" });
  const repaired = up();
  const hold = () => docker(["exec", web, "touch", "/hold"]);
  await vi.waitFor(hold, { timeout: 120_000, interval: 500 });
  await vi.waitFor(() => docker(["exec", web, "serf", "info"]), { timeout: 10_000 });
  await expect(docker(["exec", named("seed"), "serf", "join", web])).rejects.toThrow();
  expect(await seen()).toMatchObject({ status: "failed" });
  await docker(["exec", web, "rm", "/hold"]);
  await repaired;
  await pulumi.succeed("preview", "--refresh", "--expect-no-changes");
});

test("SIGUSR1 and SIGUSR2 reach the workload, and the member stays", async () => {
  for (const signal of ["USR1", "USR2"]) {
    await docker(["kill", "--signal", signal, named("web-2")]);
    await expect.poll(() => logsOf(named("web-2")), { timeout: 10_000 }).toContain(`got ${signal}`);
  }
  expect(withStatus(await membersIn(named("seed")), "alive")).toContain(named("web-2"));
});

test("without a rolling change, a worker that exits after a moment fails the `up` too", async () => {
  await set("groups.worker.count", "1");
  await set("groups.worker.workload.image", image);
  await set("groups.worker.workload.command", "sh -c 'sleep 2; echo no queue; exit 4'");
  expect(await pulumi.fail("up", ...atOnce)).toMatch(
    /keeps exiting[^]*no queue[^]*exited with code 4/,
  );
  await pulumi.succeed("config", "rm", "--path", "groups.worker");
  await pulumi.succeed("config", "rm", "--path", "groups.web.workload.environment");
  await up();
});

test("drift shows a changed limit and a closed port", async () => {
  await docker(["update", "--memory", "64m", "--memory-swap", "64m", named("web-1")]);
  await docker(["exec", named("web-2"), "killall", "httpd"]);
  const drift = await project.exit(1, "drift", "--stack", stack);
  expect(drift).toMatch(/web-1: +none +64 MiB/);
  expect(drift).toMatch(/workload of serf-\S+-web-2.*does not accept connections/);
  await docker(["restart", named("web-2")], 60_000);
  expect(await replacedBy(up)).toEqual(["web-1"]);
});

test("on a stop the member leaves, and its workload gets the image's signal seconds later", async () => {
  await docker(["stop", named("web-1")], 60_000);
  const timeOf = async (container: string, text: string) => {
    const lines = (await docker(["logs", "--timestamps", named(container)])).split("\n");
    return Date.parse(lines.findLast((line) => line.includes(text))!.split(" ")[0]!);
  };
  const dropped = await timeOf("seed", "Received event: member-leave");
  expect((await timeOf("web-1", "got its stop signal")) - dropped).toBeGreaterThan(1000);
  expect(await fieldOf(named("web-1"), "State.ExitCode")).not.toBe("137");
});

test("if the agent dies, the workload is stopped, and both start again", async () => {
  await docker(["exec", "--detach", named("web-2"), "sh", "-c", "kill -KILL $(pidof serf)"]);
  const log = () => logsOf(named("web-2"));
  await expect.poll(log, { timeout: 30_000 }).toContain("the agent exited with code 137");
  await expect.poll(() => fieldOf(named("web-2"), "RestartCount"), { timeout: 30_000 }).toBe("1");
  await up();
  await project.succeed("status", "--stack", stack);
});

test("published ports in any order are stable, and move to a group with another name", async () => {
  const ports = [`${secondPort}:9000`, `${firstPort}:8000/udp`, `${firstPort}:8000`];
  const workload = { image, port: 8000, ports };
  for (const group of ["front", "renamed"]) {
    await pulumi.succeed(
      "config",
      "set",
      "groups",
      JSON.stringify({ [group]: { count: 1, workload } }),
    );
    await up();
    await pulumi.succeed("preview", "--refresh", "--expect-no-changes");
    expect((await ask(firstPort)).text).toBe("two");
  }
});

test("a destroy leaves nothing, and keeps the user's image", async () => {
  await pulumi.succeed("destroy", ...atOnce);
  expect(await remainsOf(stack)).toEqual([]);
  expect(await docker(["image", "ls", "--quiet", image])).not.toBe("");
});
