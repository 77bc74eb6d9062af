/** The events of a walk, and the stacks whose handlers may run each of them. */
import { expect } from "vitest";
import { pause } from "../../../../../lib/system/run.ts";
import { members, type WalkedStack } from "./walkedStack.ts";

/** Milliseconds before a first contact in which an event may still reach the other side; see docs/teams/peers.md. */
const contactTime = 10_000;

/** A stack that was destroyed and created again is a new side. */
const sideOf = ({ name, generation }: WalkedStack) => `${name}${generation}`;

interface SentEvent {
  readonly side: string;
  readonly time: number;
  /** The sides that its own had met when the time for a contact was over. */
  audience?: readonly string[];
}

export class EventLog {
  readonly #stacks: readonly WalkedStack[];
  readonly #events = new Map<string, SentEvent>();
  /** For each side, those that it has met, directly or through others. */
  readonly #met = new Map<string, readonly string[]>();
  #turns = 0;

  constructor(stacks: readonly WalkedStack[]) {
    this.#stacks = stacks;
  }

  /** Sends an event in each stack, from its members in turn, and returns the names. */
  async send(): Promise<string[]> {
    const turn = this.#turns++;
    const names = await Promise.all(
      this.#stacks.map(async (stack) => {
        const running = await stack.running();
        const member = running[turn % running.length];
        if (member === undefined) return [];
        const name = `${turn}-from-${sideOf(stack)}-${member}`;
        // An agent that has only just started does not answer yet. In a whole cluster, the delivery is checked.
        await stack.machine.serf(member, "event", "-coalesce=false", name).catch(() => undefined);
        this.#events.set(name, { side: sideOf(stack), time: Date.now() });
        return [name];
      }),
    );
    return names.flat();
  }

  /** The invariant: no handler runs an event twice, or one that a side had sent before the two met. */
  async expectNoReplay(): Promise<void> {
    const last = Math.max(...[...this.#events.values()].map(({ time }) => time));
    await pause(Math.max(0, last + contactTime - Date.now()));
    await this.#noteContacts();
    for (const event of this.#events.values()) event.audience ??= this.#metBy(event.side);
    for (const stack of this.#stacks) {
      for (const member of await stack.running()) {
        const run = await stack.eventsOf(member);
        const isForeign = (name: string) =>
          !this.#events.get(name)!.audience!.includes(sideOf(stack));
        const found = {
          twice: run.filter((name, index) => run.indexOf(name) !== index),
          beforeItsTime: run.filter(isForeign),
        };
        expect
          .soft(found, `${member} of ${sideOf(stack)}`)
          .toEqual({ twice: [], beforeItsTime: [] });
      }
    }
  }

  /** For a whole cluster. */
  async expectDelivery(): Promise<void> {
    // The event clock may still be on its way to a new side.
    await pause(3000);
    const names = await this.send();
    for (const stack of this.#stacks) {
      for (const member of members) {
        await expect
          .poll(() => stack.eventsOf(member), {
            timeout: 90_000,
            interval: 1000,
            message: `${member} of ${sideOf(stack)}`,
          })
          .toEqual(expect.arrayContaining(names));
      }
    }
  }

  #metBy(side: string): readonly string[] {
    return this.#met.get(side) ?? [side];
  }

  async #noteContacts(): Promise<void> {
    for (const stack of this.#stacks) {
      const addresses = [...(await stack.views()).values()].flat().map(({ address }) => address);
      const listed = this.#stacks.filter(
        ({ exists, machine }) => exists && addresses.includes(machine.address),
      );
      const sides = [...new Set(listed.flatMap((other) => this.#metBy(sideOf(other))))];
      for (const side of sides) this.#met.set(side, sides);
    }
  }
}
