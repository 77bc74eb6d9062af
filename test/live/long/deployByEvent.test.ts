import { mkdirSync, readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { run } from "../../../lib/system/run.ts";
import { docker } from "../../support/docker.ts";
import { codeBlocksIn } from "../../unit/support/documents.ts";
import { remainsOf } from "../support/inspect.ts";
import { atOnce, PlainPulumi } from "../support/plainPulumi.ts";
import { projectWith } from "../support/stack.ts";

// The section "Deploy a version" of the manual, as typed. The tests run in order.

const [, section = ""] = readFileSync("docs/cluster/events.md", "utf8").split(/^## /m);
const [handler = "", handlers = "", commands = "", events = ""] = codeBlocksIn(section).map(
  ({ text }) => text,
);

const stack = "e2e-deploy-by-event";
const workload = { build: "./examples/web", entrypoint: "sleep 99999" };
const base = { hostAgentIn: "container", joiners: 2, groups: { web: { count: 1, workload } } };
const project = projectWith({ [stack]: base }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

function configure(changes: object, ...blocks: string[]): void {
  const settings = blocks
    .flatMap((block) => Object.entries((parse(block) as { config: object }).config))
    .map(([key, value]) => [key.replace("serf:", ""), value] as const);
  project.configure(stack, { ...base, ...Object.fromEntries(settings), ...changes });
}

const declare = (version: string, changes: object = {}) =>
  configure(changes, handlers, events.replace("1.2.3", version));

const up = () => pulumi.succeed("up", ...atOnce);
const review = () => project.succeed("preview", "--stack", stack, "--summary");
const named = (member: string) => `serf-${stack}-${member}`;
const inMember = (member: string, script: string) =>
  docker(["exec", named(member), "sh", "-c", script]);

const members = ["seed", "host", "joiner-1", "joiner-2", "web-1"];

async function versions(...more: string[]): Promise<string[]> {
  const script = 'cat "$SERF_DATA/version" 2> /dev/null || echo none';
  return await Promise.all(
    [...members, ...more].map(async (member) => (await inMember(member, script)).trim()),
  );
}

beforeAll(() => pulumi.select());

test("a query tries a version on one member", async () => {
  mkdirSync(project.path("handlers"));
  project.write("handlers/deploy", `${handler}\n`);
  configure({}, handlers);
  let output = "";
  for (const line of commands.split("\n")) {
    const [, command, args = ""] = /^npm run (\S+) -- (.*)/.exec(line) ?? [];
    if (line === "pulumi up") await up();
    else if (command) output = await project.succeed(command, ...args.split(" "), "--stack", stack);
    else await run("sh", ["-c", `cd "$0" && ${line}`, project.dir]);
  }
  expect(output).toContain("running 1.2.3");
  expect(await versions()).toEqual(["none", "none", "1.2.3", "none", "none"]);
}, 600_000);

test("every member runs the declared version, and the next up sends nothing", async () => {
  configure({}, handlers, events);
  expect(await review()).toContain("The event deploy is sent. No member is touched.");
  expect(await up()).toContain("Event deploy was sent");
  expect(await versions()).toEqual(members.map(() => "1.2.3"));
  await project.expectNoChange(stack);
});

test("a workload's $SERF_DATA is its own, and outlives its container and its user", async () => {
  await inMember("web-1", 'echo kept > "$SERF_DATA/note"');
  declare("1.2.3", { groups: { web: { count: 1, workload: { ...workload, user: "1001" } } } });
  expect(await review()).toContain("The event deploy is sent, because the members change.");
  await up();
  expect(await inMember("web-1", 'cd "$SERF_DATA" && echo more >> note && cat note')).toBe(
    "kept\nmore\n",
  );
  expect(await inMember("web-1", "find /var/lib/serf /var/cache/serf -name version")).toBe(
    `/var/cache/serf/${named("web-1")}/version\n`,
  );
  expect(await project.refuse("backup", "--stack", stack, "web", "web.tar.gz")).toMatch(
    /must have volumes of its own/,
  );
});

test("a member that is stopped, one that is replaced and one that is added end on the next version", async () => {
  await docker(["stop", named("joiner-2")], 60_000);
  declare("1.2.4", { joiners: 3 });
  expect(await review()).toContain("The event deploy is sent, because its payload changes.");
  const before = await docker(["inspect", "--format={{.Id}}", named("web-1")]);
  await up();
  expect(await docker(["inspect", "--format={{.Id}}", named("web-1")])).not.toBe(before);
  expect(new Set(await versions("joiner-3"))).toEqual(new Set(["1.2.4"]));
});

test("a version whose handler fails makes each up fail", async () => {
  declare("latest", { joiners: 3 });
  for (const attempt of [1, 2]) {
    const output = await pulumi.fail("up", ...atOnce);
    expect(output, `attempt ${attempt}`).toContain("Event deploy has not succeeded on 6 of the 6");
    expect(output).toContain("no such version: latest");
  }
});

test("reverting it sends the previous version again, also with a saved plan", async () => {
  await inMember("joiner-1", 'echo broken > "$SERF_DATA/version"');
  declare("1.2.4", { joiners: 3 });
  expect(await project.succeed("preview", "--stack", stack, "--save-plan", "plan.json")).toContain(
    "The event deploy is sent, because the last attempt has failed.",
  );
  await project.succeed("start", "--stack", stack, "--plan", "plan.json");
  expect(new Set(await versions("joiner-3"))).toEqual(new Set(["1.2.4"]));
  await project.expectNoChange(stack);
});

test("a member that was stopped for a while catches up on other events without an up", async () => {
  const stopped = ["joiner-2", "web-1"].map(named);
  await docker(["stop", ...stopped], 60_000);
  await project.exit(1, "event", "--stack", stack, "deploy", "2", "--wait");
  await docker(["start", ...stopped]);
  await expect
    .poll(() => versions(), { timeout: 60_000, interval: 1000 })
    .toEqual(members.map(() => "2"));
});

test("a destroy leaves no volume", async () => {
  await pulumi.succeed("destroy", ...atOnce);
  expect(await docker(["volume", "ls", "--quiet", `--filter=name=serf-${stack}-`])).toBe("");
  expect(await remainsOf(stack)).toEqual([]);
});
