import { expect, test } from "vitest";
import { removeAgentsUsingVolume } from "../../../../../lib/cluster/teardown/teardown.ts";
import { groupLabel, labelsOf, memberNameLabel } from "../../../../../lib/naming/labels.ts";
import { configFile, configFolder } from "../../../../../lib/serf/config.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../../support/fakeMembers.ts";

const labels = labelsOf("serf", "test");
const statuses = ["alive", "leaving", "failed", "left"] as const;

/**
 * Destroys an advertised stack whose seed has missed some of its joiners' last messages, and so lists them with these
 * statuses. Returns the statuses that it lists when it syncs with a peer.
 */
async function syncedAfter(missed: readonly Member["status"][]) {
  const engine = new FakeEngine();
  const [seed] = ["seed", ...missed.map((_, index) => `joiner-${index}`)].map((id) =>
    engine.addContainer(id, {
      labels: { ...labels, "serf.role": id.replace(/-.*/, ""), [memberNameLabel]: `${id}.abc` },
      volumes: { [configFolder]: "serf-test-config" },
    }),
  );
  const joiners = new Map(missed.map((status, index) => [`joiner-${index}.abc`, status]));
  let listed = new Map(joiners);
  const agent = runAgent(seed!, () => {
    listed = new Map(joiners);
    // Its probes fail by the next request.
    if (engine.containers.length === 1) {
      for (const [name, status] of joiners) if (status === "leaving") joiners.set(name, "left");
    }
    const all = [["seed.abc", "alive"], ["peer", "alive"], ...listed] as const;
    return all.map(([name, status]) => ({ name, status, address: "192.0.2.1", tags: {} }));
  });
  agent.on["force-leave"] = ({ body, answer }) => {
    const name = body["Node"] as string;
    joiners.set(name, joiners.get(name) === "alive" ? "leaving" : "left");
    answer("");
  };
  let synced: string[] | undefined;
  agent.on["join"] = ({ answer }) => {
    synced = [...listed.values()];
    answer("", { Num: 1 });
  };
  const input = { labels, volume: "serf-test-config", retainData: false };
  await removeAgentsUsingVolume(engine, input, () => Promise.resolve());
  expect(engine.containers).toEqual([]);
  return synced;
}

test("the last member syncs with a peer only when it lists all the others as left", async () => {
  const random = randomNumbers(93);
  const cases = Array.from({ length: 20 }, () =>
    Array.from({ length: 3 }, () => statuses[Math.floor(random() * statuses.length)]!),
  );
  await Promise.all(
    cases.map(async (missed) => {
      expect(await syncedAfter(missed), missed.join(", ")).toEqual(["left", "left", "left"]);
    }),
  );
});

test.each(statuses)(
  "a member with a handler for leaves stays until a removed member that it lists as %s has left",
  async (missed) => {
    const engine = new FakeEngine();
    const [seed, registry] = ["seed", "registry"].map((id) =>
      engine.addContainer(id, {
        labels: { ...labels, "serf.role": "joiner", [groupLabel]: id },
        volumes: { [configFolder]: "serf-test-config" },
      }),
    );
    runAgent(seed!, () => [seed!, registry!].map(memberIn), {
      [`${configFolder}/${configFile("seed")}`]: '{"event_handlers":[]}',
      [`${configFolder}/${configFile("registry")}`]: '{"event_handlers":["member-leave=x"]}',
    });
    let status = missed;
    let listed: string | undefined;
    const agent = runAgent(registry!, () => {
      listed = status;
      if (status === "leaving") status = "left";
      return [{ ...memberIn(seed!), status: listed as Member["status"] }, memberIn(registry!)];
    });
    const forced: unknown[] = [];
    agent.on["force-leave"] = ({ body, answer }) => {
      forced.push(body["Node"]);
      status = status === "alive" ? "leaving" : "left";
      answer("");
    };
    const input = { labels, volume: "serf-test-config", retainData: false };
    await removeAgentsUsingVolume(engine, input, () => Promise.resolve());
    expect(engine.containers).toEqual([]);
    expect(listed).toBe("left");
    expect(forced).not.toContain("registry");
  },
);
