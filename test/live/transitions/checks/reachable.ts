/** From outside, only what a setting names can be reached. */
import { execute } from "../../../../lib/docker/exec.ts";
import { isMap } from "../../../../lib/system/json.ts";
import type { Attempt } from "../attempt.ts";
import { valueAt } from "../baseStack.ts";

/** Those on which the base stack's programs listen. */
const programPorts = ["8000/tcp", "8001/tcp"];

/** For an `up` that has succeeded as a whole. */
export async function reachableFindings(attempt: Attempt): Promise<string[]> {
  if (attempt.code !== 0 || attempt.isPartial) return [];
  return [...publishedPrograms(attempt), ...(await strayAnswers(attempt))];
}

function publishedPrograms({ after, settings }: Attempt): string[] {
  return [...after.members, ...after.others].flatMap(([name, { group, inspected }]) => {
    const bindings = Object.keys(inspected?.HostConfig.PortBindings ?? {});
    const isAsked = ["workload.ports", "workload.advertisePort", "app.ports"].some((key) =>
      valueAt(settings, `groups.${group}.${key}`),
    );
    const published = bindings.filter((port) => programPorts.includes(port));
    return isAsked
      ? []
      : published.map((port) => `${name} publishes ${port}, which no setting asks for`);
  });
}

/** Beside an app with a host, only an app with a path answers for another host name. */
async function strayAnswers({ after, settings }: Attempt): Promise<string[]> {
  const apps = Object.values(settings["groups"] ?? {}).flatMap((group: unknown) =>
    isMap(group) && isMap(group["app"]) ? [group["app"]] : [],
  );
  const isAnyHost = apps.some((app) => "path" in app && !("host" in app));
  const units = [...after.members.values()];
  const seed = units.find(({ role }) => role === "seed")?.container;
  const balancer = units.find(({ group }) => group === "balancer")?.container;
  if (!apps.some((app) => "host" in app) || isAnyHost || !seed || !balancer) return [];
  const request = `wget -qO /dev/null --header 'Host: other.invalid' http://${balancer.address!}:8080/passwd 2>&1 || true`;
  const answer = await execute(seed.engine, seed.id, ["sh", "-c", request], 30_000);
  const refusal = valueAt(settings, "balancer.maintenance") ? "503" : "404";
  return answer.includes(refusal)
    ? []
    : [`a request for another host name got "${answer.trim() || "200"}"`];
}
