/** A machine's stack, and what Serf's own commands show of it. */
import { mkdirSync, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { expect } from "vitest";
import { poll } from "../../../../../lib/system/poll.ts";
import { CommandError } from "../../../../../lib/system/run.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { gossipEndpoint } from "../../../../../lib/serf/start.ts";
import { type Machine, stack } from "../machines.ts";

/** One of each kind: a plain agent, one beside a workload, and one on the host's network. */
export const members = ["seed", "web-1", "host"];

export const containerOf = (member: string) => `serf-${stack}-${member}`;

export class WalkedStack {
  readonly machine: Machine;
  readonly peers = new Set<string>();
  /** How often it has been destroyed. */
  generation = 0;
  exists = false;
  /** Whether its last `up` has failed. */
  isUnfinished = false;
  /** The `gossipKey` in its file. */
  key: string | undefined;
  readonly #image: string;

  /** @param image of the workload. */
  constructor(machine: Machine, image: string) {
    [this.machine, this.#image] = [machine, image];
    mkdirSync(machine.project.path("handlers"));
    const script = '#!/bin/sh\necho "$SERF_USER_EVENT" >> "$SERF_DATA/events"\n';
    writeFileSync(machine.project.path("handlers/note"), script, { mode: 0o755 });
    this.#configure();
  }

  get name(): string {
    return this.machine.host.name;
  }

  list(peer: WalkedStack): void {
    this.peers.add(peer.machine.peer);
    this.#configure();
  }

  async setKey(key: string): Promise<void> {
    this.key = key;
    await this.machine.setKey(key);
  }

  #configure(): void {
    const workload = { image: this.#image, command: ["sleep", "100000"], stopTimeout: 1 };
    this.machine.configure({
      groups: { web: { count: 1, workload } },
      handlerFolder: "./handlers",
      handlers: { note: "user" },
      peers: [...this.peers],
    });
  }

  async running(): Promise<string[]> {
    const names = await this.machine.docker("ps", "--filter=status=running", "--format={{.Names}}");
    return members.filter((member) => names.split("\n").includes(containerOf(member)));
  }

  /** The live members that each agent lists, by the agents that answer. */
  async views(): Promise<Map<string, Member[]>> {
    const read = async (member: string) => {
      const listed = await this.machine.members(member).catch(() => undefined);
      return listed ? [[member, listed.filter(({ status }) => status === "alive")] as const] : [];
    };
    return new Map((await Promise.all(members.map(read))).flat());
  }

  /** The events that a running member's handler has run. */
  async eventsOf(member: string): Promise<string[]> {
    const script = 'touch "$SERF_DATA/events"; cat "$SERF_DATA/events"';
    const text = await this.machine.docker("exec", containerOf(member), "sh", "-c", script);
    return text.split("\n").filter(Boolean);
  }

  /**
   * The invariant: `status` reports lost packets exactly if `serf reachability` is incomplete from one of the members. That command
   * knows only live members, so `status` is healthy exactly if each member also lists all of its stack, and the seed lists its
   * peers and has only the stack's own key.
   *
   * The cluster may be changing, so a verdict counts only if Serf shows the same before and after it. Gossip may reach a member by
   * chance, so it takes three verdicts that differ from Serf's.
   *
   * @returns the verdict, for the log.
   */
  async expectTrueStatus(): Promise<string> {
    const deadline = Date.now() + 300_000;
    let before = await this.#observe();
    for (let differences = 0; ;) {
      const { code, output } = await this.machine.project.run("status");
      const after = await this.#observe();
      const evidence = `${this.name}: ${JSON.stringify(after)}\n${output}`;
      const verdict = code === 0 ? "healthy" : "unhealthy";
      expect(output).toContain(`Stack ${stack} is ${verdict}`);
      const found = {
        isHealthy: code === 0,
        losesPackets: output.includes("UDP packets are lost"),
      };
      const isSound = after.listsAll && after.reachesAll && after.hasOwnKey;
      const expected = {
        // A failed `up` may have left drift that Serf does not show.
        isHealthy: isSound && (found.isHealthy || !this.isUnfinished),
        losesPackets: !after.reachesAll,
      };
      const isSteady = isDeepStrictEqual(before, after);
      if (isSteady && (isDeepStrictEqual(found, expected) || ++differences === 3)) {
        expect.soft(found, evidence).toEqual(expected);
        const proxy = this.machine.hasUserlandProxy ? "with" : "without";
        return `${this.name}, ${proxy} the proxy, is ${verdict}${found.losesPackets ? " and loses packets" : ""}`;
      }
      expect(Date.now(), `The cluster keeps changing. ${evidence}`).toBeLessThan(deadline);
      before = after;
    }
  }

  async #observe() {
    const views = await this.views();
    const alive = (member: string) => views.get(member)?.map(gossipEndpoint) ?? [];
    const isOwn = (endpoint: string) => endpoint.startsWith(`${this.machine.address}:`);
    const reached = await Promise.all([...views].map((view) => this.#reachesAll(...view)));
    return {
      alive: Object.fromEntries(members.map((member) => [member, alive(member)])),
      listsAll:
        members.every((member) => alive(member).filter(isOwn).length === members.length) &&
        [...this.peers].every((peer) => alive("seed").includes(peer)),
      reachesAll: reached.every(Boolean),
      hasOwnKey: views.has("seed") && isDeepStrictEqual(await this.#keysOfSeed(), [this.key]),
    };
  }

  /** Serf rewrites this file when another stack rotates the key. */
  async #keysOfSeed(): Promise<unknown> {
    const file = "/run/serf/keyring";
    return JSON.parse(await this.machine.docker("exec", containerOf("seed"), "cat", file));
  }

  /** One query may miss a member even on a healthy network. The command's exit code also counts surplus acknowledgements. */
  async #reachesAll(member: string, alive: readonly Member[]): Promise<boolean> {
    let output = "";
    const query = async () => {
      output += await this.machine
        .serf(member, "reachability", "-verbose")
        .catch((error: unknown) => (error instanceof CommandError ? error.stdout : ""));
      return alive.every(({ name }) => output.includes(`Ack from '${name}'`));
    };
    return await poll(query, { until: Boolean, attempts: 3, interval: 0 });
  }
}
