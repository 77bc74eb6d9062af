import { createInterface } from "node:readline";
import { expect, test } from "vitest";
import { reloadAgents } from "../../../../../lib/cluster/configuration/reload.ts";
import type { Addressee } from "../../../../../lib/cluster/results/relay.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const labels = { "serf.project": "serf", "serf.stack": "test" };

/** Reloads the members m1, m2 and so on. Without `answerOf`, the relay cannot start. */
async function reload(count: number, answerOf?: (name: string) => object | null) {
  const engine = new FakeEngine();
  const asked: string[] = [];
  for (let index = 1; index <= count; index++) {
    const container = engine.addContainer(`m${index}`, { labels });
    container.serve = (_, stdio) => {
      if (answerOf === undefined) return void stdio.end();
      stdio.write("tunnel: connected\n");
      const lines = createInterface({ input: stdio }).on("error", () => undefined);
      lines.on("line", (line) => {
        const { action, members } = JSON.parse(line) as { action: string; members: Addressee[] };
        if (action === "reload") asked.push(...members.map(({ name }) => name));
        stdio.write(`${JSON.stringify(members.map(({ name }) => ({ Answer: answerOf(name) })))}\n`);
      });
    };
  }
  await reloadAgents(await listContainers(engine, labels));
  const signalled = engine.requests.flatMap((request) => /\/(\w+)\/kill/.exec(request)?.[1] ?? []);
  return { asked: asked.length, signalled };
}

const confirmed = { IsReloading: true };

test("a few members get signals, and many get one request", async () => {
  expect(await reload(2, () => confirmed)).toEqual({ asked: 0, signalled: ["m1", "m2"] });
  expect(await reload(9, () => confirmed)).toEqual({ asked: 9, signalled: [] });
});

test("a member that is silent, or answers without knowing the request, gets a signal", async () => {
  const answerOf = (name: string) => (name === "m3" ? null : name === "m7" ? {} : confirmed);
  expect(await reload(9, answerOf)).toEqual({ asked: 9, signalled: ["m3", "m7"] });
});

test("all members get signals if the relay does not start", async () => {
  expect((await reload(9)).signalled).toHaveLength(9);
});
