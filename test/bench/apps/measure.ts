import { pause } from "../../../lib/host/run.ts";
import { rest, say } from "../support/run.ts";
import { type Case, cases } from "./cases.ts";
import type { AppContender } from "./contender.ts";
import { Load } from "./load.ts";
import { balancerPort } from "./place.ts";
import type { AppMeasurement } from "./report.ts";
import { compareThroughput } from "./throughput.ts";

/** The minimum number of requests in each case. */
const enough = 10_000;

/** Measures all cases with one contender, which runs nothing before and after. */
export async function measureContender(contender: AppContender): Promise<AppMeasurement> {
  const outcomes: AppMeasurement["outcomes"][number][] = [];
  try {
    for (const one of cases) {
      say(`${contender.name}: ${one.name}`);
      await contender.deploy(...one.from);
      outcomes.push(await measureCase(contender, one));
    }
    await contender.deploy(3, "first");
    const throughput = await compareThroughput(contender);
    return { contender: contender.name, outcomes, ...throughput };
  } catch (error) {
    say(`${contender.name} failed: ${(error as Error).message}`);
    return { contender: contender.name, outcomes, error: (error as Error).message };
  } finally {
    await contender.remove();
  }
}

async function measureCase(contender: AppContender, { name, work }: Case) {
  await untilAnswered();
  const load = new Load(`http://127.0.0.1:${balancerPort}/`);
  await load.reach(500);
  const start = Date.now();
  const error = await work(contender).then(
    () => undefined,
    (reason: unknown) => (reason as Error).message,
  );
  const seconds = (Date.now() - start) / 1000;
  // Catches delayed effects, such as a name that the balancer still has cached.
  await rest(2000);
  await load.reach(enough);
  return { name, seconds, ...(await load.end()), ...(error !== undefined && { error }) };
}

/** Not every tool returns when its balancer has found the instances. */
async function untilAnswered(): Promise<void> {
  const deadline = Date.now() + 60_000;
  const isAnswered = () =>
    fetch(`http://127.0.0.1:${balancerPort}/`).then(
      ({ ok }) => ok,
      () => false,
    );
  while (!(await isAnswered())) {
    if (Date.now() > deadline) throw new Error("The balancer does not answer");
    await pause(200);
  }
}
