/** Controls the proxy that has a group's stable address. Its source is in `components/apps/images/proxy`. */
import { anyHost } from "./balancer/backends.ts";
import { putFiles } from "../docker/archive.ts";
import { logsOfExited } from "../cluster/containers/lifecycle.ts";
import { execute } from "../docker/exec.ts";
import { inspect } from "../docker/inventory.ts";
import type { CheckedInstance } from "./health.ts";
import { dnsName, startContainer } from "./instances.ts";

export interface RoutedInstance extends Pick<CheckedInstance, "container" | "check"> {
  /** Whether it gets connections only while none of the others runs. */
  readonly isStandby: boolean;
}

/** Milliseconds. The proxy checks the instances before it replies. */
const routeTimeout = 30_000;

/**
 * Returns when new connections to the group's name go to these instances. Pulumi creates a proxy without starting it.
 */
export async function routeTo(
  proxy: string,
  group: string,
  instances: readonly RoutedInstance[],
): Promise<void> {
  const route = JSON.stringify(
    instances.map(({ container, check, isStandby }) => ({
      container: dnsName(container),
      isStandby,
      ...(check && { port: check.port, path: check.path, host: check.host ?? anyHost }),
    })),
  );
  if (!(await inspect(proxy)).State.Running) {
    // The name resolves to the proxy as soon as it starts, so it has to have its route by then.
    await putFiles(proxy, "/state", [{ path: "route.json", content: Buffer.from(route) }]);
    await startContainer(proxy, `groups.${group}.app`);
  }
  try {
    await execute(proxy, ["proxy", "route", route], routeTimeout);
  } catch (error) {
    const reason = (await logsOfExited([proxy])) || ` ${(error as Error).message}`;
    throw new Error(`groups.${group}.app: the group's proxy does not work.${reason}`, {
      cause: error,
    });
  }
}

/** The addresses of the instances that have connections through a proxy, each as often as it has one. */
export async function proxiedPeers(proxy: string): Promise<string[]> {
  return (await execute(proxy, ["proxy", "connections"])).split("\n").filter(Boolean);
}
