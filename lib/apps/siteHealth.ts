/** Checks a whole site: its instances, and the balancers in front of them. */
import { EngineError } from "../docker/api.ts";
import type { Engine } from "../docker/engine.ts";
import { poll } from "../system/poll.ts";
import { type BalancerStatus, balancerStatus } from "./balancer/control.ts";
import { mapParallel } from "../system/run.ts";
import { awaitHealthy, type CheckedInstance, describeFailure } from "./health.ts";
import type { Balancing } from "./release/input.ts";

/** How many instances are checked at once. */
const parallelChecks = 16;

/** Milliseconds in which a balancer notices that an instance is healthy. It has to find its address first. */
const noticeTime = 10_000;

/** Waits until everything is healthy, or returns a message for each unhealthy instance or balancer. */
export async function findUnhealthy(
  instances: readonly CheckedInstance[],
  balancers: readonly Pick<Balancing["balancers"][number], "container" | "engine">[] = [],
): Promise<string[]> {
  const failures = await mapParallel(instances, parallelChecks, instanceFailure);
  const healthy = new Set(instances.filter((_, index) => !failures[index]).map(({ id }) => id));
  const balancerChecks = balancers.map(({ container, engine }) =>
    balancerFailures(engine, container, healthy),
  );
  return [
    ...failures.filter((failure) => failure !== undefined),
    ...(await Promise.all(balancerChecks)).flat(),
  ];
}

async function instanceFailure(instance: CheckedInstance): Promise<string | undefined> {
  try {
    const failure = await awaitHealthy(instance);
    return failure && (await describeFailure(instance, failure));
  } catch (error) {
    if (!(error instanceof EngineError && error.status === 404)) throw error;
    return `groups.${instance.group}.app: the instance ${instance.id} has no container. An \`up\` without \`--target\` or \`--exclude\` creates one.`;
  }
}

/** @param healthy the instances that should get its requests, for example `web-1`. */
async function balancerFailures(
  engine: Engine,
  balancer: string,
  healthy: ReadonlySet<string>,
): Promise<string[]> {
  const hasAnswered = (found?: BalancerStatus): found is BalancerStatus =>
    found !== undefined && found.failure === undefined;
  // On a busy host, one question that times out can use up all the time.
  const ask = () =>
    poll(() => balancerStatus(engine, balancer).catch(() => undefined), {
      until: hasAnswered,
      attempts: 3,
    });
  const failuresIn = (found: BalancerStatus | undefined) => {
    if (!hasAnswered(found))
      return [`${balancer}: HAProxy does not answer; \`docker restart ${balancer}\` restarts it.`];
    return (found.servers ?? [])
      .filter(({ member, status }) => status === "down" && healthy.has(member))
      .map(({ member, check }) => `${balancer} sends no requests to ${member}: ${check}.`);
  };
  const read = async () => failuresIn(await ask());
  return await poll(read, { until: ({ length }) => length === 0, timeout: noticeTime });
}
