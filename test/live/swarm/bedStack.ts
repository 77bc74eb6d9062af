import { afterAll, beforeAll, expect, inject, vi } from "vitest";
import { throughAgent } from "../../../cli/stack/agents.ts";
import { fallbackImages } from "../../../lib/docker/images/fallbackImages.ts";
import { listedEngine } from "../../../lib/docker/storedEngines.ts";
import { pause } from "../../../lib/system/run.ts";
import type { Member } from "../../../lib/serf/members.ts";
import { stableTaskName } from "../../../lib/naming/names.ts";
import { askEveryMember } from "../support/gossip.ts";
import { loadWarmImages } from "../support/hosts/warmImages.ts";
import type { Project } from "../support/project.ts";
import { record } from "../support/recording/record.ts";
import { projectWith } from "../support/stack.ts";
import type { BedEngine } from "./bed/bedEngine.ts";
import type { BedSize } from "./bed/plan.ts";
import { SwarmBed } from "./bed/swarmBed.ts";
import { type HostFaultName, hostFaults } from "./faults.ts";

/** A bed that exists during the tests of one block. Its first engine has the base images, and earlier blocks' build cache. */
export function bedOf(size: BedSize): SwarmBed {
  const bed = new SwarmBed();
  beforeAll(async () => {
    await bed.open(size, inject("diskFolder"));
    const { manager } = bed;
    const hasImages = await manager.docker(["images", "--quiet", fallbackImages.haproxyImage]);
    if (!hasImages) await loadWarmImages((args, timeout) => manager.docker(args, timeout));
  });
  afterAll(() => bed.stop());
  return bed;
}

/** A bed, and a stack on it, that exist during the tests of one block. */
export function stackOnBed(name: string, size: BedSize) {
  const bed = bedOf(size);
  const project = projectWith({}, { timeout: 900_000 });
  return { bed, project, onBed: new BedStack(bed, project, name) };
}

/** A stack whose members run on a bed of engines. */
export class BedStack {
  readonly name: string;
  readonly #bed: SwarmBed;
  readonly #project: Project;

  constructor(bed: SwarmBed, project: Project, name: string) {
    this.#bed = bed;
    this.#project = project;
    this.name = name;
  }

  /** Brings the stack up, with these numbers of members by role. */
  async up(wanted: Readonly<Record<string, number>>): Promise<string> {
    const output = await this.#project.succeed("start", "--stack", this.name);
    expect(await this.count()).toEqual(wanted);
    return output;
  }

  /** Expects that a preview shows no change. */
  async expectNoChange(): Promise<void> {
    const output = await this.#project.succeed("preview", "--stack", this.name);
    expect(output).toMatch(/Resources:\s+\d+ unchanged/);
  }

  /** Expects that neither a preview, a refresh nor an inspection of the engines finds a change. */
  async expectNothingDiffers(): Promise<void> {
    await this.expectNoChange();
    const refreshed = ["preview", "--refresh", "--stack", this.name];
    expect(await this.#project.succeed("pulumi", ...refreshed)).toMatch(
      /Resources:\s+\d+ unchanged/,
    );
    expect(await this.#project.succeed("drift", "--stack", this.name)).toContain("nothing differs");
  }

  async members(): Promise<Member[]> {
    const printed = await this.#project.succeed("members", "--stack", this.name, "--json");
    return JSON.parse(printed) as Member[];
  }

  /** What {@link members} prints, without starting the command: in a loop, that takes a whole core. */
  async #membersOn({ name, socketHost: host }: BedEngine): Promise<Member[]> {
    return await throughAgent(listedEngine({ name, host }), this.name, ({ rpc }) => rpc.members());
  }

  async count(): Promise<Record<string, number>> {
    return countOf(await this.members());
  }

  /** Expects the cluster to recover in time from a failure that has just ended or just happened. */
  async recovers(
    fault: HostFaultName,
    wanted: Record<string, number>,
    asked?: BedEngine,
  ): Promise<void> {
    const started = Date.now();
    await this.becomes(wanted, hostFaults[fault].bound, asked);
    record("hosts", fault, (Date.now() - started) / 1000);
  }

