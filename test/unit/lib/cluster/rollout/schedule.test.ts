// The scheduler by itself, on random graphs. `workloads.test.ts` has a walk with restarts and quorums.
import { expect, test } from "vitest";
import type { GroupApp } from "../../../../../lib/apps/plan/groupApps.ts";
import { planReleases } from "../../../../../lib/apps/plan/releases.ts";
import { type Graph, inStages, withUpstream } from "../../../../../lib/cluster/rollout/graph.ts";
import type { Health } from "../../../../../lib/cluster/rollout/member.ts";
import { Schedule } from "../../../../../lib/cluster/rollout/schedule.ts";
import { simulate } from "../../../../../lib/cluster/rollout/simulate.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { budgetOf } from "../../../../../lib/settings/maxUnavailable.ts";

/** Plain members, and apps and workloads of which each may start after any of the previous ones. */
function randomStack(seed: number, healths: readonly Health[]) {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;
  const names = ["a", "b", "c", "d", "e", "f"];
  const programs = names.map((name, index) => ({
    name,
    isApp: random() < 0.4,
    after: names.slice(0, index).filter(() => random() < 0.25),
  }));
  const changed = new Map<string, Health>();
  const group = (name: string, count: number, after: string[], hasWorkload = false) => ({
    name,
    after,
    hasWorkload,
    isSerial: random() < 0.4,
    timeout: 40,
    members: Array.from({ length: count }, (_, index) => {
      const health = pick(healths);
      if (health !== "up" || random() < 0.7) changed.set(`${name}-${index}`, health);
      // The hint is wrong as often as right.
      return { name: `${name}-${index}`, isExpected: random() < 0.5, isNew: health === "gone" };
    }),
  });
  const plain = [
    group("seed", 1, []),
    group("joiner", 4, pick([[], ["seed"]])),
    group("host", 1, []),
  ];
  const workloads = programs
    .filter(({ isApp }) => !isApp)
    .map(({ name, after }) => group(name, pick([1, 3, 8]), after, true));
  const apps = programs
    .filter(({ isApp }) => isApp)
    .map(({ name, after }) => ({ group: name, app: { after } }) as unknown as GroupApp);
  const graph: Graph = {
    maxUnavailable: pick(["all", "auto", 1, 2, 3] as const),
    groups: inStages([...plain, ...workloads], false),
    tasks: planReleases(apps).map(({ name, apps, after }) => ({
      name,
      starts: apps.map(({ group }) => group),
      after: [...plain.map(({ name }) => name), ...after],
    })),
  };
  return { graph, changed, random };
}

/**
 * Deploys a stack with random durations, and checks the invariants of every second.
 *
 * @param failing the groups that never come up, and the tasks that fail.
 */
function deploy(
  { graph, changed, random }: ReturnType<typeof randomStack>,
  failing: readonly string[] = [],
) {
  const schedule = new Schedule(graph);
  const health = new Map(schedule.members.map(({ name }) => [name, changed.get(name) ?? "up"]));
  const events: (() => unknown)[][] = [];
  const [steps, started, takenDown] = [[] as string[][], new Set<string>(), new Set<string>()];
  const [inPulumi, running] = [new Set<string>(), new Set<string>()];
  const check = (holds: boolean, invariant: string) =>
    holds || expect.fail(`${invariant}: ${JSON.stringify(graph)}`);
  const hasStarted = (wanted: string) => {
    const group = graph.groups.find(({ name }) => name === wanted);
    const isReady = (name: string) =>
      started.has(name) && (!group!.hasWorkload || health.get(name) === "up");
    return group?.members.every(({ name }) => isReady(name)) ?? started.has(wanted);
  };
  for (let now = 0; ; now++) {
    check(now < 3000, "it ends");
    const after = (seconds: number, event: () => unknown) =>
      (events[now + seconds] ??= []).push(event);
    const duration = () => 1 + Math.floor(random() * 4);
    for (const event of events[now] ?? []) event();
    schedule.observe(
      new Map([...health].map(([name, health]) => [name, { health, restarts: 0 }])),
      now,
    );
    const { members, tasks } = schedule.next(now);
    for (const member of members) {
      const { name, group } = member;
      const time = changed.has(name) ? duration() : 1;
      check(group.after.every(hasStarted), "the order holds");
      after(time, () => {
        inPulumi.delete(name);
        started.add(name);
        schedule.finish(member, changed.has(name) ? "replaced" : "unchanged", now + time);
      });
      if (!changed.has(name)) continue;
      if (health.get(name) === "up") takenDown.add(name);
      if (["up", "unready"].includes(health.get(name)!)) inPulumi.add(name);
      health.set(name, "unready");
      if (failing.includes(group.name)) continue;
      after(time + duration(), () => {
        health.set(name, "up");
        takenDown.delete(name);
      });
    }
    for (const task of tasks) {
      const [time, succeeds] = [duration(), !failing.includes(task.name)];
      check(task.after.every(hasStarted), "the order holds");
      running.add(task.name);
      after(time, () => {
        running.delete(task.name);
        if (succeeds) for (const app of task.starts!) started.add(app);
        schedule.finishTask(task, succeeds, now + time);
      });
    }
    const disturbed = takenDown.union(inPulumi);
    check(disturbed.size <= budgetOf(graph.maxUnavailable), "the budget holds");
    for (const { isSerial, members } of graph.groups)
      check(
        !isSerial || members.filter(({ name }) => disturbed.has(name)).length <= 1,
        "a serial group has one permit",
      );
    for (const { hasWorkload, members } of graph.maxUnavailable === "auto" ? graph.groups : [])
      check(
        !hasWorkload ||
          members.filter(({ name }) => disturbed.has(name)).length <=
            Math.max(1, members.length / 4),
        "by default, at most a quarter of a workload is disturbed",
      );
    check(running.size === 0 || inPulumi.size === 0, "no task can strand a member");
    const step = members.map(({ name }) => name).filter((name) => changed.has(name));
    if (step.length > 0) steps.push(step);
    if (!schedule.isOver(now)) continue;
    check(inPulumi.size + running.size === 0, "what has begun is finished");
    return { hasSucceeded: schedule.hasSucceeded, steps, hasStarted };
  }
}

