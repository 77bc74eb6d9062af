import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { checkHandlers } from "../../../../lib/cluster/imageChecks/handlerCheck.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { openInContainer } from "../../../../lib/serf/open.ts";
import { eventHandlers, parseHandlers } from "../../../../lib/settings/handlers.ts";
import { docker } from "../../../support/docker.ts";
import { Agents, answers, logsOf } from "../../support/agents.ts";
import { fieldOf, membersIn, withStatus } from "../../support/inspect.ts";
import { temporaryFolder } from "../../support/stack.ts";

/** Handlers for the tests, each for the query and the user event of its name. */
const scripts = {
  who: "echo $(id -u) $SERF_EVENT $SERF_QUERY_NAME $(cat)",
  warns: "echo beware >&2; echo fine",
  fails: "echo half an answer; echo 'no such disk' >&2; echo 'and more' >&2; exit 3",
  floods: "head -c 50000000 /dev/zero | tr '\\0' x; echo and the end; exit 4",
  // The shell runs its trap only after its current command has finished.
  hangs: "trap 'echo tidied > /tmp/tidied; exit 1' TERM; sleep 1001 & sleep 1002",
  stubborn: "trap '' TERM; (sleep 1003) & yes",
  // The first stays in the handler's session, the second gets its own, and the handler waits for it.
  leaves: "sleep 1004 & echo left",
  escapes:
    "mkfifo /tmp/out; setsid sh -c ': > /tmp/out; exec sleep 1005' & cat /tmp/out; rm /tmp/out; echo escaped",
  // It is still in the handler's session when the handler exits, as on a busy host.
  detaches: "{ sleep 0.3; exec setsid sleep 1006; } > /dev/null 2>&1 &",
  windows: "#!/bin/sh\r\necho from Windows\r\n",
};

const image = "serf-e2e-handlers";
const agents = new Agents(image, "172.31.163");
let a: string;

beforeAll(async () => {
  await agents.build(scripts);
  // On a busy machine the others may take longer than 2 s.
  const timeoutOf = (name: string) => (["hangs", "stubborn", "escapes"].includes(name) ? 2 : 30);
  const own = Object.keys(scripts).map(
    (name) => [name, { on: [`query:${name}`, `user:${name}`], timeout: timeoutOf(name) }] as const,
  );
  const files = ["hosts", "load", ...Object.keys(scripts)];
  const handlers = parseHandlers(
    { hosts: true, ...Object.fromEntries(own) },
    files.map((name) => ({ name, isExecutable: true })),
    expect.unreachable,
  );
  a = await agents.start("a", 2, eventHandlers(handlers));
});

const inA = (...command: string[]) => docker(["exec", a, ...command]);

/** The response of `a` to a query. Unlike `answers`, it does not wait until the query has timed out. */
async function answerTo(name: string, payload = ""): Promise<string | undefined> {
  const rpc = await openInContainer(clientEngine(), a);
  try {
    const query = { name, payload: Buffer.from(payload), nodes: ["a"], timeout: 30 };
    for await (const record of rpc.query(query)) {
      if (record.type === "response") return Buffer.from(record.payload).toString();
    }
    return undefined;
  } finally {
    await rpc.close();
  }
}

const soon = { timeout: 30_000 };

/** The runner's last log line about a handler. */
async function complaintOf(handler: string): Promise<string | undefined> {
  const lines = (await logsOf(a)).split("\n");
  return lines.findLast((line) => line.includes(`[ERR] handler ${handler} `));
}

