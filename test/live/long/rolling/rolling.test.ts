import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { signalAgent } from "../../support/agents.ts";
import { eventsDuring } from "../../support/engineEvents.ts";
import { killTree } from "../../support/hosts/processes.ts";
import { containersOf, fieldOf, membersIn, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { worstDuring } from "./monitor.ts";

// The tests run in order: each starts with the cluster that the previous one left.

const stack = "e2e-roll";
const part = (name: string) => `serf-${stack}-${name}`;
const seed = part("seed");
const host = part("host");
const joiners = [1, 2, 3, 4].map((index) => part(`joiner-${index}`));
const surplus = [5, 6, 7, 8].map((index) => part(`joiner-${index}`));
const members = [host, ...joiners, seed];

const rpcPort = 18210;
const base = { subnet: "172.31.160.0/24", gossipPort: 18200, rpcPort, joiners: 4 };
/** As in prod, but with a shorter timeout for members that do not come up. */
let config: typeof base & Record<string, unknown> = {
  ...base,
  maxUnavailable: 1,
  convergenceTimeout: 45,
};

const project = projectWith({ [stack]: config });

const agentFile = "docker/member/internal/agent/agent.go";
const agentSource = readFileSync(agentFile, "utf8");

function configure(changes: object): void {
  config = { ...config, ...changes };
  project.configure(stack, config);
}

function repairAgent(): void {
  project.write(agentFile, agentSource);
}

/** Adds Go code that runs right before a container starts Serf. */
function breakAgent(code: string): void {
  const before = "\ta.known = prepareSnapshot(";
  expect(agentSource).toContain(before);
  project.write(agentFile, agentSource.replace(before, `${code}\n${before}`));
}

async function up(): Promise<void> {
  await project.succeed("start", "--stack", stack);
}

const refusal = () => project.refuse("start", "--stack", stack);
const expectNoChange = () => project.expectNoChange(stack);

async function expectAllAlive(): Promise<void> {
  for (const view of [seed, ...joiners]) {
    expect(withStatus(await membersIn(view), "alive").sort(), `seen by ${view}`).toEqual(members);
  }
  expect(withStatus(await project.membersOnHost(stack, rpcPort), "alive").sort()).toEqual(members);
}

/** The IDs of containers with their start times. */
async function livesOf(names: readonly string[]): Promise<string[]> {
  const format = "{{.Id}} {{.State.StartedAt}}";
  return (await docker(["inspect", "--format", format, ...names])).trim().split("\n");
}

/** Which of the given containers an `up` removes, and the peak number being stopped at the same time. */
async function leavesInUp(names: readonly string[]) {
  const format = "{{.Action}} {{.Actor.Attributes.name}}";
  const events = await eventsDuring(stack, ["kill", "destroy"], format, up);
  const left: string[] = [];
  const leaving = new Set<string>();
  let most = 0;
  for (const event of events) {
    const [action, name = ""] = event.split(" ");
    if (!names.includes(name)) continue;
    if (action === "destroy") {
      leaving.delete(name);
      left.push(name);
    } else leaving.add(name);
    most = Math.max(most, leaving.size);
  }
  return { left: left.sort(), most };
}

/** The members whose container has changed. */
async function changedSince(before: Readonly<Record<string, string>>): Promise<string[]> {
  const now = await containersOf(stack);
  expect(Object.keys(now).sort()).toEqual(Object.keys(before).sort());
  return Object.keys(now)
    .filter((name) => now[name] !== before[name])
    .sort();
}

test("a changed limit takes one member down at a time, as seen by the engine and by another member", async () => {
  const before = await containersOf(stack);
  const pid = project.hostAgentPid(stack);
  configure({ limits: { memory: 96 } });
  const { stopped, unseen } = await worstDuring(project, stack, members, rpcPort, up);
  expect(stopped).toHaveLength(1);
  expect(unseen).toHaveLength(1);
  expect(await changedSince(before)).toEqual([...joiners, seed]);
  expect(project.hostAgentPid(stack)).toBe(pid);
  await expectAllAlive();
});

test("an image that cannot start stops the change before any member is touched", async () => {
  const before = await livesOf([seed, ...joiners]);
  const pid = project.hostAgentPid(stack);
  breakAgent('println("this agent is broken")\nos.Exit(1)');
  const output = await refusal();
  expect(output).toMatch(
    /The image serf-e2e-roll:\w+ was tried, and its agent ended, so no member was replaced\. Its log ends:\s+this agent is broken/,
  );
  expect(await livesOf([seed, ...joiners])).toEqual(before);
  expect(project.hostAgentPid(stack)).toBe(pid);
  await expectAllAlive();
});

test("a member that cannot join stops the change, and no other member is touched", async () => {
  const before = await containersOf(stack);
  const pid = project.hostAgentPid(stack);
  const otherKey = Buffer.alloc(32, 1).toString("base64");
  // The others cannot decrypt its messages.
  breakAgent(`if strings.HasSuffix(a.argument("node"), "-joiner-2") {
    os.WriteFile(keyring.OwnPath(), []byte(\`["${otherKey}"]\`), 0o600)
  }`);
  let output = "";
  const { stopped, unseen } = await worstDuring(project, stack, members, rpcPort, async () => {
    output = await refusal();
  });
  expect(stopped).toHaveLength(1);
  expect(unseen).toHaveLength(1);
  expect(output).toMatch(
    /The change has stopped: 1 of 6 members were changed successfully, and no further member was/,
  );
  expect(output).toMatch(/joiner-2: .*seed sees it as left/);
  expect(output).toMatch(/no installed keys could decrypt the message/);
  expect(await changedSince(before)).toEqual(joiners.slice(0, 2));
  expect(project.hostAgentPid(stack)).toBe(pid);
  const others = members.filter((name) => name !== joiners[1]);
  expect(withStatus(await membersIn(seed), "alive").sort()).toEqual(others);
});

test("restoring the configuration repairs it, starting with the member that is down", async () => {
  const before = await containersOf(stack);
  repairAgent();
  await up();
  expect(await changedSince(before)).toEqual(joiners.slice(0, 2));
  expect(withStatus(await membersIn(seed), "alive")).toHaveLength(members.length);
  await expectAllAlive();
  await expectNoChange();
});

test("a fixed image is rolled out to all, two at a time if two may be down", async () => {
  const before = await containersOf(stack);
  const pid = project.hostAgentPid(stack);
  project.write(agentFile, `${agentSource}// Fixed.\n`);
  configure({ maxUnavailable: 2 });
  const { stopped } = await worstDuring(project, stack, members, undefined, up);
  expect(stopped).toHaveLength(2);
  expect(await changedSince(before)).toEqual([...joiners, seed]);
  expect(project.hostAgentPid(stack)).not.toBe(pid);
  await expectAllAlive();
});

test("a changed port replaces the seed, and no joiner is touched", async () => {
  const before = await livesOf(joiners);
  const { [seed]: previous } = await containersOf(stack);
  configure({ maxUnavailable: 1, gossipPort: 18201 });
  await up();
  expect((await containersOf(stack))[seed]).not.toBe(previous);
  expect(await livesOf(joiners)).toEqual(before);
  await expectAllAlive();
});

test("a change that was killed in the middle of a step continues with the member that is down", async () => {
  const before = await containersOf(stack);
  configure({ limits: { memory: 112 } });
  const killed = await worstDuring(project, stack, members, rpcPort, async () => {
    const running = project.start("start", "--stack", stack);
    const state = () => fieldOf(joiners[1]!, "State.Status").catch(() => "gone");
    await expect.poll(state, { timeout: 180_000, interval: 20 }).not.toBe("running");
    await killTree(running.child.pid!);
    expect((await running.ended).code).not.toBe(0);
  });
  expect(killed.stopped).toHaveLength(1);
  const { stopped } = await worstDuring(project, stack, members, rpcPort, up);
  expect(stopped).toHaveLength(1);
  expect(await changedSince(before)).toEqual([...joiners, seed]);
  await expectAllAlive();
});

test("a member that hangs is replaced, although the new joiners have never seen it", async () => {
  const before = await containersOf(stack);
  const hung = joiners[1]!;
  await signalAgent(hung, "STOP");
  await expect
    .poll(async () => withStatus(await membersIn(seed), "failed"), { timeout: 60_000 })
    .toEqual([hung]);
  configure({ joiners: 8 });
  await up();
  const after = await containersOf(stack);
  const created = Object.keys(after).filter((name) => after[name] !== before[name]);
  expect(created.sort()).toEqual([hung, ...surplus]);
});

test("surplus joiners leave one at a time", async () => {
  configure({ joiners: 4 });
  expect(await leavesInUp(surplus)).toEqual({ left: surplus, most: 1 });
  await expectAllAlive();
});

test("if all may be down, as in dev, all joiners are replaced at once", async () => {
  configure({ maxUnavailable: "all", limits: { memory: 96 } });
  expect(await leavesInUp(joiners)).toEqual({ left: joiners, most: joiners.length });
  await expectAllAlive();
  await expectNoChange();
});
