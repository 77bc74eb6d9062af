/** The rollout's part in the declared events: it gives changed ones to a member that has its permit. */
import type { FoundContainer } from "../../docker/found.ts";
import { UserError } from "../../system/errors.ts";
import { poll } from "../../system/poll.ts";
import type { ScheduledMember } from "./member.ts";
import { type ContainerMember, foundMember } from "../results/addressees.ts";
import { describeState, type EventStates, hasFailed, hasSucceeded } from "../events/states.ts";
import { pollAloud, type Say } from "../../output/waits.ts";

export interface HandlingMember extends ContainerMember {
  /** Seconds in which its handlers must have run. */
  readonly timeout: number;
}

export class EventRollout {
  readonly #states: Pick<EventStates, "read">;
  readonly #members: ReadonlyMap<string, HandlingMember>;

  /** @param members those that have a handler for a declared event. */
  constructor(states: Pick<EventStates, "read">, members: readonly HandlingMember[]) {
    this.#states = states;
    this.#members = new Map(members.map((member) => [member.container.name, member]));
  }

  /**
   * Makes a member that keeps its container run the events on which it has not succeeded. It is up again when its health says so.
   *
   * @returns false at once if there are none, if the member does not answer, or if a partial run has not written its events; the
   * last step of the `up` reports that.
   * @throws UserError with the handler's own words if it fails.
   */
  async apply({ name, hasSubstitutes }: ScheduledMember, say?: Say): Promise<boolean> {
    const member = this.#members.get(name);
    if (member === undefined) return false;
    const action = hasSubstitutes ? "withdraw and take" : "take";
    const [taken] = await poll(() => this.#states.read([member], { action }), {
      until: ([state]) => state !== undefined,
      attempts: 3,
    });
    if (!taken?.Due) return false;
    // A workload that has not started may be waiting for other members, and one that has exited for Docker.
    const [state] = await pollAloud(() => this.#states.read([member]), {
      waitsFor: ([state]) => [[name, describeState(state)]],
      say,
      until: ([state]) => !state?.HasBegun || state.Due === "" || hasFailed(state),
      timeout: member.timeout * 1000,
      interval: (_, attempt) => Math.min(25 * attempt, 250),
    });
    if (!state?.HasBegun || hasSucceeded(state)) return true;
    throw new UserError(`${name}: ${describeState(state)}.`);
  }

  /** Those whose workloads say that they are ready, all in one request. */
  async findReady(containers: readonly FoundContainer[]): Promise<FoundContainer[]> {
    const members = containers.map(foundMember).map(({ name, address }) => ({ name, address }));
    const states = await this.#states.read(members, { action: "check" });
    return containers.filter((_, index) => states[index]?.IsReady);
  }

  /** Why members without a workload are not up, by name. A workload's readiness includes its events. */
  async reasonsOf(members: readonly ScheduledMember[]): Promise<Map<string, string>> {
    const asked = members.filter(({ name }) => this.#members.has(name));
    const states = await this.#states.read(asked.map(({ name }) => this.#members.get(name)!));
    return new Map(
      asked.flatMap(({ name, isChanged, hasComeUp }, index) => {
        const state = states[index];
        const isDown = isChanged && !hasComeUp ? state?.Due !== "" : hasFailed(state);
        return isDown ? [[name, describeState(state)] as const] : [];
      }),
    );
  }
}
