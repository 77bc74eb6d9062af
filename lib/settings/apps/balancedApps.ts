/** What a balancer knows of the apps that it sends requests to. */

/** The app of a group, as far as the balancer has to know it. */
export interface BalancedApp {
  readonly group: string;
  /** The path that an instance answers with a status from 200 to 399 when it works. Default: it accepts connections. */
  readonly check?: string | undefined;
  /** The host name of the requests that it gets, or several; `*.` stands for all names below one. Default: any. */
  readonly host?: string | readonly string[] | undefined;
  /** Whether requests with another of these names are redirected to the first. Default: they are not. */
  readonly redirect?: true | undefined;
  /** How the path of the requests that it gets begins. Default: any. */
  readonly path?: string | undefined;
  /** Whether it gets them without that beginning. Default: it gets them as they are. */
  readonly stripPath?: true | undefined;
  /** Lines of HAProxy's own language for these requests. Default: none. */
  readonly haproxy?: string | undefined;
  /** The host's port whose TCP connections it gets, instead of HTTP requests. */
  readonly tcp?: number | undefined;
  /** The port for them in the balancer's container. Default: it follows from the order of the host's ports. */
  readonly tcpInside?: number | undefined;
  /** The port at which its {@link instances} listen. */
  readonly port?: number | undefined;
  /** Whether it is checked, but gets no requests. Default: no. */
  readonly isInternal?: boolean | undefined;
  /** The network that it has instead of the cluster's. */
  readonly network?: string | undefined;
  /** The instances that the cluster runs in containers of its own. Default: none. */
  readonly instances?: readonly BalancedInstance[] | undefined;
  /** `HOST:PORT` on the cluster's network of others, which the program in the folder `balancer` looks for. Default: none. */
  readonly hosts?: readonly string[] | undefined;
  /** The names of the user's own agents, whose tags may name more of them; * stands for any characters. Default: none. */
  readonly guests?: readonly string[] | undefined;
}

/** A container that gets requests. */
export interface BalancedInstance {
  /** For example `web-1`. */
  readonly id: string;
  /** Its name on the cluster's network that no other container ever has, for example the start of its ID. */
  readonly host: string;
  /** Where it answered last. */
  readonly address: string;
}
