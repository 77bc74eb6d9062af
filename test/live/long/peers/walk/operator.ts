/** A user who runs the commands, and knows no repair but those that their messages name. */
import { expect } from "vitest";
import { pause } from "../../../../../lib/system/run.ts";
import { newKey } from "../../../../../lib/serf/keyring.ts";
import { stack as stackName } from "../machines.ts";
import { members, type WalkedStack } from "./walkedStack.ts";

/** Failures that name no step but to try again. */
const tryLater = /try again when all members are back|until the next `up`, which continues/;

/** More messages and commands than this in one step mean that they lead in a circle. */
const maxCommands = 30;

/** Milliseconds in which a cluster must recover by itself, if no message names a step. */
const recoveryTime = 180_000;

export class Operator {
  readonly #stacks: readonly WalkedStack[];
  readonly #log: (text: string) => void;
  /** The key that the last rotation has announced. */
  #latestKey = newKey();
  #commands = 0;

  constructor(stacks: readonly WalkedStack[], log: (text: string) => void) {
    [this.#stacks, this.#log] = [stacks, log];
  }

  beginStep(): void {
    this.#commands = 0;
  }

  async up(stack: WalkedStack): Promise<void> {
    if (stack.key === undefined) await stack.setKey(this.#latestKey);
    const { code, output } = await this.#run(stack, "start");
    stack.isUnfinished = code !== 0;
    if (code === 0) stack.exists = true;
    else if (await this.#follow(stack, output)) await this.#upIfUnfinished(stack);
    else expect(output).toMatch(tryLater);
  }

  /** Gives up the members that are in the way. The other stacks get the key only when a message asks for it. */
  async rotate(stack: WalkedStack): Promise<void> {
    const { code, output } = await this.#run(stack, "rotateKey");
    if (code === 0 || output.includes("keeps the new key's setting")) {
      const args = ["pulumi", "config", "get", "--stack", stackName, "gossipKey"] as const;
      this.#latestKey = keyIn(await stack.machine.project.succeed(...args));
      stack.key = this.#latestKey;
      stack.isUnfinished = code !== 0;
      if (code !== 0) expect(output).toMatch(tryLater);
      return;
    }
    const [, forget] = /(?:gone for good|give up those members) with `(.*?)`/.exec(output) ?? [];
    if (forget !== undefined) await this.#type(stack, forget);
    else if (output.includes("would also deploy")) {
      await this.up(stack);
      if (stack.isUnfinished) return;
    } else expect(await this.#follow(stack, output), output).toBe(true);
    await this.rotate(stack);
  }

  async destroy(stack: WalkedStack): Promise<void> {
    const { code, output } = await this.#run(stack, "stop", "--yes");
    expect(code, output).toBe(0);
    Object.assign(stack, { exists: false, isUnfinished: false, generation: stack.generation + 1 });
  }

  /** With all machines connected, follows the messages until `status` is healthy everywhere and all members list all. */
  async restore(): Promise<void> {
    for (const stack of this.#stacks) if (!stack.exists) await this.up(stack);
    let deadline = Date.now() + recoveryTime;
    for (;;) {
      const commands = this.#commands;
      const complaints = [];
      for (const stack of this.#stacks) {
        const { code, output } = await stack.machine.project.run("status", "--all-members");
        if (code !== 0) complaints.push(`${stack.name}: ${output}`);
        if (!(await this.#follow(stack, output))) await this.#upIfUnfinished(stack);
      }
      const views = await Promise.all(this.#stacks.map((stack) => stack.views()));
      const counts = views.flatMap((view) => members.map((member) => view.get(member)?.length));
      const isWhole = counts.every((count) => count === counts.length);
      if (this.#commands > commands) deadline = Date.now() + recoveryTime;
      else if (isWhole && complaints.length === 0) return;
      const evidence = `The members list ${counts.join()} as alive.\n${complaints.join("\n")}`;
      expect(Date.now(), evidence).toBeLessThan(deadline);
      await pause(3000);
    }
  }

  /** Takes the first step that a message names, and returns false if it names none. */
  async #follow(stack: WalkedStack, message: string): Promise<boolean> {
    const steps: [RegExp, (command: string) => Promise<unknown>][] = [
      [
        /--secret gossipKey` with the new key, which `(.*?)` prints, and then run `up`/,
        async (command) => {
          await stack.setKey(keyIn(await this.#type(stack, command)));
          await this.up(stack);
        },
      ],
      [/set the same gossipKey in (?:all|both) stacks/i, () => this.#shareKey()],
      [
        /set "userland-proxy" to true in its daemon.json and restart Docker/,
        () => stack.machine.switchProxy(true),
      ],
      [
        /[Rr]un `npm start[^`]*` (?:once it has|first)|The next `npm start[^`]*` repairs/,
        () => this.up(stack),
      ],
    ];
    for (const [pattern, take] of steps) {
      const [advice, command = ""] = pattern.exec(message) ?? [];
      if (advice === undefined) continue;
      this.#count(`${stack.name} is told: ${advice}`, message);
      await take(command);
      return true;
    }
    return false;
  }

  async #shareKey(): Promise<void> {
    const others = this.#stacks.filter(({ key }) => key !== this.#latestKey);
    for (const stack of others) await stack.setKey(this.#latestKey);
    for (const stack of others) if (stack.exists) await this.up(stack);
  }

  async #upIfUnfinished(stack: WalkedStack): Promise<void> {
    if (stack.isUnfinished) await this.up(stack);
  }

  /** Runs an npm script as a message has printed it. */
  async #type(stack: WalkedStack, command: string): Promise<string> {
    const [, name = "", args = ""] = /^npm run (\S+) -- (.*)$/.exec(command) ?? [];
    const { code, output } = await this.#run(stack, name, ...args.split(" "));
    expect(code, output).toBe(0);
    return output;
  }

  async #run(stack: WalkedStack, name: string, ...args: string[]) {
    const result = await stack.machine.project.run(name, ...args);
    const command = [name, ...args].join(" ");
    this.#count(`${stack.name}: ${command} exits with ${result.code}`, result.output);
    return result;
  }

  #count(text: string, output: string): void {
    this.#log(`  ${text}`);
    expect(++this.#commands, output).toBeLessThanOrEqual(maxCommands);
  }
}

function keyIn(output: string): string {
  const keys = output.match(/[\w+/]{43}=/g) ?? [];
  expect(keys, output).toHaveLength(1);
  return keys[0]!;
}
