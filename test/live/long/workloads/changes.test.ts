import { beforeAll, expect, test, vi } from "vitest";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { containersOf, membersIn, remainsOf, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// Changes and failures of workloads, under plain Pulumi. The tests run in order.
// `engine/cluster/workloads.test.ts` has how a workload runs beside its agent.

const stack = "e2e-workloads";
const named = (member: string) => `serf-${stack}-${member}`;
const [firstPort, secondPort] = [18_803, 18_804];
const image = "serf-e2e-workloads-own:latest";

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

const serve = "mkdir -p /www; echo $VERSION $PASSWORD > /www/index.html; httpd -p 8000 -h /www";
const trap = "trap exit QUIT";
const idle = "while :; do sleep 1 & wait $!; done";

async function buildImage(version: string): Promise<void> {
  const program = ["sh", "-c", `eval "$BEFORE"; ${serve}; ${trap}; ${idle}`];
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
  const workload = {
    image,
    port: 8000,
    secretEnvironment: { PASSWORD: "password" },
    detachedVolumes: { cache: "/cache" },
  };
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
  await up();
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

const failed = new Set<string>();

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
    failed.add(replaced[0]!);
  },
);

test("the previous version replaces only the member that has failed with both", async () => {
  expect(failed.size).toBe(1);
  await pulumi.succeed("config", "rm", "--path", "groups.web.workload.environment");
  expect(await replacedBy(up)).toEqual([...failed]);
});

test("a failed member that `up` recreates joins only when its port is open, although the others still reconnect to it", async () => {
  await set(
    "groups.web.workload.environment.BEFORE",
    "sleep 8; while [ -f /hold ]; do sleep 1; done",
  );
  await set("maxUnavailable", "all");
  await up();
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
});

test("drift shows a changed limit and a closed port", async () => {
  await docker(["update", "--memory", "64m", "--memory-swap", "64m", named("web-1")]);
  await docker(["exec", named("web-2"), "killall", "httpd"]);
  const drift = await project.exit(1, "drift", "--stack", stack);
  expect(drift).toMatch(/web-1: +none +64 MiB/);
  expect(drift).toMatch(/workload of serf-\S+-web-2.*does not accept connections/);
  await docker(["restart", named("web-2")], 60_000);
  const alive = async () => withStatus(await membersIn(named("seed")), "alive");
  await expect.poll(alive, { timeout: 60_000 }).toContain(named("web-2"));
  expect(await replacedBy(up)).toEqual(["web-1"]);
  await project.succeed("status", "--stack", stack);
});

test("published ports in any order are stable, and move to a group with another name", async () => {
  const ports = [`${secondPort}:9000`, `${firstPort}:8000/udp`, `${firstPort}:8000`];
  const workload = { image, port: 8000, ports, detachedVolumes: { cache: "/cache" } };
  for (const group of ["front", "renamed"]) {
    await pulumi.succeed(
      "config",
      "set",
      "groups",
      JSON.stringify({ [group]: { count: 1, workload } }),
    );
    await up();
    expect((await ask(firstPort)).text).toBe("two");
  }
  await pulumi.succeed("preview", "--refresh", "--expect-no-changes");
});

test("a destroy leaves nothing, and keeps the user's image", async () => {
  await pulumi.succeed("destroy", ...atOnce);
  expect(await remainsOf(stack)).toEqual([]);
  expect(await docker(["image", "ls", "--quiet", image])).not.toBe("");
});