const seeds = Array.from(
  { length: 150 },
  (_, index) => index + Number(process.env["SERF_RANDOM_SEED"] ?? 1),
);
const anyHealth = ["up", "up", "up", "unready", "broken", "gone"] as const;

test("one run with working versions leads out of any state", () => {
  for (const seed of seeds) {
    const stack = randomStack(seed, anyHealth);
    const { hasSucceeded, steps } = deploy(stack);
    expect([hasSucceeded, steps.flat().sort()], `seed ${seed}`).toEqual([
      true,
      [...stack.changed.keys()].sort(),
    ]);
  }
});

test("the invariants hold whatever fails, and the failure is reported", () => {
  for (const seed of seeds) {
    const stack = randomStack(seed, anyHealth);
    const { graph, changed, random } = stack;
    const workloads = graph.groups.filter(
      ({ hasWorkload, members }) => hasWorkload && members.some(({ name }) => changed.has(name)),
    );
    const failing = [...workloads, ...graph.tasks]
      .filter(() => random() < 0.25)
      .map(({ name }) => name);
    expect(deploy(stack, failing).hasSucceeded, `seed ${seed}`).toBe(failing.length === 0);
  }
});

test("in any stack, exactly the groups start whose after leads to no broken workload, each in its turn", () => {
  for (const seed of seeds) {
    const stack = randomStack(seed, ["gone"]);
    const { graph, random } = stack;
    const failing = graph.groups
      .filter(({ hasWorkload }) => hasWorkload && random() < 0.25)
      .map(({ name }) => name);
    const names = ["a", "b", "c", "d", "e", "f"];
    const canStart = (name: string) => withUpstream(graph, [name]).isDisjointFrom(new Set(failing));
    expect(names.filter(deploy(stack, failing).hasStarted), `seed ${seed}`).toEqual(
      names.filter(canStart),
    );
  }
});

test("the steps are the batches that `up` takes in a healthy cluster", () => {
  for (const seed of seeds) {
    const stack = randomStack(seed, ["up"]);
    // Without a common budget, each group goes at its own pace.
    const graph = {
      ...stack.graph,
      maxUnavailable: Math.min(budgetOf(stack.graph.maxUnavailable), 4),
    };
    expect(simulate(graph, stack.changed), `seed ${seed}`).toEqual(
      deploy({ ...stack, graph }).steps,
    );
  }
});

test("a member runs its events after the release that repairs an app, and before the last step", () => {
  const members = [{ name: "seed" }];
  const seed = { name: "seed", members, hasWorkload: false, hasEvents: true, isSerial: false };
  const schedule = new Schedule({
    maxUnavailable: "auto",
    groups: [{ ...seed, after: [], stage: 0, timeout: 60 }],
    tasks: [
      { name: "release", after: ["seed"], isRepair: true },
      { name: "last", after: ["release"] },
    ],
  });
  const order: string[] = [];
  for (let now = 0; now < 6; now++) {
    const { members, tasks } = schedule.next(now);
    order.push(...members.map(({ events }) => events), ...tasks.map(({ name }) => name));
    for (const member of members) schedule.finish(member, "unchanged", now);
    for (const task of tasks) schedule.finishTask(task, true, now);
  }
  expect(order).toEqual(["deferred", "release", "resumed", "last"]);
});
