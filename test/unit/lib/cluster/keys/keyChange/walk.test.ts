// Three stacks rotate keys amid cuts, interruptions and stopped members. A refusal changes no key, no command that succeeds
// parts live members, the key of its peers is enough for a stack that has missed a rotation, and
// afterwards the steps that the messages name lead to a whole cluster with one key.
import { expect, test } from "vitest";
import { newKey } from "../../../../../../lib/serf/keyring.ts";
import { randomNumbers } from "../../../../../support/random.ts";
import type { Cluster } from "../../../../support/machines/cluster.ts";
import {
  allKeys,
  type Outcome,
  type Stack,
  threeStacks,
} from "../../../../support/machines/stacks.ts";

const firstSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const seeds = Array.from({ length: 12 }, (_, index) => firstSeed + index);
const steps = 14;

class Walk {
  readonly #cluster: Cluster;
  readonly #all: readonly Stack[];
  readonly #random: () => number;
  readonly #history: string[] = [];

  constructor(cluster: Cluster, stacks: readonly Stack[], seed: number) {
    [this.#cluster, this.#all, this.#random] = [cluster, stacks, randomNumbers(seed)];
  }

  get stacks(): Stack[] {
    return this.#all.filter(({ machine }) => !machine.isGone);
  }

  get history(): string {
    return this.#history.join("\n");
  }

  async step(): Promise<void> {
    const stack = this.#pick(this.stacks);
    const { machine } = stack;
    const agent = this.#pick(machine.agents);
    const rotate = () => this.#attempt(stack, "rotate-key");
    const steps = {
      rotate,
      "rotate, and follow the advice": async () => {
        await this.#follow(stack, await rotate());
        await rotate();
      },
      "rotate with a failure": () => this.#disturbed(stack, rotate),
      "set a new key": () => {
        stack.key = newKey();
        return this.#disturbed(stack, () => this.#attempt(stack, "up"));
      },
      "miss a rotation": async () => {
        const other = this.#pick(this.stacks.filter((candidate) => candidate !== stack));
        machine.isCut = true;
        await other.run("forget", machine.address);
        await this.#attempt(other, "rotate-key");
        [machine.isCut, stack.key] = [false, other.key];
      },
      "copy a key": () => (stack.key = this.#pick(this.stacks).key),
      up: async () => this.#follow(stack, await this.#attempt(stack, "up")),
      "cut or heal": () => (machine.isCut = !machine.isCut),
      [`kill ${agent.memberName}`]: () => agent.stop("kill"),
      [`stop ${agent.memberName}`]: () => agent.stop("leave"),
      [`restart ${agent.memberName}`]: () => agent.start("restarted"),
      "break the workload": () => machine.agents.at(-1)!.start("isolated"),
      "stop all": () => machine.agents.forEach((own) => own.stop("leave")),
      reboot: () => {
        for (const own of machine.agents) own.stop("kill");
        for (const own of machine.agents) own.start("restarted");
      },
      lose: () => this.stacks.length === 3 && machine.lose(),
    };
    const [name, take] = this.#pick(Object.entries<() => unknown>(steps));
    this.#history.push(`${machine.stack}: ${name}`);
    await take();
    this.#cluster.gossip();
  }

  /** Repairs the network, and does what the messages say until there are none. */
  async recover(): Promise<void> {
    for (const { machine } of this.stacks) machine.isCut = false;
    this.#cluster.gossip();
    for (let round = 0; round < 4; round++) {
      for (const stack of this.stacks) {
        let attempts = 0;
        while (await this.#follow(stack, await this.#attempt(stack, "up")))
          expect(++attempts, this.history).toBeLessThan(7);
      }
      if (this.#cluster.isWhole) {
        if (new Set(this.stacks.map(({ key }) => key)).size === 1) return;
      } else {
        // What `up` and `status` say about a peer with another key.
        this.#history.push("set the same gossipKey in all stacks");
        const { key } = this.#pick(this.stacks);
        for (const stack of this.stacks) stack.key = key;
      }
    }
    expect.fail(this.history);
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)]!;
  }

  async #disturbed(stack: Stack, work: () => Promise<unknown>): Promise<void> {
    const { machine } = this.#pick(this.stacks);
    const moment = this.#pick(["preflight", "install-key", "use-key", "remove-key"]);
    const failure = this.#pick(["cut", "kill", ...(moment === "preflight" ? [] : ["interrupt"])]);
    const fail = (now: string) => {
      if (now !== moment) return;
      this.#history.push(`  at ${moment}: ${failure} ${machine.stack}`);
      if (failure === "interrupt") throw new Error("interrupted");
      if (failure === "cut") machine.isCut = true;
      else machine.agents[1]!.stop("kill");
    };
    [stack.afterPreflight, this.#cluster.onKeyRequest] = [() => fail("preflight"), fail];
    await work();
    stack.afterPreflight = this.#cluster.onKeyRequest = () => undefined;
  }

  async #attempt(stack: Stack, command: "up" | "rotate-key"): Promise<Outcome> {
    // `rotate-key` first completes an earlier change of the key, which may change keys before a refusal.
    const isPlain = command === "up" || stack.key === stack.recordedKey;
    const before = allKeys(this.#all);
    // A member that has missed a step of a rotation reaches only some of the others, until it is given up.
    const pairs = this.#cluster.agents.flatMap((a) =>
      a.live.every(({ live }) => live.length === a.live.length)
        ? a.live.map((b) => [a, b] as const)
        : [],
    );
    // A stack whose members are in different halves of the cluster has to choose one.
    const own = stack.machine.agents.filter(({ isRunning }) => isRunning);
    const moving = own.every((agent) => own[0]!.live.includes(agent)) ? [] : own;
    const isAdopting = command === "up" && this.#hasOnlyMissed(stack);
    const { length: entries } = this.#history;
    const outcome = await (command === "up" ? stack.up() : stack.run(command));
    const isUndisturbed = this.#history.length === entries;
    this.#history.push(`  ${stack.machine.stack} ${command}: ${outcome.result} ${outcome.message}`);
    if (outcome.result === "refused" && isPlain)
      expect(allKeys(this.#all), this.history).toEqual(before);
    if (isUndisturbed) {
      const parted = pairs.filter(
        ([a, b]) => !a.live.includes(b) && !moving.includes(a) && !moving.includes(b),
      );
      expect(parted.length, this.history).toBe(0);
      expect(outcome.result, this.history).not.toBe("failed");
      if (isAdopting) expect(outcome.result, this.history).toBe("done");
    }
    return outcome;
  }

  /** Whether a stack reaches a peer that has the configured key, which its own members lack. */
  #hasOnlyMissed({ key, machine, deployedKeys }: Stack): boolean {
    // Only a running member can prove that the peers use a key that this stack has retired.
    if (deployedKeys.has(key) && !machine.agents.some(({ isRunning }) => isRunning)) return false;
    const peers = this.stacks.flatMap(({ machine }) => (machine.isCut ? [] : machine.agents[0]!));
    const own = [...machine.declared, ...machine.agents.flatMap(({ keys }) => keys)];
    const isUsed = peers.some(({ isRunning, keys }) => isRunning && keys[0] === key);
    return !machine.isCut && !own.includes(key) && isUsed;
  }

  /** Takes one of the steps that a message names, and returns whether there was a message. */
  async #follow(stack: Stack, { result, message }: Outcome): Promise<boolean> {
    if (result === "done") return false;
    const { agents, declared } = stack.machine;
    const keysIn = (name: string) => agents.find(({ container }) => container.name === name)!.keys;
    const printer = String.raw`which \`npm run shell -- --stack \w --agent (\S+) -- serf keys -list\``;
    const advice: Readonly<Record<string, (found: string) => unknown>> = {
      [`the new key, ${printer}`]: (name) =>
        (stack.key = keysIn(name).findLast((key) => !declared.includes(key))!),
      [`the present key, ${printer}`]: (name) => (stack.key = keysIn(name)[0]!),
      "that of the last `up`": () => (stack.key = stack.recordedKey),
      [String.raw`another gossip key keeps serf-(\w)`]: (name) =>
        (stack.key = this.#all.find(
          ({ machine }) => machine.stack === name,
        )!.machine.agents[0]!.keys[0]!),
      [String.raw`\`npm run forget -- --stack \w ([^\`]+)\``]: async (targets) =>
        expect(await stack.run("forget", ...targets.split(" ")), this.history).toMatchObject({
          result: "done",
        }),
      [String.raw`\`docker restart (\S+)\``]: (name) =>
        agents.find(({ container }) => container.name === name)!.start("restarted"),
      "run `npm start -- --stack (.)` first": () => this.#attempt(stack, "up"),
    };
    const named = Object.entries(advice).flatMap(([pattern, take]) => {
      const [text, found] = new RegExp(pattern).exec(message) ?? [];
      return text === undefined ? [] : { text, take: () => take(found!) };
    });
    expect(named, this.history).not.toEqual([]);
    const { text, take } = this.#pick(named);
    this.#history.push(`  follow: ${text}`);
    await take();
    return true;
  }
}

test.each(seeds)("seed %i", async (seed) => {
  const { cluster, stacks } = await threeStacks();
  const walk = new Walk(cluster, stacks, seed);
  for (let step = 0; step < steps; step++) await walk.step();
  await walk.recover();
  const { key } = walk.stacks[0]!;
  for (const { machine, recordedKey } of walk.stacks) {
    expect([recordedKey, ...machine.declared], walk.history).toEqual([key, key]);
    for (const { keys } of machine.agents) expect(keys, walk.history).toEqual([key]);
  }
});
