/** Finds the members that have not succeeded on the declared events, for `status` and `drift`. */
import { describeState, type EventMember, EventStates, hasSucceeded } from "./states.ts";

export interface EventProblem {
  readonly member: string;
  readonly reason: string;
}

/** @param members those that run, and have a handler for a declared event. */
export async function findEventProblems(
  hub: NonNullable<EventMember["container"]>,
  members: readonly EventMember[],
): Promise<EventProblem[]> {
  const states = new EventStates(hub);
  const found = await states.read(members).finally(() => states.close());
  return members.flatMap(({ name, container }, index) =>
    hasSucceeded(found[index])
      ? []
      : { member: container?.name ?? name, reason: describeState(found[index]) },
  );
}
