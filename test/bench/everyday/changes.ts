import type { EverydayStack } from "./stack.ts";

/** The seconds of a change, and of what it is compared with. */
export type Pair = readonly [change: number, base: number];

interface Change {
  readonly title: string;
  /** The stack's setting during all pairs. Default: all. */
  readonly maxUnavailable?: number;
  /** Measures one pair, on a stack that is up and stays so. */
  readonly measure: (stack: EverydayStack) => Promise<Pair>;
}

/** Compares a command with the `up` without changes that precedes it. */
async function afterNoChange(stack: EverydayStack, run: () => Promise<number>): Promise<Pair> {
  const base = await stack.time("start");
  return [await run(), base];
}

function edit(value: keyof EverydayStack["values"]): Change["measure"] {
  return (stack) =>
    afterNoChange(stack, async () => {
      stack.values[value]++;
      await stack.save();
      return await stack.time("start");
    });
}

async function stop(stack: EverydayStack): Promise<Pair> {
  const base = await stack.time("pulumi", "destroy", "--yes", "--skip-preview");
  await stack.time("start");
  const seconds = await stack.time("stop");
  await stack.time("start");
  return [seconds, base];
}

export const changes: Readonly<Record<string, Change>> = {
  tag: { title: "a changed tag", measure: edit("tag") },
  handler: { title: "an edited handler", measure: edit("script") },
  payload: { title: "a changed payload, all at once", measure: edit("payload") },
  roll: { title: "a changed payload, one at a time", measure: edit("payload"), maxUnavailable: 1 },
  member: { title: "one more member", measure: edit("count") },
  key: {
    title: "`rotate-key`",
    measure: (stack) => afterNoChange(stack, () => stack.time("rotate-key")),
  },
  stop: { title: "`npm stop`, over `pulumi destroy`", measure: stop },
};
