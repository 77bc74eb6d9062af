import { pause } from "../../../lib/system/run.ts";
import { rest, say } from "../support/run.ts";
import type { AppContender, Deployment } from "./contender.ts";
import { balancerPort } from "./names.ts";
import type { AppMeasurement, Outcome } from "./result.ts";
import { baseline, type Scenario, web } from "./scenarios.ts";
import { compareThroughput } from "./throughput.ts";
import { Visitors } from "./visitors.ts";

/** Measures one contender, which runs nothing before and after. */
export async function measureContender(
  contender: AppContender,
  scenarios: readonly Scenario[],
): Promise<AppMeasurement> {
  const measurement: AppMeasurement = {
    contender: contender.name,
    idleReleases: [],
    throughput: {},
    outcomes: [],
  };
  try {
    say(`${contender.name}: releases without load`);
    measurement.idleReleases.push(...(await timeReleases(contender)));
    for (const version of ["example", "first"] as const) {
      say(`${contender.name}: throughput of ${version}`);
      await prepare(contender, [web(3, version)]);
      measurement.throughput[version] = await compareThroughput(contender);
    }
    for (const scenario of scenarios) {
      if (scenario.appliesTo?.(contender) === false) continue;
      say(`${contender.name}: ${scenario.name}`);
      await prepare(contender, scenario.before ?? [baseline]);
      measurement.outcomes.push(await measureScenario(contender, scenario));
    }
    return measurement;
  } catch (error) {
    say(`${contender.name} failed: ${(error as Error).message}`);
    return { ...measurement, error: (error as Error).message };
  } finally {
    await contender.remove();
  }
}

/** Under load, a release mostly waits for the slow visitors, which hides the tool's own time. */
async function timeReleases(contender: AppContender): Promise<number[]> {
  await prepare(contender, [web(1, "first")]);
  const seconds: number[] = [];
  for (const version of ["second", "first", "second", "first", "second"] as const) {
    const start = Date.now();
    await contender.deploy(web(1, version));
    seconds.push((Date.now() - start) / 1000);
  }
  return seconds;
}

async function measureScenario(contender: AppContender, { name, run }: Scenario): Promise<Outcome> {
  const visitors = new Visitors(balancerPort);
  await pause(1000);
  const start = Date.now();
  const error = await run(contender).then(
    () => undefined,
    (reason: unknown) => (reason as Error).message,
  );
  const seconds = (Date.now() - start) / 1000;
  // Catches delayed effects, such as a name that the balancer still has cached.
  await pause(3000);
  const visits = await visitors.stop();
  return { name, seconds, ...visits, ...(error !== undefined && { error }) };
}

/** Not every tool waits until its balancer has found the instances. */
async function prepare(contender: AppContender, deployments: readonly Deployment[]): Promise<void> {
  for (const deployment of deployments) await contender.deploy(deployment);
  const deadline = Date.now() + 60_000;
  const isServing = () =>
    fetch(`http://127.0.0.1:${balancerPort}/`, { headers: { Connection: "close" } }).then(
      ({ ok }) => ok,
      () => false,
    );
  do {
    if (Date.now() > deadline) throw new Error("The balancer does not serve requests");
    await rest(500);
  } while (!(await isServing()));
}
