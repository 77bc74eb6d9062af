import { onTestFailed, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { randomNumbers } from "../../../support/random.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { walkSteps } from "../../support/walks.ts";
import { machines } from "./machines.ts";
import { EventLog } from "./walk/eventLog.ts";
import { Operator } from "./walk/operator.ts";
import { containerOf, members, WalkedStack } from "./walk/walkedStack.ts";

// After each step, `status` agrees with `serf reachability`, and no handler has run an event twice or from before its time. Faults add
// up until a healing, after which the steps that the messages name restore the cluster.

const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const steps = walkSteps(34);
const random = randomNumbers(seed);

const changes = [
  "join",
  "cut",
  "kill",
  "crash",
  "switchProxy",
  "reboot",
  "lateAddress",
  "rotate",
  "destroy",
] as const;

type Kind = (typeof changes)[number] | "heal";

/** The third machine joins first. Each round then has every kind of change, and heals in its middle and at its end. */
function plan(): Kind[] {
  const kinds: Kind[] = ["join"];
  while (kinds.length < steps) {
    const round: Kind[] = [];
    for (const kind of changes) round.splice(below(round.length + 1), 0, kind);
    kinds.push(...round.toSpliced(3 + below(4), 0, "heal"), "heal");
  }
  return [...kinds.slice(0, steps - 1), "heal"];
}

const below = (limit: number) => Math.floor(random() * limit);

/** One of the preferred items, or of all if there are none. */
function pick<T>(items: readonly T[], isPreferred: (item: T) => boolean): T {
  const candidates = items.some(isPreferred) ? items.filter(isPreferred) : items;
  return candidates[below(candidates.length)]!;
}

const journal: string[] = [];

function log(text: string): void {
  journal.push(`${new Date().toISOString().slice(11, 19)} ${text}`);
}

function actions(stacks: readonly WalkedStack[], operator: Operator, events: EventLog) {
  const choose = (isPreferred: (stack: WalkedStack) => boolean = () => true) => {
    const stack = pick(
      stacks.filter(({ exists }) => exists),
      isPreferred,
    );
    log(`  on ${stack.name}`);
    return stack;
  };
  /** Only without the proxy does a killed member leave stale conntrack entries. */
  const kill = async () => {
    const stack = choose(({ machine }) => !machine.hasUserlandProxy);
    const running = await stack.running();
    const container = containerOf(pick(members, (member) => running.includes(member)));
    log(`  of ${container}`);
    if (running.length > 0) await stack.machine.docker("kill", container);
    return () => stack.machine.docker("start", container);
  };
  const isAlone = ({ peers, machine }: WalkedStack) =>
    peers.size === 0 && !stacks.some((other) => other.peers.has(machine.peer));
  return {
    join: async () => {
      const pairs = stacks.flatMap((from) =>
        stacks
          .filter((to) => to !== from && !from.peers.has(to.machine.peer))
          .map((to) => ({ from, to })),
      );
      if (pairs.length === 0) {
        await operator.up(choose());
        return;
      }
      const { from, to } = pick(
        pairs,
        ({ from, to }) => isAlone(from) || isAlone(to) || !from.exists,
      );
      log(`  ${from.name} lists ${to.name}`);
      from.list(to);
      await operator.up(from);
    },
    cut: () => choose().machine.host.cut(),
    kill,
    crash: async () => {
      const start = await kill();
      await pause(10_000);
      await start();
    },
    switchProxy: async () => {
      const { machine } = choose(({ machine }) => machine.hasUserlandProxy);
      await machine.switchProxy(!machine.hasUserlandProxy);
    },
    reboot: async () => {
      const { machine } = choose();
      machine.hasUserlandProxy = random() < 0.5;
      await machine.reboot();
    },
    lateAddress: () => choose().machine.reboot({ addressDelay: 5000 }),
    rotate: () => operator.rotate(choose()),
    destroy: () => operator.destroy(choose()),
    heal: async () => {
      for (const { machine } of stacks) await machine.host.heal();
      await operator.restore();
      await events.expectDelivery();
    },
  } satisfies Record<Kind, () => Promise<unknown>>;
}

describeUnless(whyHostsUnavailable(), "three machines", () => {
  const { a, b, c } = machines(16, { userlandProxy: { a: true, b: true, c: false } });

  test(`join, part and return (seed ${seed})`, { timeout: (10 + 4 * steps) * 60_000 }, async () => {
    onTestFailed(() =>
      console.log([`SERF_RANDOM_SEED=${seed} SERF_WALK_STEPS=${steps}`, ...journal].join("\n")),
    );
    const image = await busyboxImage();
    const stacks = [a, b, c].map((machine) => new WalkedStack(machine, image));
    const [operator, events] = [new Operator(stacks, log), new EventLog(stacks)];
    const step = async (title: string, act: () => Promise<unknown>) => {
      log(title);
      operator.beginStep();
      // The step may kill a member that has only just run this event.
      await events.send();
      await act();
      await events.send();
      const existing = stacks.filter(({ exists }) => exists);
      log(`  ${(await Promise.all(existing.map((stack) => stack.expectTrueStatus()))).join("; ")}`);
      await events.expectNoReplay();
    };
    stacks[0]!.list(stacks[1]!);
    await step("a lists b, and c is alone", () =>
      Promise.all(stacks.map((stack) => operator.up(stack))),
    );
    const act = actions(stacks, operator, events);
    for (const [index, kind] of plan().entries())
      await step(`step ${index + 1}: ${kind}`, act[kind]);
  });
});
