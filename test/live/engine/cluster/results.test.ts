import { invoke } from "../../../support/invoke.ts";
import { expect, test, vi } from "vitest";
import "../../../../cli/event.ts";
import "../../../../cli/query.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { ClusterBed } from "./bed.ts";

// `event --wait`, and the reasons that `query` gives. The tests run in order.

const handling = {
  handlerFolder: "test/live/engine/cluster/scripts",
  handlers: { obey: { on: ["user:obey", "query:obey"], timeout: 20 } },
};

const bed = new ClusterBed(
  "e2e-results",
  {
    subnet: "10.231.231.0/24",
    gossipPort: 19_311,
    rpcPort: 19_312,
    hostAgentPort: 19_313,
    hostAgentIn: "container",
    ...handling,
  },
  { isUp: false },
);

// Advertises the gateway of the other bed's network, which is an address of the host outside its own subnet.
const advertised = new ClusterBed(
  "e2e-results-advertised",
  {
    subnet: "10.231.233.0/24",
    advertise: "10.231.231.1",
    advertisePorts: "28930-28939",
    rpcPort: 19_317,
    joiners: 1,
    ...handling,
  },
  { isUp: false },
);

const run = (name: string, ...args: string[]) => runOn(bed, name, ...args);

async function runOn(bed: ClusterBed, name: string, ...args: string[]) {
  const spies = (["log", "error"] as const).map((kind) =>
    vi.spyOn(console, kind).mockReturnValue(),
  );
  try {
    const code = await invoke(name, args, { stack: bed.stack, engines: [bed.engine] });
    const [stdout = "", stderr = ""] = spies.map(({ mock }) =>
      mock.calls
        .join("\n")
        .replaceAll(bed.named(""), "")
        .replaceAll(/(?<=\S) +/g, " "),
    );
    return { code, stdout, stderr };
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
}

test("an event succeeds if all handlers do, whether or not all members have one", async () => {
  const workload = { image: await busyboxImage(), command: "sleep 100000" };
  await bed.up({
    groups: { web: { count: 1, workload }, off: { count: 1, handlers: { obey: false } } },
  });
  const { code, stdout } = await run("event", "obey", "true", "--wait");
  expect(stdout.split("\n").slice(1)).toEqual([
    "host succeeded",
    "off-1 no handler",
    "seed succeeded",
    "web-1 succeeded",
    "Members: 4, no handler: 1, succeeded: 3.",
  ]);
  expect(code).toBe(0);
});

test("a failure on one member is reported with its masked output, and fails the command", async () => {
  const script =
    "case $SERF_SELF_NAME in *web*) echo no $(cat /etc/serf/config/rpc-token); exit 3; esac";
  const { code, stdout } = await run("event", "obey", script, "--wait", "--json");
  const { members } = JSON.parse(stdout) as { members: { status: string; handlers: unknown }[] };
  expect(members.map(({ status }) => status).join()).toBe("succeeded,no handler,succeeded,failed");
  expect(members[3]!.handlers).toEqual([
    { name: "obey", status: "failed", exitCode: 3, output: "no [secret]" },
  ]);
  expect(code).toBe(1);
});

test.each([
  ["a mistyped name", ["obay"], "seed: no handler"],
  [
    "a failure",
    ["obey", "echo sorry; exit 2"],
    "seed: failed: handler obey exited with code 2\n  sorry",
  ],
  ["no output", ["obey", "true"], "its handler succeeded, but printed nothing"],
  [
    "too much output",
    ["obey", "printf %2000s"],
    "at least 2000 bytes, but a response can have 1024",
  ],
  ["a slow handler", ["obey", "sleep 15; echo late"], "handler obey is still running"],
])("a query explains %s", async (_, args, reason) => {
  const { code, stdout, stderr } = await run("query", ...args, "--node", "seed", "--timeout", "4");
  expect(stdout).toMatch(/^0 of 1 members answered/);
  expect(stderr).toContain(reason);
  expect(code).toBe(0);
});

test("a query waits for a slow handler behind another one, and masks its answer", async () => {
  await run("event", "obey", "case $SERF_SELF_NAME in *web*) sleep 8; esac", "--no-coalesce");
  const script = "sleep 5; echo token $(cat /etc/serf/config/rpc-token)";
  const { code, stdout } = await run("query", "obey", script, "--node=web-1", "--expect=all");
  expect(stdout).toMatch(/^web-1 token \[secret\]\n1 of 1 members answered/);
  expect(code).toBe(0);
});

test("a query ends when all results are in, and expects no answer from a member without a handler", async () => {
  const { stdout } = await run("query", "obey", "echo yes", "--expect=all", "--timeout=100");
  expect(stdout).toMatch(/\n3 of 3 members answered in \d\.\d\d s/);
  const failed = await run("query", "obey", "exit 1", "--timeout=100");
  expect(failed.stdout).toMatch(/^0 of 3 members answered in \d\.\d\d s/);
});

test("a member that is stopped gives no answer, and is missed by the queries that it would handle", async () => {
  await docker(["stop", bed.named("off-1")], 60_000);
  const ask = (...args: string[]) => run("query", ...args, "--expect=all");
  expect((await ask("obey", "echo yes")).stdout).toContain("3 of 3");
  await expect(ask("load")).rejects.toThrow(`no answer from ${bed.named("off-1")}.`);
  await docker(["stop", bed.named("web-1")], 60_000);
  await expect(ask("obey", "echo yes", "--tag=role=web|seed")).rejects.toThrow(
    `1 answered, --expect all requires 2; no answer from ${bed.named("web-1")}.`,
  );
  expect((await ask("obey", "echo yes", "--tag=role=seed")).code).toBe(0);
  const { code, stdout } = await run("event", "obey", "true", "--wait");
  expect(stdout).toContain("seed succeeded\nweb-1 no answer: its container is not running\n");
  expect(code).toBe(1);
});

test("advertised members report too, although Serf has other addresses for them", async () => {
  await advertised.up();
  const { code, stdout } = await runOn(advertised, "event", "obey", "true", "--wait");
  expect(
    stdout
      .replaceAll(/\.s\w+/g, "")
      .split("\n")
      .slice(1, -1),
  ).toEqual(["host succeeded", "joiner-1 succeeded", "seed succeeded"]);
  expect(code).toBe(0);
});
