import { mkdirSync, readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { run } from "../../../lib/system/run.ts";
import { docker } from "../../support/docker.ts";
import { codeBlocksIn } from "../../unit/support/documents.ts";
import { remainsOf } from "../support/inspect.ts";
import { atOnce, PlainPulumi } from "../support/plainPulumi.ts";
import { projectWith } from "../support/stack.ts";
import { failuresDuring } from "./workloads/exampleClients.ts";
import { withLocalHaproxy } from "./workloads/exampleImages.ts";

// The section "Deploy a version" of the manual, as typed. The tests run in order.

const blocksOf = (page: string, section: number) =>
  codeBlocksIn(readFileSync(`docs/cluster/${page}.md`, "utf8").split(/^## /m)[section]!).map(
    ({ text }) => text,
  );
const [handler = "", settings = "", commands = ""] = blocksOf("events", 1);
const [balancer = ""] = blocksOf("templates", 0);

const stack = "e2e-deploy-by-event";
const port = 18_889;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

const inShell = (line: string) => run("sh", ["-c", `cd "$0" && ${line}`, project.dir]);
const up = () => pulumi.succeed("up", ...atOnce);
const set = (path: string, value: string) => pulumi.succeed("config", "set", "--path", path, value);
const declare = (payload: string) => set("events[0].payload", payload);
const named = (member: string) => `serf-${stack}-${member}`;
const inMember = (member: string, script: string) =>
  docker(["exec", named(member), "sh", "-c", script]);
const versions = async (...members: string[]) =>
  await Promise.all(members.map(async (name) => (await inMember(name, "cat /www/version")).trim()));
const ids = () => docker(["inspect", "--format={{.Id}}", named("web-1"), named("web-2")]);

beforeAll(async () => {
  type Config = { config: Record<string, object> };
  const { config } = parse(settings) as Config;
  const withPort = await withLocalHaproxy(balancer.replace("8080:", `${port}:`));
  const { lb } = (parse(withPort) as Config).config["serf:groups"] as { lb: object };
  const groups = { ...config["serf:groups"], lb };
  const values = Object.entries({ ...config, "serf:groups": groups, "serf:joiners": 0 });
  project.configure(
    stack,
    Object.fromEntries(values.map(([key, value]) => [key.replace("serf:", ""), value])),
  );
  mkdirSync(project.path("handlers"));
  project.write("handlers/deploy", `${handler}\n`);
  // Neither the clients nor HAProxy retry.
  const template = "examples/haproxy/haproxy.cfg.tmpl";
  project.write(template, project.read(template).replace("retries 2", "retries 0"));
  await pulumi.select();
});

test("a canary, its promotion, a bad version, its revert and a new image cost no request", async () => {
  const [chmod = "", first, ...lines] = commands.split("\n");
  await inShell(chmod);
  expect(first).toBe("pulumi up");
  expect(await up()).toContain("The event deploy has succeeded on");
  const seen: string[][] = [];
  const containers = new Set([await ids()]);
  const runLines = async () => {
    for (const line of lines) {
      const [, path, value] = /^pulumi config set --path '(.+)' (\S+)$/.exec(line) ?? [];
      if (path !== undefined) await set(path, value!);
      else if (line.startsWith("pulumi config rm"))
        await pulumi.succeed(...line.replaceAll("'", "").split(" ").slice(1));
      else if (!line.startsWith("pulumi up")) await inShell(line);
      else {
        if (project.read(`Pulumi.${stack}.yaml`).includes("oops")) {
          const output = await pulumi.fail("up", ...atOnce);
          expect(output).toContain(`The change has stopped at ${named("web-1")}`);
          expect(output).not.toContain("startTimeout");
        } else await up();
        seen.push(await versions("web-1", "web-2"));
        containers.add(await ids());
      }
    }
  };
  const clients = Array<string>(3).fill(`127.0.0.1:${port}/version`);
  expect(await failuresDuring(clients, runLines, /^1\.2\.[34]\n$/)).toEqual([]);
  const good = ["1.2.4", "1.2.4"];
  expect(seen).toEqual([["1.2.4", "1.2.3"], good, ["oops", "1.2.4"], good, good]);
  expect(containers.size, "only the image replaces members").toBe(2);
}, 900_000);

test("a canary survives a restart and a replacement, and status says who runs what", async () => {
  await set("events[0].canary", "1.3.0");
  await up();
  await docker(["rm", "--force", named("web-1")]);
  await up();
  await inMember("web-1", "rm /www/version");
  await docker(["restart", named("web-1")], 60_000);
  let status = "";
  const readStatus = async () =>
    (status = await project.succeed("status", "--stack", stack, "--json"));
  await expect.poll(readStatus, { timeout: 60_000 }).toContain("1.3.0");
  expect(JSON.parse(status)).toMatchObject({
    payloads: [
      { event: "deploy", payload: "1.3.0", members: [named("web-1")] },
      { event: "deploy", payload: "1.2.4", members: [named("web-2")] },
    ],
  });
  await pulumi.succeed("config", "rm", "--path", "events[0].canary");
  await up();
  expect(await versions("web-1", "web-2")).toEqual(["1.2.4", "1.2.4"]);
}, 900_000);

test("the up that breaks a handler fails at one member, which gets no traffic", async () => {
  project.write("handlers/deploy", `${handler}\nexit 1\n`);
  const clients = [`127.0.0.1:${port}/version`];
  const attempt = async () => {
    const output = await pulumi.fail("up", ...atOnce);
    expect(output).toContain(
      `${named("web-1")}: for the event deploy, its handler deploy has failed`,
    );
    expect(output).not.toContain(`${named("web-2")}: for the event`);
  };
  expect(await failuresDuring(clients, attempt, /^1\.2\.4\n$/)).toEqual([]);
}, 900_000);

test("a member that restarts before the revert runs the previous handler", async () => {
  await inMember("web-2", "rm /www/version");
  await docker(["restart", named("web-2")], 60_000);
  const served = async () => await (await fetch(`http://127.0.0.1:${port}/version`)).text();
  await expect.poll(served, { timeout: 60_000 }).toBe("1.2.4\n");
  project.write("handlers/deploy", `${handler}\n`);
  const clients = [`127.0.0.1:${port}/version`];
  expect(await failuresDuring(clients, up, /^1\.2\.4\n$/)).toEqual([]);
}, 900_000);

test("the manual's partial run gives a new image to one member", async () => {
  const [line = ""] = blocksOf("changes", 2);
  const before = (await ids()).split("\n");
  await inShell("echo 'ENV GREETING=Hello' >> examples/web/Dockerfile");
  await pulumi.succeed(...line.replaceAll("'", "").split(" ").slice(1), ...atOnce);
  const after = (await ids()).split("\n");
  expect([after[0] === before[0], after[1] === before[1]]).toEqual([false, true]);
}, 900_000);

test("a handler that fails stops the change, and status and drift name the members", async () => {
  const script = `#!/bin/sh
version=$(cat)
echo "$version" >> "$SERF_DATA/runs"
[ "$version" != latest ] || { echo "no such version: $version" >&2; exit 1; }
[ ! -d /www ] || echo "$version" > /www/version
`;
  project.write("handlers/deploy", script);
  await set("maxUnavailable", "1");
  await set("hostAgentIn", "container");
  await set("joiners", "1");
  await set("handlers.deploy", "user:deploy");
  await up();
  await declare("latest");
  const failure =
    "for the event deploy, its handler deploy has failed: exit code 1: no such version";
  for (const attempt of [1, 2])
    expect(await pulumi.fail("up", ...atOnce), `attempt ${attempt}`).toContain(
      `${named("seed")}: ${failure}`,
    );
  const status = await project.refuse("status", "--stack", stack);
  expect(status).toContain(`${named("seed")}: ${failure}`);
  for (const member of ["host", "joiner-1", "web-1"])
    expect(status).toContain(
      `${named(member)}: it has not got the event deploy of the last \`up\`, and still has 1.2.4`,
    );
  expect(await project.refuse("drift", "--stack", stack)).toContain(`events of ${named("seed")}`);
}, 900_000);

test("a member that restarts meanwhile keeps its version", async () => {
  await inMember("joiner-1", 'rm "$SERF_DATA/runs"');
  await docker(["restart", named("joiner-1")], 60_000);
  await expect.poll(() => inMember("joiner-1", 'cat "$SERF_DATA/runs"')).toBe("1.2.4\n");
});

test("a saved plan fixes it, and each member runs the new version once", async () => {
  await declare("1.2.5");
  await project.succeed("preview", "--stack", stack, "--save-plan", "plan.json");
  await project.succeed("start", "--stack", stack, "--plan", "plan.json");
  await project.succeed("event", "--stack", stack, "deploy", "1.2.6", "--wait", "--no-coalesce");
  for (const member of ["seed", "host", "joiner-1", "lb-1", "web-2"])
    expect(await inMember(member, 'grep -F 1.2.5 "$SERF_DATA/runs"'), member).toBe("1.2.5\n");
}, 900_000);

test("the version that was sent is drift, and an up restores the declared one", async () => {
  expect(await project.exit(1, "status", "--stack", stack)).toContain('the payload "1.2.6"');
  await up();
  expect(await versions("web-1", "web-2")).toEqual(["1.2.5", "1.2.5"]);
}, 900_000);

test("a workload's $SERF_DATA is its own, and outlives its container and its user", async () => {
  await inMember("web-1", 'echo kept > "$SERF_DATA/note"');
  await set("maxUnavailable", "all");
  await set("groups.web.workload.user", "root");
  await up();
  expect(await versions("web-1", "web-2")).toEqual(["1.2.5", "1.2.5"]);
  await set("groups.web.workload.user", "1001");
  await set("groups.web.workload.entrypoint", "sleep 99999");
  await set("groups.web.handlers.deploy", "false");
  for (const key of ["port", "checkCommand"])
    await pulumi.succeed("config", "rm", "--path", `groups.web.workload.${key}`);
  await up();
  expect(await inMember("web-1", 'cd "$SERF_DATA" && echo more >> note && cat note')).toBe(
    "kept\nmore\n",
  );
  expect(await inMember("web-1", "find /var/lib/serf /var/cache/serf -name note")).toBe(
    `/var/cache/serf/${named("web-1")}/note\n`,
  );
  expect(await project.refuse("backup", "--stack", stack, "web", "web.tar.gz")).toMatch(
    /must have volumes of its own/,
  );
}, 900_000);

test("a member that was stopped for a while catches up on other events without an up", async () => {
  const stopped = ["joiner-1", "lb-1"];
  await docker(["stop", ...stopped.map(named)], 60_000);
  await project.exit(1, "event", "--stack", stack, "deploy", "2", "--wait");
  await docker(["start", ...stopped.map(named)]);
  for (const member of stopped)
    await expect
      .poll(() => inMember(member, 'grep -cx 2 "$SERF_DATA/runs"'), {
        timeout: 60_000,
        interval: 1000,
      })
      .toBe("1\n");
});

test("a destroy leaves no volume", async () => {
  await pulumi.succeed("destroy", ...atOnce);
  expect(await docker(["volume", "ls", "--quiet", `--filter=name=serf-${stack}-`])).toBe("");
  expect(await remainsOf(stack)).toEqual([]);
});
