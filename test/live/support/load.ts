import { Load, type Served } from "../../bench/apps/load.ts";

/**
 * Does the work while requests arrive, and goes on until there were enough.
 *
 * @param idle milliseconds between an answer and the next request on its connection.
 * @returns what became of the requests, when each answer came, and what the work has returned.
 */
export async function servedDuring<T>(
  url: string,
  enough: number,
  work: () => Promise<T>,
  idle = 0,
): Promise<Served & Pick<Load, "times"> & { readonly done: T }> {
  const load = new Load(url, undefined, idle);
  try {
    await load.reach(Math.min(500, enough));
    const done = await work();
    await load.reach(enough);
    return { ...(await load.end()), times: load.times, done };
  } finally {
    await load.end();
  }
}
