/** Times everyday changes; see test/bench/README.md. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { formatSeconds } from "../report/figures.ts";
import { removeLeftovers } from "../measure/leftovers.ts";
import { copyProject, type ProjectCopy } from "../support/projectCopy.ts";
import type { Setting } from "../support/result.ts";
import { rest, say } from "../support/run.ts";
import { changes, type Pair } from "./changes.ts";
import { renderEveryday } from "./report.ts";
import { EverydayStack, type Shape, shapes } from "./stack.ts";

interface Choice {
  readonly shapes: readonly string[];
  readonly changes: readonly string[];
  readonly rounds: number;
  readonly out: string;
}

/** Milliseconds in which the gossip about a change ends, which would slow the next pair's base. */
const settleTime = 3000;

export async function measureEveryday(
  choice: Choice,
  { env }: ProjectCopy,
  setting: Setting,
): Promise<void> {
  const pairs = new Map<string, Map<string, Pair[]>>();
  for (const shape of choice.shapes.map((name) => shapes[name]!)) {
    pairs.set(shape.title, await measureStack(await copyProject(env), shape, choice));
    await removeLeftovers();
  }
  await mkdir(choice.out, { recursive: true });
  await writeFile(join(choice.out, "everyday.md"), renderEveryday(pairs, setting));
  say(`the results are in ${choice.out}`);
}

async function measureStack(
  copy: ProjectCopy,
  shape: Shape,
  choice: Choice,
): Promise<Map<string, Pair[]>> {
  const stack = new EverydayStack(copy, shape);
  const pairs = new Map<string, Pair[]>();
  for (const { title, measure, maxUnavailable } of choice.changes.map((name) => changes[name]!)) {
    // Deployed before the pairs, so that neither of their halves has this change.
    stack.maxUnavailable = maxUnavailable ?? "all";
    await stack.save();
    await stack.time("start");
    pairs.set(title, []);
    for (let round = 1; round <= choice.rounds; round++) {
      await rest(settleTime);
      const pair = await measure(stack);
      pairs.get(title)!.push(pair);
      say(`${shape.title}, ${title}: ${pair.map(formatSeconds).join(" s over ")} s`);
    }
  }
  return pairs;
}
