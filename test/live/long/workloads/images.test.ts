import { chmodSync, mkdirSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { answers, logsOf } from "../../support/agents.ts";
import { bareImageSteps, busyboxImage } from "../../support/baseImages.ts";
import { containersOf, remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { debian, provideDebian } from "./debian.ts";

// Any Linux image can be a member, with or without a workload. The tests run in order.

const stack = "e2e-images";
const named = (member: string) => `serf-${stack}-${member}`;

/** Has nothing but one static program, not even /etc, /tmp or /bin. */
const bare = "serf-e2e-images-bare:1";

const scripts = {
  bash: '#!/bin/bash\nwords=(from bash); echo "${words[*]}"',
  python: '#!/usr/bin/env python3\nprint("from python")',
  ruby: '#!/usr/bin/env ruby\nputs "from ruby"',
  plain: "echo without a first line",
  hangs: "#!/bin/sh\nsleep 1001 & sleep 1002",
  // It keeps the handler's output open, and writes to it.
  daemon:
    "#!/bin/sh\nsh -c 'while :; do echo the daemon lives; sleep 1; done' &\necho started as $(id -u)",
  service: "#!/bin/sh\n/etc/init.d/nginx restart > /dev/null && cat /run/nginx.pid",
};

const on = (...names: (keyof typeof scripts)[]) =>
  Object.fromEntries(
    names.map((name) => [name, { on: `query:${name}`, timeout: name === "hangs" ? 2 : 20 }]),
  );

const groups = {
  debian: {
    count: 1,
    runtimeImage: debian,
    handlers: on("bash", "python", "ruby", "plain", "hangs"),
  },
  server: {
    count: 1,
    workload: {
      image: debian,
      command: ["sh", "-c", "/etc/init.d/nginx start && exec sleep infinity"],
      port: 80,
    },
    handlers: on("ruby", "hangs", "service"),
  },
  user: {
    count: 1,
    workload: { image: debian, command: "sleep infinity", user: "nobody" },
    handlers: on("daemon"),
  },
  static: { count: 1, workload: { image: bare, command: "httpd -f -p 8000", port: 8000 } },
};

const config = {
  runtimeImage: bare,
  handlerFolder: "./handlers",
  handlers: { hosts: true },
  groups,
};

const project = projectWith({ [stack]: config }, { isUp: false, timeout: 600_000 });

beforeAll(async () => {
  await provideDebian();
  mkdirSync(project.path("handlers"));
  for (const [name, script] of Object.entries(scripts)) {
    project.write(`handlers/${name}`, `${script}\n`);
    chmodSync(project.path("handlers", name), 0o700);
  }
  mkdirSync(project.path("bare"));
  const steps = [`FROM ${await busyboxImage()}`, ...bareImageSteps, "USER 1000"];
  project.write("bare/Dockerfile", steps.join("\n"));
  await docker(["build", "--tag", bare, project.path("bare")], 120_000);
  await project.succeed("start", "--stack", stack);
  return () => docker(["image", "rm", "--force", bare]);
});

async function query(name: string): Promise<Record<string, string>> {
  const lines = await project.succeed("query", name, "--json", "--timeout", "10", "--stack", stack);
  const records = lines.split("\n").filter((line) => line.includes('"response"'));
  const responses = records.map((line) => JSON.parse(line) as { from: string; payload: string });
  return Object.fromEntries(
    responses.map(({ from, payload }) => [from.replace(named(""), ""), payload.trim()]),
  );
}

test("the built-in handlers and commands work in every image", async () => {
  const members = ["debian-1", "seed", "server-1", "static-1", "user-1"];
  expect(Object.keys(await answers(named("seed"), "load")).sort()).toEqual(members.map(named));
  for (const member of members) {
    const address = () =>
      docker(["exec", named(member), "member-address", named("host")]).catch(String);
    await expect.poll(address, { timeout: 20_000 }).toMatch(/^[\d.]+\.1\n$/);
  }
  await expect(docker(["exec", named("static-1"), "sh", "-c", "true"])).rejects.toThrow(
    "has no shell",
  );
  await project.succeed("rotateKey", "--stack", stack);
  await project.succeed("drift", "--stack", stack);
});

test("handlers run with the image's interpreters, only in their groups", async () => {
  expect(await query("bash")).toEqual({ "debian-1": "from bash" });
  expect(await query("python")).toEqual({ "debian-1": "from python" });
  expect(await query("ruby")).toEqual({ "debian-1": "from ruby", "server-1": "from ruby" });
  expect(await query("plain")).toEqual({ "debian-1": "without a first line" });
});

test("a handler that times out is killed with its children, also where the shell is dash", async () => {
  expect(await query("hangs")).toEqual({});
  for (const member of ["debian-1", "server-1"]) {
    expect(await logsOf(named(member))).toContain(
      "handler hangs on query:hangs: timed out after 2 s",
    );
    expect(await docker(["exec", named(member), "ps", "ax"])).not.toMatch(/sleep 100[12]/);
  }
});

test("a daemon that a handler starts beside a workload keeps running, and writes to the log", async () => {
  // What the daemon prints before the handler exits is part of the response.
  expect((await query("daemon"))["user-1"]).toContain("started as 65534");
  const lines = async () => (await logsOf(named("user-1"))).split("the daemon lives").length;
  const before = await lines();
  await expect.poll(lines, { timeout: 20_000 }).toBeGreaterThan(before + 2);
});

test("a service that a handler restarts keeps running", async () => {
  const pid = async () =>
    (await docker(["exec", named("server-1"), "cat", "/run/nginx.pid"])).trim();
  const before = await pid();
  const { "server-1": restarted } = await query("service");
  expect(restarted).not.toBe(before);
  expect(await docker(["exec", named("server-1"), "ps", "-o", "comm=", restarted!])).toBe(
    "nginx\n",
  );
  await project.succeed("status", "--stack", stack);
});

test("no member is touched if the image lacks what a handler needs", async () => {
  const before = await containersOf(stack);
  const handlers = on("bash", "plain");
  // The limit alone would replace the members.
  project.configure(stack, { ...config, keyRotation: 1, handlers, limits: { memory: 100 } });
  const output = await project.refuse("start", "--stack", stack);
  expect(output).toContain("handlers.bash needs /bin/bash");
  expect(output).toContain("handlers.plain needs /bin/sh");
  expect(await containersOf(stack)).toEqual(before);
});

test("a stop leaves nothing", async () => {
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
