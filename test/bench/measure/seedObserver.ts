import type { SerfRpc } from "../../../lib/serf/rpc.ts";

/**
 * Asks the seed for its members over one connection. A `docker exec` for each poll can take seconds on a busy Docker
 * engine, which would count as time that the cluster takes to form.
 */
export class SeedObserver {
  readonly #open: () => Promise<SerfRpc>;
  #rpc: SerfRpc | undefined;

  constructor(open: () => Promise<SerfRpc>) {
    this.#open = open;
  }

  /** Connects unless a connection is open. A failure is not an error, because the seed may not have started yet. */
  async connect(): Promise<void> {
    if (this.#rpc && !this.#rpc.isOver) return;
    this.#rpc = await this.#open().catch(() => undefined);
  }

  /** Zero while the seed does not respond. */
  async countAlive(): Promise<number> {
    await this.connect();
    const members = (await this.#rpc?.members().catch(() => undefined)) ?? [];
    return members.filter(({ status }) => status === "alive").length;
  }

  async close(): Promise<void> {
    await this.#rpc?.close();
  }
}
