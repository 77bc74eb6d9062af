/** The balancer's view of the apps that it routes requests to. */

/** The parts of a group's app that the balancer needs. */
export interface BalancedApp {
  readonly group: string;
  /** The health check path; a status from 200 to 399 is healthy. Default: a TCP connection check. */
  readonly check?: string | undefined;
  /** The host name or names routed to the app; `*.` matches all subdomains. Default: any. */
  readonly host?: string | readonly string[] | undefined;
  /** Whether requests for the other host names are redirected to the first. Default: no. */
  readonly redirect?: true | undefined;
  /** The path prefix routed to the app. Default: any. */
  readonly path?: string | undefined;
  /** Whether the prefix is stripped from requests. Default: no. */
  readonly stripPath?: true | undefined;
  /** Raw HAProxy configuration lines for the app's requests. Default: none. */
  readonly haproxy?: string | undefined;
  /** The host port whose TCP connections are forwarded to the app, instead of HTTP requests. */
  readonly tcp?: number | undefined;
  /** The matching port in the balancer's container. Default: derived from the order of the host ports. */
  readonly tcpInside?: number | undefined;
  /** The port on which the app's {@link instances} listen. */
  readonly port?: number | undefined;
  /** Whether the app is health-checked, but gets no requests. Default: no. */
  readonly isInternal?: boolean | undefined;
  /** Whether it gets no requests for its check alone, since another app has a host, or the path `/`. Default: no. */
  readonly isPassedOver?: true | undefined;
  /** The network that the app uses instead of the cluster's. */
  readonly network?: string | undefined;
  /** The instances that the cluster runs in containers of its own. Default: none. */
  readonly instances?: readonly BalancedInstance[] | undefined;
  /**
   * `HOST:PORT` of unmanaged instances on the cluster's network, which the Go program in
   * `docker/balancer` discovers. Default: none.
   */
  readonly hosts?: readonly string[] | undefined;
  /** The names of the user's own agents, whose tags may announce more instances; `*` is a wildcard. Default: none. */
  readonly guests?: readonly string[] | undefined;
}

/** A container that gets requests. */
export interface BalancedInstance {
  /** For example `web-1`. */
  readonly id: string;
  /** A name on the cluster's network that is never reused by another container, for example a prefix of its ID. */
  readonly host: string;
  /** The address at which the instance last responded. */
  readonly address: string;
  /** Seconds that its requests may take when it is stopped. Default: 0. */
  readonly stopTimeout?: number;
  /** Whether its health agent counts; see `lib/apps/healthAgent.ts`. Default: no. */
  readonly hasAgent?: boolean;
}