/** Expects that the agent responds, was not restarted, and left no process from a run. */
async function expectUnharmed() {
  expect(await answerTo("load")).toMatch(/^load /);
  expect(await fieldOf(a, "State.Running")).toBe("true");
  expect(await fieldOf(a, "RestartCount")).toBe("0");
  // A run logs its failure before it exits, and nothing waits for an event handler to finish.
  await expect.poll(() => inA("ps"), soon).not.toMatch(/handle|^ *\d+ .* \[/m);
}

describe("load", () => {
  const answer = /^load \d+\.\d\d \d+\.\d\d \d+\.\d\d, memory (\d+) of (\d+) MiB\n$/;

  test("reports the container's memory", async () => {
    const [, used, limit] = answer.exec((await answerTo("load"))!)!;
    expect(limit).toBe("256");
    expect(Number(used)).toBeLessThan(128);
  });

  const dir = temporaryFolder();

  test("reads both cgroup versions, and falls back to the host's memory", async () => {
    const load = async (files: Record<string, string>) => {
      rmSync(dir, { recursive: true });
      mkdirSync(join(dir, "memory"), { recursive: true });
      for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
      const mounts = [`${dir}:/sys/fs/cgroup:ro`];
      const text = await agents.runAlone("/etc/serf/handlers/load", [], mounts);
      return answer.exec(text)!.slice(1).map(Number);
    };
    const mib = (count: number) => `${count * 2 ** 20}\n`;
    const version2 = {
      "memory.current": mib(12),
      "memory.max": mib(32),
      "memory.stat": `anon 1\ninactive_file ${mib(2)}active_file 5\n`,
    };
    const version1 = {
      "memory/memory.usage_in_bytes": mib(20),
      "memory/memory.limit_in_bytes": mib(64),
      "memory/memory.stat": `inactive_file ${mib(1)}total_inactive_file ${mib(3)}`,
    };
    expect(await load(version2)).toEqual([10, 32]);
    expect(await load(version1)).toEqual([17, 64]);
    const [used, total] = await load({});
    expect(used).toBeGreaterThan(0);
    expect(total).toBeGreaterThan(used!);
    expect(await load({ ...version2, "memory.max": "max\n" })).toEqual([10, total]);
    const unlimited = { "memory/memory.limit_in_bytes": "9223372036854771712\n" };
    expect(await load({ ...version1, ...unlimited })).toEqual([17, total]);
  });
});

describe("hosts", () => {
  const header = [
    "# The live members of the cluster as a sees them.",
    '# The event handler "hosts" of the Serf agent rewrites this file when they change.',
  ];
  const expectHosts = (...lines: string[]) =>
    expect
      .poll(() => inA("cat", "/var/lib/serf/hosts").catch(String), {
        timeout: 30_000,
        interval: 500,
      })
      .toBe([...header, ...lines, ""].join("\n"));
  const byHand = "SERF_EVENT=member-join SERF_SELF_NAME=a handle hosts 20";
  const line = { a: "172.31.163.2\ta", b: "172.31.163.3\tb" };

  test("follows members that join, leave, fail and return", async () => {
    await expectHosts(line.a);
    // Tags that look like fields of a member do not confuse it.
    const b = await agents.start("b", 3, [], { name: "c", addr: "172.31.163.9:7946" });
    await expectHosts(line.a, line.b);
    await docker(["stop", b], 20_000);
    await expectHosts(line.a);
    await docker(["start", b]);
    await expectHosts(line.a, line.b);
    await docker(["kill", b]);
    await expectHosts(line.a);
    await docker(["start", b]);
    await expectHosts(line.a, line.b);
    expect(await complaintOf("hosts")).toBeUndefined();
  });

  test("leaves out members whose names are not valid host names", async () => {
    const others = ["no_host_name", "10", "localhost"];
    const containers = await Promise.all(
      others.map((name, index) => agents.start(name, 10 + index, [])),
    );
    const alive = async () => withStatus(await membersIn(a), "alive");
    await expect.poll(alive, { timeout: 20_000 }).toHaveLength(2 + others.length);
    await inA("sh", "-c", `${byHand} < /dev/null`);
    await expectHosts(line.a, line.b);
    await docker(["rm", "--force", ...containers]);
    expect(await complaintOf("hosts")).toBeUndefined();
  });

  test("is correct after many concurrent runs, and leaves no other files", async () => {
    await inA("sh", "-c", "echo stale > /var/lib/serf/hosts");
    await inA("sh", "-c", `for i in 1 2 3 4 5 6 7 8; do ${byHand} < /dev/null & done; wait`);
    await expectHosts(line.a, line.b);
    expect((await inA("ls", "-A", "/var/lib/serf")).split("\n").filter(Boolean).sort()).toEqual([
      ".kept-events",
      "event-position",
      "hosts",
      "snapshot",
    ]);
    expect(await inA("stat", "-c", "%A %u", "/var/lib/serf/hosts")).toBe("-rw-r--r-- 7946\n");
  });

  test("member-address looks a member up", async () => {
    expect(await inA("member-address", "b")).toBe("172.31.163.3\n");
    await expect(inA("member-address", "c")).rejects.toThrow("there is no live member named c");
    await expect(inA("member-address", "")).rejects.toThrow("there is no live member named");
    await expect(inA("member-address")).rejects.toThrow("Usage: member-address NAME");
    await expect(agents.runAlone("member-address", ["b"])).rejects.toThrow(
      'member-address: /var/lib/serf/hosts does not exist; turn on the handler "hosts", which writes it',
    );
  });
});

describe("the runner", () => {
  test("passes a handler its input and environment, as the agent's user", async () => {
    expect(await answerTo("who", "what is this")).toBe("7946 query who what is this\n");
  });

  test("responds with standard output only, and logs standard error", async () => {
    expect(await answerTo("warns")).toBe("fine\n");
    expect(await logsOf(a)).toContain("[INFO] handler warns on query:warns: beware\n");
  });

  test("sends no response when a handler fails, and logs why", async () => {
    expect(await answers(a, "fails")).toEqual({});
    expect(await complaintOf("fails")).toMatch(
      /^ {4}\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d \[ERR\] handler fails on query:fails: exit code 3: half an answer \| no such disk \| and more$/,
    );
    await inA("serf", "event", "fails");
    await expect.poll(() => complaintOf("fails"), { timeout: 10_000 }).toContain("on user:fails:");
    await expectUnharmed();
  });

  test("logs one line, whatever the names contain", async () => {
    const event = "SERF_USER_EVENT=x\n2026/01/01 00:00:00 [INFO] forged";
    const run = inA("env", "SERF_EVENT=user", event, "handle", "absent", "2");
    await expect(run).rejects.toHaveProperty("cause.code", 127);
    expect(await complaintOf("absent")).toMatch(
      /on user:x 2026\/01\/01 00:00:00 \[INFO\] forged: exit code 127: .*absent/,
    );
  });

  test("needs no space for files", async () => {
    const readOnly = [`${import.meta.dirname}:/tmp:ro`];
    expect(await agents.runAlone("handle", ["load", "2"], readOnly)).toMatch(/^load /);
  });

  test("copes with endless output", async () => {
    expect(await answers(a, "floods")).toEqual({});
    await expect.poll(() => complaintOf("floods"), soon).toContain("exit code 4");
    await expectUnharmed();
  });

  test("terminates a hanging handler with its children, and lets it clean up", async () => {
    expect(await answers(a, "hangs")).toEqual({});
    expect(await complaintOf("hangs")).toContain("hangs on query:hangs: timed out after 2 s");
    expect(await inA("cat", "/tmp/tidied")).toBe("tidied\n");
    expect(await inA("ps")).not.toMatch(/sleep 100[12]/);
    await expectUnharmed();
  });

  test("kills a handler that does not terminate", async () => {
    expect(await answers(a, "stubborn")).toEqual({});
    expect(await complaintOf("stubborn")).toContain("timed out after 2 s");
    expect(await inA("ps")).not.toMatch(/sleep 1003|yes/);
    await expectUnharmed();
  });

  test("terminates a handler's remaining children, and does not wait for detached ones", async () => {
    expect(await answerTo("leaves")).toBe("left\n");
    expect(await inA("ps")).not.toContain("sleep 1004");
    expect(await answers(a, "escapes")).toEqual({});
    // Its leftover processes get a moment to exit, so the query may finish first.
    await expect
      .poll(() => complaintOf("escapes"), { timeout: 10_000 })
      .toContain(
        "timed out after 2 s, because a process that it left behind keeps its output open",
      );
    await expectUnharmed();
  });

  test("keeps a program that a handler has just started in a session of its own", async () => {
    await answers(a, "detaches");
    expect(await inA("ps")).toContain("sleep 1006");
  });

  test("runs a handler with Windows line endings", async () => {
    expect(await answerTo("windows")).toBe("from Windows\n");
  });
});

test("the check of an image names a handler that it lacks, and none that can run", async () => {
  const handlers = { who: "handlers.who", absent: "groups.user.handlers.absent" };
  const input = { image, subject: "the test", handlers, labels: labelsOf("serf", "e2e-handlers") };
  await expect(checkHandlers(clientEngine(), input)).rejects.toThrow(
    ":\n  - groups.user.handlers.absent has no file /etc/serf/handlers/absent\nFix",
  );
});

test("an agent that was killed while it wrote its snapshot starts with whole lines", async () => {
  const snapshot = "/var/lib/serf/snapshot";
  await inA("sh", "-c", `printf 'not-alive: half-a-na' >> ${snapshot}`);
  await docker(["kill", a]);
  await docker(["start", a]);
  const answer = () => answerTo("windows").catch(String);
  await expect.poll(answer, soon).toBe("from Windows\n");
  const lines = await inA("cat", snapshot);
  expect(lines).not.toContain("half-a-na");
  expect(lines).toMatch(/^clock: \d{13}$/m);
});
