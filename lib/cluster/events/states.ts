/** Asks members how far they are with the declared events, and makes them take changed ones; see docker/member/internal/declared. */
import type { FoundContainer } from "../../docker/found.ts";
import { onOneLine } from "../../output/printable.ts";
import {
  type Addressee,
  type Answer,
  type EventState,
  Relay,
  type Request,
} from "../results/relay.ts";

type Container = Pick<FoundContainer, "name" | "engine">;

export interface EventMember extends Addressee {
  /** From which it can be asked if the hub does not reach it. Default: none. */
  readonly container?: Container;
}

/** Undefined if the member has not answered. */
export type KnownState = EventState | undefined;

/** Milliseconds. After a resource has failed, the program ends only when nothing is open any more. */
const maxIdleTime = 3000;

export class EventStates {
  readonly #hub: Container;
  readonly #relays = new Map<string, Promise<Relay>>();
  #requests = 0;
  #idleTimer: NodeJS.Timeout | undefined;

  /** @param hub one process in this container asks all members, which is much faster than one in each. */
  constructor(hub: Container) {
    this.#hub = hub;
  }

  /** @returns the states after the request, in the order of the members. */
  async read(members: readonly EventMember[], request: Request = {}): Promise<KnownState[]> {
    return (await this.ask(members, request)).map((answer) => answer?.Declared ?? undefined);
  }

  /** Like {@link read}, for all that the members say. */
  async ask(
    members: readonly EventMember[],
    request: Request = {},
  ): Promise<(Answer | undefined)[]> {
    const answers = members.length > 0 ? await this.#ask(this.#hub, members, request) : [];
    const complete = async (member: EventMember, index: number) => {
      const answer = answers[index];
      // During an upgrade, a hub of 0.7.0 or earlier passes a new member's answer on without the events.
      if (answer?.Declared || member.container === undefined) return answer;
      return (await this.#ask(member.container, [member], request))[0] ?? answer;
    };
    return await Promise.all(members.map(complete));
  }

  async close(): Promise<void> {
    clearTimeout(this.#idleTimer);
    const relays = Promise.allSettled(this.#relays.values());
    this.#relays.clear();
    for (const relay of await relays) if (relay.status === "fulfilled") relay.value.close();
  }

  async #ask(
    { name, engine }: Container,
    members: readonly Addressee[],
    request: Request,
  ): Promise<(Answer | undefined)[]> {
    this.#requests++;
    clearTimeout(this.#idleTimer);
    if (!this.#relays.has(name)) this.#relays.set(name, Relay.open(engine, name));
    try {
      const addressees = members.map(({ name, address, events }) => ({ name, address, events }));
      const replies = await (await this.#relays.get(name)!).ask(request, addressees);
      return replies.map(({ Answer }) => Answer ?? undefined);
    } catch {
      // The container is down, or has been replaced.
      this.#relays.delete(name);
      return [];
    } finally {
      if (--this.#requests === 0)
        this.#idleTimer = setTimeout(() => void this.close(), maxIdleTime);
    }
  }
}

export function hasSucceeded(state: KnownState): boolean {
  return state !== undefined && state.Outdated === "" && state.Due === "";
}

export function hasFailed(state: KnownState): boolean {
  return Boolean(state?.Due && state.Failure);
}

/** A sentence about a member that has not succeeded, without its period. */
export function describeState(state: KnownState): string {
  if (state === undefined) return "it does not say whether it has run the declared events";
  const { Outdated: outdated, Payload: payload = "", Due: due, Failure: failure } = state;
  if (hasFailed(state)) return onOneLine(`for the event ${due}, its ${failure}`);
  if (outdated === "") return onOneLine(`it has not finished the event ${due}`);
  if (state.WasSent)
    return onOneLine(
      `a sent event ${outdated} with the payload "${payload}" has undone the declared one`,
    );
  if (state.IsEdited)
    return onOneLine(`it has not run the event ${outdated} since handlerFolder was edited`);
  const instead = payload ? `, and still has ${payload}` : "";
  return onOneLine(`it has not got the event ${outdated} of the last \`up\`${instead}`);
}
