import { Load, type Served } from "../../bench/apps/load.ts";

/**
 * Runs the action under load, and continues until enough requests were sent.
 *
 * @param idle milliseconds between a response and the next request on its connection.
 * @returns the request results, the time of each response, and the action's return value.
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