  /** Waits until an agent on the asked engine sees the members in the desired state. */
  async becomes(
    wanted: Record<string, number>,
    seconds: number,
    asked = this.#bed.manager,
  ): Promise<void> {
    await vi.waitFor(async () => expect(countOf(await this.#membersOn(asked))).toEqual(wanted), {
      timeout: seconds * 1000,
      interval: 1000,
    });
  }

  /**
   * Counts the live members until the returned function is called, which gives the smallest number.
   *
   * @param role default: members of any role.
   */
  watch(role?: string): () => Promise<number> {
    const until = new AbortController();
    let fewest = Infinity;
    const watched = (async () => {
      while (!until.signal.aborted) {
        await pause(1000);
        const members = await this.#membersOn(this.#bed.manager).catch((error: unknown) => {
          // Swarm updates the services side by side, so the manager's node can briefly have no agent to ask.
          if (role !== undefined && /No (agent|container) of stack/.test(String(error))) return [];
          throw error;
        });
        const listed = members.filter(({ tags }) => role === undefined || tags["role"] === role);
        // An agent that has started and not joined yet knows none; one that has joined also lists those that are down.
        if (role !== undefined && listed.length === 0) continue;
        const alive = listed.filter(({ status }) => status === "alive");
        fewest = Math.min(fewest, alive.length);
      }
    })();
    return async () => {
      until.abort();
      await watched;
      return fewest;
    };
  }

  /** The IDs of the members' containers that run on an engine. Default: those of any role. */
  async idsOn(engine: BedEngine, role?: string): Promise<string[]> {
    const labels = [
      `serf.stack=${this.name}`,
      ...(role === undefined ? [] : [`serf.role=${role}`]),
    ];
    const filters = labels.flatMap((label) => ["--filter", `label=${label}`]);
    const found = await engine.docker(["ps", "--quiet", ...filters]);
    return found.split("\n").filter(Boolean).sort();
  }

  /** The gossip keys, as the agent of an engine's host lists them: each with how many members have it. */
  async keysSeenOn(engine: BedEngine): Promise<string[]> {
    const [agent] = await this.idsOn(engine, "host");
    const list = await askEveryMember(() =>
      engine.docker(["exec", agent!, "serf", "keys", "-list"]),
    );
    return list.match(/\[\d+\/\d+\]/g) ?? [];
  }

  /** Kills the agents of some roles on all engines at the same moment. */
  async kill(engines: readonly BedEngine[], roles: readonly string[]): Promise<void> {
    const found = await Promise.all(
      engines.flatMap((engine) =>
        roles.map(async (role) => ({ engine, ids: await this.idsOn(engine, role) })),
      ),
    );
    await Promise.all(
      found.map(async ({ engine, ids }) => ids.length > 0 && engine.docker(["kill", ...ids])),
    );
  }

  /** The stack's Docker objects on a node, other than images. */
  async remainsOn(engine: BedEngine): Promise<string> {
    const label = ["--filter", `label=serf.stack=${this.name}`];
    const all = await Promise.all([
      engine.docker(["ps", "--all", "--quiet", ...label]),
      engine.docker(["network", "ls", "--quiet", "--filter", `name=serf-${this.name}`]),
      engine.docker(["volume", "ls", "--quiet", ...label]),
    ]);
    return all.join("");
  }
}

/**
 * The numbers of live members by role, and the statuses of all others. Members that left are only counted if they
 * were replaced: Serf keeps listing scaled-down members for a day.
 */
function countOf(members: readonly Member[]): Record<string, number> {
  const found: Record<string, number> = {};
  const taken = new Set(members.filter(({ status }) => status === "alive").map(stableTaskName));
  for (const member of members) {
    const { status, tags } = member;
    if (status === "left" && !taken.has(stableTaskName(member))) continue;
    const key = status === "alive" ? tags["role"]! : status;
    found[key] = (found[key] ?? 0) + 1;
  }
  return found;
}
