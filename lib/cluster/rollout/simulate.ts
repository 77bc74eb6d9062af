import type { Graph } from "./graph.ts";
import type { Health } from "./member.ts";
import { Schedule } from "./schedule.ts";

/**
 * The steps that an `up` takes if every member comes up and every task succeeds. Each step has the members that are
 * changed at the same time.
 *
 * @param changed the members that Pulumi changes, with their health before that. All others are up.
 */
export function simulate(graph: Graph, changed: ReadonlyMap<string, Health>): string[][] {
  const schedule = new Schedule(graph);
  const steps: string[][] = [];
  for (let now = 0; ; now++) {
    const states = schedule.members.map(({ name, phase }) => {
      const health = phase === "done" ? "up" : (changed.get(name) ?? "up");
      return [name, { health, restarts: 0 }] as const;
    });
    schedule.observe(new Map(states), now);
    for (const task of schedule.tasks)
      if (task.phase === "running") schedule.finishTask(task, true, now);
    const step: string[] = [];
    for (let begun; (begun = schedule.next(now).members).length > 0;) {
      for (const member of begun) {
        const isDeferred = member.events === "deferred" && !member.planned.isExpected;
        const isChanged = changed.has(member.name) && !isDeferred;
        schedule.finish(member, isChanged ? "replaced" : "unchanged", now);
      }
      step.push(...begun.filter(({ isChanged }) => isChanged).map(({ name }) => name));
    }
    if (step.length > 0) steps.push(step);
    if (schedule.isOver(now)) return steps;
  }
}
