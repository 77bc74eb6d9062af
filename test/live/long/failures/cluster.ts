import { clientEngine } from "../../../../lib/docker/engine.ts";
import { isLocalEngine } from "../../../../lib/docker/host.ts";
import type { Member } from "../../../../lib/serf/members.ts";
import { pause } from "../../../../lib/system/run.ts";
import {
  compareMembers,
  findUnexpectedMembers,
} from "../../../../lib/cluster/membership/compare.ts";
import { containerView, membersSeenBy } from "../../../../lib/cluster/membership/views.ts";
import { docker } from "../../../support/docker.ts";
import { fieldOf } from "../../support/inspect.ts";
import type { Project } from "../../support/project.ts";
import { record } from "../../support/recording/record.ts";
import { projectWith } from "../../support/stack.ts";
import { type FaultName, type Fault, faults } from "./faults.ts";

/** Why failures cannot be injected here, as a sentence; undefined if nothing is known to prevent it. */
export function whyFailuresUnavailable(): string | undefined {
  if (process.platform !== "linux" || !isLocalEngine(clientEngine().address.host)) {
    return "The processes of containers can be killed on the engine's own Linux host only.";
  }
  return process.getuid?.() === 0 ? undefined : "Only root can kill the processes of containers.";
}

/** The cluster as one member sees it. */
interface ViewState {
  readonly side: string;
  /** How its view differs from the expected members; empty when it does not. */
  readonly faults: readonly string[];
}

/** Milliseconds between two observations of the cluster. */
const pollInterval = 100;

/**
 * Milliseconds for which all views must stay correct: longer than the 6 s or so after which Serf marks a dead member as
 * failed. After a successful `up` less is enough, since `up` has checked that.
 */
const steadiness = { byItself: 8000, afterUp: 2000 };

/** The maximum number of members whose views are checked: each check costs the agents CPU time. */
const mostSides = 8;

/** A cluster's location and other settings. */
interface ClusterConfig {
  readonly subnet: string;
  readonly gossipPort: number;
  readonly rpcPort: number;
  readonly [setting: string]: unknown;
}

/** A stack that runs during the tests of one block, and observations of it. */
export class Cluster {
  readonly project: Project;
  readonly stack: string;
  readonly #config: ClusterConfig;
  #joiners: number;
  #tags: Readonly<Record<string, string>> = {};

  /** @param joiners how many it starts with. */
  constructor(stack: string, config: ClusterConfig, joiners: number) {
    this.project = projectWith({ [stack]: { ...config, joiners } });
    this.stack = stack;
    this.#config = config;
    this.#joiners = joiners;
  }

