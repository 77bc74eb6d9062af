/**
 * What a user's container waits for by itself. After a restart of its host, a Docker engine starts all containers at
 * once, whatever their `after` says.
 */

interface Member {
  readonly group: string;
  readonly engine?: string | undefined;
}

/** An app or a workload, as the network of the waiting container names it. */
export interface Dependency {
  readonly host: string;
  readonly port: number;
}

/** Seconds after which a program starts although a dependency does not answer. */
export const waitTimeout = 300;

/**
 * The groups in `after` that a container can probe. One on another engine has no DNS name on this one.
 *
 * @param portOf returns the port of a group, if it has one on the container's network.
 */
export function dependenciesOf(
  { engine }: Member,
  after: readonly string[],
  joiners: readonly Member[],
  portOf: (group: string) => number | undefined,
): Dependency[] {
  const near = joiners.filter((other) => other.engine === engine && after.includes(other.group));
  return [...new Set(near.map(({ group }) => group))].flatMap((host) => {
    const port = portOf(host);
    return port === undefined ? [] : [{ host, port }];
  });
}
