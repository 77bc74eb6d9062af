/** What the HAProxy example has to withstand. */
import { expect } from "vitest";
import { pause } from "../../../../lib/system/run.ts";

/** Serf turns the join of such a server into an update, and one of its tags would be a line of HAProxy's configuration. */
export const hostileWeb = {
  tags: { dc: "eu west" },
  command: [
    "sh",
    "-c",
    `(sleep 1; serf tags -set "$0") & exec nginx -g 'daemon off;'`,
    "note=a\n  server evil 127.0.0.1:1",
  ],
};

/**
 * Runs a change under clients that open a connection for each request and never retry, and returns their failures.
 *
 * @param addresses the `host:port` for each client, and perhaps a path.
 * @param body what every response must match. Default: anything.
 */
export async function failuresDuring(
  addresses: readonly string[],
  change: () => Promise<unknown>,
  body = /^/,
): Promise<string[]> {
  const failures: string[] = [];
  const state = { isOver: false, requests: 0 };
  const client = async (address: string) => {
    while (!state.isOver) {
      const answer = await statusAt(address, body).catch((error: unknown) =>
        String(error instanceof Error && error.cause instanceof Error ? error.cause : error),
      );
      state.requests++;
      if (answer !== "200") failures.push(`${new Date().toISOString()} ${address} ${answer}`);
      await pause(20);
    }
  };
  const clients = addresses.map(client);
  await change().finally(() => (state.isOver = true));
  await Promise.all(clients);
  console.log(`${failures.length} of ${state.requests} requests have failed`);
  expect(state.requests).toBeGreaterThan(100);
  return failures;
}

async function statusAt(address: string, body: RegExp): Promise<string> {
  const options = { headers: { connection: "close" }, signal: AbortSignal.timeout(20_000) };
  const response = await fetch(`http://${address}`, options);
  const text = await response.text();
  return body.test(text) ? String(response.status) : `${response.status} ${text}`;
}