  /** @param changes to the stack's configuration. */
  configure(
    joiners: number,
    changes: { readonly tags?: Readonly<Record<string, string>> } = {},
  ): void {
    this.#joiners = joiners;
    this.#tags = changes.tags ?? {};
    this.project.configure(this.stack, { ...this.#config, ...changes, joiners });
  }

  async up(): Promise<void> {
    await this.project.succeed("start", "--stack", this.stack);
  }

  async expectNoChange(): Promise<void> {
    await this.project.expectNoChange(this.stack);
  }

  /** The name of a container and member, by the part after the stack's name. */
  named(part: string): string {
    return `serf-${this.stack}-${part}`;
  }

  /** The parts of all names: `host`, `seed`, `joiner-1`, … */
  get parts(): string[] {
    const joiners = Array.from(
      { length: this.#joiners },
      (_, position) => `joiner-${position + 1}`,
    );
    return ["host", "seed", ...joiners];
  }

  addressOf(part: string): string {
    const fixed = { host: 1, seed: 2 }[part];
    const [, index] = part.split("-");
    return this.#config.subnet.replace(/0\/\d+$/, String(fixed ?? Number(index) + 2));
  }

  /** The interface of the stack's network on the host. */
  async bridge(): Promise<string> {
    const id = await docker(["network", "inspect", "--format", "{{.Id}}", `serf-${this.stack}`]);
    return `br-${id.slice(0, 12)}`;
  }

  /** The pid on the host of a container's first process. */
  async pidOf(part: string): Promise<number> {
    const pid = Number(await fieldOf(this.named(part), "State.Pid"));
    // The engine reports 0 for a stopped container, which would mean this process's own group.
    if (pid === 0) throw new Error(`The container of ${part} is not running.`);
    return pid;
  }

  /** The members as one of them sees them. */
  async membersSeenBy(part: string): Promise<Member[]> {
    if (part === "host") return await this.project.membersOnHost(this.stack, this.#config.rpcPort);
    return await membersSeenBy(
      containerView({ name: this.named(part), engine: clientEngine() }),
      5000,
    );
  }

  /** Waits until a member sees others as failed: only then is there something to recover from. */
  async expectFailed(side: string, failed: readonly string[], bound = 30): Promise<void> {
    const deadline = Date.now() + bound * 1000;
    for (;;) {
      const state = await this.#look(side, this.parts);
      const expected = failed.map((part) => `${this.named(part)}: failed`);
      if (state.faults.toSorted().join() === expected.toSorted().join()) return;
      if (Date.now() > deadline) throw new Error(`${report([state])}\nnot\n${expected.join("\n")}`);
      await pause(pollInterval);
    }
  }

  /**
   * Runs an action, then waits until all members see exactly each other alive, and keep doing so.
   *
   * @param fault holds the time limit in seconds, from the start of the action.
   * @param without members that are expected to be missing.
   * @returns how many seconds it took.
   */
  async secondsUntilWhole(
    { bound, takesUp }: Fault,
    action: () => unknown,
    without: readonly string[] = [],
  ): Promise<number> {
    const began = Date.now();
    await action();
    const parts = this.parts.filter((part) => !without.includes(part));
    const sides = parts.filter(
      (_, index) => index < mostSides / 2 || index >= parts.length - mostSides / 2,
    );
    const steady = takesUp ? steadiness.afterUp : steadiness.byItself;
    let wholeSince: number | undefined;
    for (;;) {
      const states = await Promise.all(sides.map((side) => this.#look(side, parts)));
      const isWhole = states.every(({ faults }) => faults.length === 0);
      wholeSince = isWhole ? (wholeSince ?? Date.now()) : undefined;
      if (wholeSince !== undefined && Date.now() - wholeSince > steady) {
        return (wholeSince - began) / 1000;
      }
      if ((wholeSince ?? Date.now()) - began > bound * 1000) {
        throw new Error(`The cluster has not recovered after ${bound} s:\n${report(states)}`);
      }
      await pause(pollInterval);
    }
  }

  async #look(side: string, parts: readonly string[]): Promise<ViewState> {
    const expected = parts.map((part) => ({
      name: this.named(part),
      address: this.addressOf(part),
      tags: { ...this.#tags, role: part.split("-")[0]! },
    }));
    try {
      const members = await this.membersSeenBy(side);
      const faults = [
        ...compareMembers(expected, members).filter(({ problem }) => problem !== "unexpected"),
        ...findUnexpectedMembers(members, expected).map(({ name }) => ({
          name,
          problem: "unexpected",
        })),
      ];
      return { side, faults: faults.map(({ name, problem }) => `${name}: ${problem}`) };
    } catch (error) {
      return { side, faults: [`no answer: ${(error as Error).message.split("\n")[0]!}`] };
    }
  }
}

function report(states: readonly ViewState[]): string {
  return states.map(({ side, faults }) => `${side} sees\n  ${faults.join("\n  ")}`).join("\n");
}

/**
 * Causes, ends or repairs a failure, and expects the cluster to recover in time. Records the time if the run was
 * started with `--record`.
 *
 * @param without members that are expected to be missing.
 */
export async function measure(
  name: FaultName,
  cluster: Cluster,
  action: () => unknown,
  without: readonly string[] = [],
): Promise<void> {
  const seconds = await cluster.secondsUntilWhole(faults[name], action, without);
  record("failures", name, seconds);
}
