export type Side = "cluster" | "user";

/** Lets the work of one side run together, but never beside that of the other side. */
export class Turns {
  readonly #underWay = { cluster: new Set<Promise<void>>(), user: new Set<Promise<void>>() };
  readonly #patience: number;

  /** @param patience milliseconds after which work no longer holds back the other side, since it may be waiting for that. */
  constructor(patience: number) {
    this.#patience = patience;
  }

  /** @param work reports its own failure, and must not reject. */
  async take(side: Side, work: () => Promise<void>): Promise<void> {
    const others = this.#underWay[side === "user" ? "cluster" : "user"];
    while (others.size > 0) await Promise.all(others);

    const turn: PromiseWithResolvers<void> = Promise.withResolvers();
    const endTurn = () => {
      this.#underWay[side].delete(turn.promise);
      turn.resolve();
    };
    this.#underWay[side].add(turn.promise);
    const timer = setTimeout(endTurn, this.#patience).unref();
    await work();
    clearTimeout(timer);
    endTurn();
  }
}
