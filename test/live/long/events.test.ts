import { readFileSync } from "node:fs";
import { expect, test, vi } from "vitest";
import type { readablePayload } from "../../../cli/events/events.ts";
import type { Member } from "../../../lib/serf/members.ts";
import { connectToHostAgent } from "../../../lib/serf/open.ts";
import { SerfRpc } from "../../../lib/serf/rpc.ts";
import { expectNoTunnels, tunnelsIn } from "../support/agents.ts";
import type { Result } from "../support/project.ts";
import { projectWith } from "../support/stack.ts";

// The commands as processes, and declared events. `engine/cluster/events.test.ts` has the rest.

const stack = "e2e-events";
const config = { subnet: "172.31.162.0/24", gossipPort: 17976, rpcPort: 17403, joiners: 2 };
const seed = "serf-e2e-events-seed";
const host = "serf-e2e-events-host";
const joiner = (index: number) => `serf-e2e-events-joiner-${index}`;
const containers = [seed, joiner(1), joiner(2)];

const project = projectWith({ [stack]: config });

interface Line extends Partial<ReturnType<typeof readablePayload>> {
  readonly time: string;
  readonly type: string;
  readonly name?: string;
  readonly members?: Pick<Member, "name" | "address" | "tags">[];
}

/** A running `npm run monitor -- --json`. */
class Monitor {
  readonly #running = project.start("monitor", "--stack", stack, "--json");
  #output = "";
  #errors = "";

  /** Returns when it receives events from the seed. */
  static async start(): Promise<Monitor> {
    const monitor = new Monitor();
    const { stdout, stderr } = monitor.#running.child;
    stdout!.on("data", (text: string) => (monitor.#output += text));
    stderr!.on("data", (text: string) => (monitor.#errors += text));
    await monitor.says(`Events as ${seed} sees them:`);
    return monitor;
  }

  get lines(): Line[] {
    // The last part is empty, or an incomplete line.
    const lines = this.#output.split("\n").slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Line);
  }

  /** Waits for an event of the type, from a member or a user event with that name. */
  async sees(type: string, name: string): Promise<Line> {
    return await vi.waitFor(
      () => {
        const line = this.lines.find(
          (seen) =>
            seen.type === type &&
            (seen.name === name || seen.members?.some((member) => member.name === name)),
        );
        expect(line, `${type} ${name} among:\n${this.#output}${this.#errors}`).toBeDefined();
        return line!;
      },
      { timeout: 60_000, interval: 100 },
    );
  }

  async says(text: string): Promise<void> {
    await expect.poll(() => this.#errors, { timeout: 30_000 }).toContain(text);
  }

  async stop(signal: NodeJS.Signals): Promise<number> {
    this.#running.child.kill(signal);
    return (await this.#running.ended).code;
  }
}

/** Runs a command with this standard input. */
function runWith(input: Buffer, name: string, ...args: string[]): Promise<Result> {
  const { child, ended } = project.start(name, ...args);
  child.stdin!.end(input);
  return ended;
}

test("an event reaches all members; monitor shows it, and exits cleanly on SIGINT", async () => {
  const monitor = await Monitor.start();
  const token = readFileSync(project.path(".serf", "host", stack, "rpc-token"), "utf8");
  const rpc = await SerfRpc.open(connectToHostAgent(config.rpcPort), { name: host, token });
  const onHost = (async () => {
    for await (const event of rpc.stream()) if (event.type === "user") return event;
    return undefined;
  })();

  const output = await project.succeed("event", "--stack", stack, "deploy", "1.2.3");
  expect(output).toBe(`Event deploy (5 bytes) was sent through ${seed}.\n`);

  expect(await monitor.sees("user", "deploy")).toEqual({
    time: expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:.]+Z$/) as string,
    type: "user",
    name: "deploy",
    payload: "1.2.3",
    encoding: "utf-8",
    lamport: expect.any(Number) as number,
  });
  expect(await onHost).toMatchObject({
    name: "deploy",
    payload: new Uint8Array(Buffer.from("1.2.3")),
  });
  await rpc.close();

  expect(await tunnelsIn(seed)).toHaveLength(1);
  expect(await monitor.stop("SIGINT")).toBe(0);
  await expectNoTunnels(containers);
});

test("a payload of any bytes survives", async () => {
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, index) => 255 - index));
  const monitor = await Monitor.start();
  const args = ["--stack", stack, "--no-coalesce", "binary", "-"];
  const { code, output } = await runWith(bytes, "event", ...args);
  expect({ code, output }).toEqual({
    code: 0,
    output: `Event binary (256 bytes) was sent through ${seed}.\n`,
  });
  const { payload, encoding } = await monitor.sees("user", "binary");
  expect(encoding).toBe("base64");
  expect(Buffer.from(payload!, "base64")).toEqual(bytes);
  expect(await monitor.stop("SIGTERM")).toBe(0);
});

test("a query prints its answers, and fails if there are fewer than expected", async () => {
  const output = await project.exit(1, "query", "--stack", stack, "load", "--expect", "4");
  for (const name of containers) expect(output).toMatch(new RegExp(`^${name} +load \\d`, "m"));
  expect(output).toContain("error: 3 answered, --expect 4 requires 4");
});

test("guests get a declared event only when it has changed", async () => {
  const monitor = await Monitor.start();
  const reloads = () =>
    monitor.lines.filter(({ type, name }) => type === "user" && name === "reload");
  const startWith = async (changes: object) => {
    project.configure(stack, { ...config, guests: ["monitor"], ...changes });
    await project.succeed("start", "--stack", stack);
  };
  const events = [{ name: "reload", payload: "members" }];
  await startWith({ events });
  expect((await monitor.sees("user", "reload")).payload).toBe("members");
  await startWith({ events, joiners: 3 });
  await startWith({ events: [{ name: "reload", payload: "all" }] });
  await expect.poll(() => reloads().map(({ payload }) => payload)).toEqual(["members", "all"]);
  await monitor.stop("SIGINT");
});

test("without a stack the commands say so", async () => {
  for (const args of [["event", "x"], ["query", "x"], ["monitor"], ["members"]]) {
    const output = await project.exit(1, args[0]!, ...args.slice(1), "--stack", "nothing");
    const [error, known] = output.split("The known stacks are ");
    expect(known).toContain(stack);
    expect(error).toBe(
      "error: No container of stack nothing is running here. " +
        "Start the cluster with `npm start -- --stack nothing`.\n",
    );
  }
});
