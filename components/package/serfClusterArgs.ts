// Written by `npm run generate` from lib/settings/table.ts.
import type * as pulumi from "@pulumi/pulumi";

/** The arguments of a `SerfCluster`. Most are plain values, because they decide which resources exist. */
export interface SerfClusterArgs {
  /**
   * How many joiners the cluster has, in addition to those in groups: a whole number from 0 to 1000. Default: 3, or 0
   * if there are groups.
   */
  readonly joiners?: number;
  /**
   * Groups of joiners by name: a map from names to count, tags, app, on, serfVersion, builderImage and runtimeImage.
   * Default: none.
   */
  readonly groups?: Readonly<Record<string, SerfGroupArgs>>;
  /** Whether members join the seed by its address (ip) or name (dns), or the host's agent (gateway). Default: ip. */
  readonly join?: "ip" | "dns" | "gateway";
  /**
   * The IPv4 subnet of the cluster's network: a private IPv4 network in CIDR notation, from /16 to /28, for example
   * 172.30.0.0/24, or auto for a free one in 10.83.0.0/16. Default: auto.
   */
  readonly subnet?: string;
  /**
   * The host's port, TCP and UDP, at which the seed's gossip port is published: a whole number from 1 to 65535, or
   * auto for a free one from 23000 to 23255. Default: auto.
   */
  readonly gossipPort?: number | "auto";
  /** The host's address on which the gossip port is published: an IPv4 address of the host. Default: 127.0.0.1. */
  readonly publishAddress?: string;
  /**
   * Whether the engine's host runs an agent that joins the cluster. Default: false, or true with services, which need
   * it.
   */
  readonly hostAgent?: boolean;
  /**
   * The gossip port, TCP and UDP, of the host's agent on the bridge's gateway: a whole number from 1024 to 65535.
   * Default: 7946.
   */
  readonly hostAgentPort?: number;
  /**
   * The loopback port of the RPC of the host's agent: a whole number from 1 to 65535, or auto for a free one from
   * 24000 to 24255. Default: auto.
   */
  readonly rpcPort?: number | "auto";
  /**
   * The address of the Docker engine: unix:///PATH, tcp://HOST[:PORT] or ssh://[USER@]HOST[:PORT][/SOCKET], with an
   * IPv6 HOST in brackets, or empty for the docker client's engine. Default: the docker client's engine.
   */
  readonly dockerHost?: string;
  /** The folder with ca.pem, cert.pem and key.pem for a tcp:// engine with TLS: an absolute path. Default: no TLS. */
  readonly dockerCertPath?: string;
  /**
   * Several engines of one Swarm on which the members run, each in a container; the first is a manager: a list of
   * maps with name, host, certPath and labels. Default: none.
   */
  readonly engines?: readonly SerfEngineArgs[];
  /**
   * The resource limits of each agent's container: a map with memory, a whole number from 32 to 65536 MiB, and cpus,
   * a number from 0.1 to 64. Default: 128 MiB, 1 CPU.
   */
  readonly limits?: SerfLimitsArgs;
  /** Serf's timing profile, which sets how often agents probe and how long they wait for each other. Default: lan. */
  readonly profile?: "lan" | "wan" | "local";
  /** Seconds until the cluster must have formed: a whole number from 1 to 3600. Default: 60. */
  readonly convergenceTimeout?: number;
  /** How many members a change may take down at once: a whole number from 1 to 1000, or all. Default: all. */
  readonly maxUnavailable?: number | "all";
  /**
   * Tags of every member, in addition to role: a map from names to strings, at most 512 bytes in total. Default:
   * none.
   */
  readonly tags?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** Event handlers, in addition to load: a map from scripts to the events that they handle. Default: none. */
  readonly handlers?: Readonly<Record<string, string | boolean | SerfHandlerArgs>>;
  /**
   * The folder with your own scripts for handlers: a path relative to the project, for example ./handlers. Default:
   * none; there are those that come with the project.
   */
  readonly handlerFolder?: string;
  /**
   * Events that are sent, in this order, after each up that changed the members: a list of maps with name, payload
   * and coalesce. Default: none.
   */
  readonly events?: readonly SerfEventArgs[];
  /**
   * Names of agents that you run yourself, and that may join without being waited for: a list of member names, in
   * which * stands for any characters, for example monitor-*. Default: none.
   */
  readonly guests?: readonly string[];
  /** HAProxy, which sends requests to the apps of the groups: a map with port and others. Default: none. */
  readonly balancer?: SerfBalancerArgs;
  /** The key that encrypts gossip, a secret: base64 of 16, 24 or 32 bytes. Default: generated with the stack. */
  readonly gossipKey?: pulumi.Input<string>;
  /** A counter; another number generates a new gossip key: a whole number from 0 to 1000000. Default: 0. */
  readonly keyRotation?: number;
  /** Whether the members are services of the engine's Swarm, which runs them on all its nodes. Default: off. */
  readonly swarm?: "off" | "services";
  /**
   * The repository to which the image is pushed, and from which a Swarm's nodes pull it: a repository with its
   * registry's host and without a tag, for example registry.example:5000/team/serf. Default: none, which a Swarm
   * needs.
   */
  readonly registry?: string;
  /** The user at the registry: a name. Default: no login. */
  readonly registryUser?: string;
  /** The user's password at the registry, a secret: a string. Default: no login. */
  readonly registryPassword?: pulumi.Input<string>;
  /** Whether the registry has no TLS. Default: false. */
  readonly registryInsecure?: boolean;
  /**
   * Whether a container on each of several engines, which has the engine's socket, starts what Docker leaves stopped
   * after a power loss. Default: false.
   */
  readonly startAfterPowerLoss?: boolean;
  /**
   * Encrypted strings by name, which apps get as files: a map from names to strings, each set with --secret. Default:
   * none.
   */
  readonly secrets?: Readonly<Record<string, pulumi.Input<string>>>;
  /** Whether the volume with the agents' data is kept when the stack is destroyed. Default: false. */
  readonly retainData?: boolean;
  /** Whether the kernel's neighbour table may be enlarged to the size that the agents need. Default: false. */
  readonly tuneKernel?: boolean;
  /** The Serf release in the image. Default: 0.11.0. */
  readonly serfVersion?: "0.11.0" | "0.10.4";
  /**
   * The image that Serf is compiled in, instead of the one pinned in docker/Dockerfile: an image reference, for
   * example registry.example/busybox:1.37. Default: pinned.
   */
  readonly builderImage?: string;
  /**
   * The image that Serf runs in, instead of the one pinned in docker/Dockerfile: an image reference, for example
   * registry.example/busybox:1.37. Default: pinned.
   */
  readonly runtimeImage?: string;
}

export interface SerfGroupArgs {
  /** How many joiners the group has: a whole number from 0 to 1000. */
  readonly count: number;
  /**
   * Tags of its members, in addition to those of all: a map from names to strings, at most 512 bytes in total.
   * Default: none.
   */
  readonly tags?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** The container of your own that runs beside each of its members. Default: none. */
  readonly app?: SerfAppArgs;
  /** Labels that an engine, or a node of the Swarm, must have to run its members. Default: none. */
  readonly on?: Readonly<Record<string, string>>;
  /** The Serf release in the image. Default: 0.11.0. */
  readonly serfVersion?: "0.11.0" | "0.10.4";
  /**
   * The image that Serf is compiled in, instead of the one pinned in docker/Dockerfile: an image reference, for
   * example registry.example/busybox:1.37. Default: pinned.
   */
  readonly builderImage?: string;
  /**
   * The image that Serf runs in, instead of the one pinned in docker/Dockerfile: an image reference, for example
   * registry.example/busybox:1.37. Default: pinned.
   */
  readonly runtimeImage?: string;
}

export interface SerfEngineArgs {
  /**
   * What it is called here: lower-case letters and digits in parts that begin with a letter, joined by dashes, at
   * most 16 characters.
   */
  readonly name: string;
  /** Its address: unix:///PATH, tcp://HOST[:PORT] or ssh://[USER@]HOST[:PORT][/SOCKET], with an IPv6 HOST in brackets. */
  readonly host: string;
  /** The folder with ca.pem, cert.pem and key.pem for a tcp:// engine with TLS: an absolute path. Default: no TLS. */
  readonly certPath?: string;
  /** What the `on` of groups is compared with. Default: none. */
  readonly labels?: Readonly<Record<string, string>>;
}

export interface SerfAppArgs {
  /**
   * The image, from a registry or on the engine: an image reference, for example nginx:1.29. Default: none; then
   * build or container must be set.
   */
  readonly image?: pulumi.Input<string>;
  /**
   * The folder with a Dockerfile from which the image is built: the path of a folder, for example ./web, ../web,
   * /srv/web or ~/web; or a map with context, dockerfile, target, args, secrets, ssh. Default: none; then image or
   * container must be set.
   */
  readonly build?: string | SerfBuildArgs;
  /**
   * The name, on the cluster's network, of containers of your own that are the app: the name or a network alias of
   * containers, for example api. Default: none; then image or build must be set.
   */
  readonly container?: string;
  /**
   * The port at which the app listens: a whole number from 1 to 65535. Default: none; then it is a worker, which gets
   * no requests.
   */
  readonly port?: number;
  /**
   * The path that answers with a status below 400 when the app can take requests: a path that begins with /, without
   * spaces. Default: the port accepts connections.
   */
  readonly check?: string;
  /**
   * The host name of the requests that the balancer sends to the app: a host name, for example shop.example.com, or
   * *.example.com for all below one; or a list of them. Default: any.
   */
  readonly host?: string | readonly string[];
  /** Whether requests for its other host names are redirected to the first. Default: false. */
  readonly redirect?: boolean;
  /**
   * With what the path of these requests begins: a path that begins with /, of letters, digits and characters of . _
   * ~ / -. Default: any.
   */
  readonly path?: string;
  /** Whether the app gets these requests without that beginning. Default: false. */
  readonly stripPath?: boolean;
  /** Lines of HAProxy's configuration for these requests: lines that HAProxy accepts. Default: none. */
  readonly haproxy?: string;
  /**
   * The balancer's port for an app that does not speak HTTP: a whole number from 1 to 65535. Default: none; then it
   * speaks HTTP.
   */
  readonly tcp?: number;
  /** Whether only other apps reach it, although it has a check. Default: false. */
  readonly internal?: boolean;
  /** The groups whose apps must answer before it starts: a list of names. Default: none. */
  readonly after?: readonly string[];
  /** The arguments of the image's entry point, instead of the image's own: a list of strings. Default: none. */
  readonly command?: readonly pulumi.Input<string>[];
  /**
   * A command that runs once in the cluster before the new instances start, such as a database's migration; the
   * arguments of the image's entry point: a list of strings. Default: none.
   */
  readonly release?: readonly string[];
  /** Seconds until that command must have finished: a whole number from 1 to 86400. Default: 600. */
  readonly releaseTimeout?: number;
  /** Environment variables, in plain text: a map from names to strings. Default: none. */
  readonly environment?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /**
   * Environment variables, and the entries of the setting secrets that they have: a map from names to names. Default:
   * none.
   */
  readonly secretEnvironment?: Readonly<Record<string, string>>;
  /** Entries of the setting secrets, each a file in /run/secrets: a list of names. Default: none. */
  readonly secrets?: readonly string[];
  /**
   * Files in the container, which have the content of files of this machine; at most 10 MB together: a map from
   * absolute paths to paths such as ./site.conf. Default: none.
   */
  readonly files?: Readonly<Record<string, string>>;
  /**
   * Volumes of each instance, which outlive its container: a map from names to absolute paths in the container.
   * Default: none.
   */
  readonly volumes?: Readonly<Record<string, string>>;
  /**
   * Volumes that all instances use at the same time, during a release the old ones beside the new: a map from names
   * to absolute paths in the container. Default: none.
   */
  readonly sharedVolumes?: Readonly<Record<string, string>>;
  /**
   * Previous entries of volumes or sharedVolumes without whose data the app may start; the volumes stay on the
   * engine: a map from names to absolute paths in the container. Default: none.
   */
  readonly detachedVolumes?: Readonly<Record<string, string>>;
  /**
   * A folder with files whose names change with their content; those of the previous version are served as well: an
   * absolute path below /. Default: none.
   */
  readonly assets?: string;
  /**
   * The name of a network that the app shares with the others that name it, and with the balancer alone: up to 16
   * lower-case letters, digits and dashes, beginning with a letter. Default: the cluster's, with all members and
   * apps.
   */
  readonly network?: string;
  /**
   * The most memory and CPUs of an instance: a map with memory, a whole number from 32 to 65536 MiB, and cpus, a
   * number from 0.1 to 64. Default: no limits.
   */
  readonly limits?: SerfLimitsArgs;
  /**
   * The user and the group as which it runs: a name or an ID, also with a group, for example 1000:1000. Default: the
   * image's.
   */
  readonly user?: string;
  /** Whether a small init process passes signals on and removes zombies. Default: false. */
  readonly init?: boolean;
  /** Whether an instance stops before its successor starts, so that it never runs twice. Default: false. */
  readonly stopFirst?: boolean;
  /**
   * When the app runs, once in the whole cluster, instead of all the time: the five fields of a crontab, minute,
   * hour, day, month and weekday, for example 0 3 * * MON-FRI; or a shortcut such as @daily. Default: none; then it
   * runs all the time.
   */
  readonly schedule?: string;
  /** The time zone of the schedule: the name of a time zone, for example Europe/Berlin. Default: UTC. */
  readonly timeZone?: string;
  /**
   * Seconds that a run by the schedule may take before it is stopped: a whole number from 1 to 604800. Default: as
   * many as it takes.
   */
  readonly runTimeout?: number;
  /** Seconds until a new instance must answer: a whole number from 1 to 3600. Default: 60. */
  readonly startTimeout?: number;
  /**
   * Seconds that an instance must run without exiting before it counts as healthy: a whole number from 0 to 3600.
   * Default: 5 for a worker, 0 for an app with a port.
   */
  readonly minUptime?: number;
  /**
   * Seconds that an instance has for its last requests, and then for its end: a whole number from 0 to 86400.
   * Default: 10.
   */
  readonly stopTimeout?: number;
}

export interface SerfBuildArgs {
  /** The folder that the build can read: the path of a folder, for example ./web, ../web, /srv/web or ~/web. */
  readonly context: string;
  /** The Dockerfile, in that folder: a path below the folder, for example Dockerfile.prod. Default: Dockerfile. */
  readonly dockerfile?: string;
  /** The stage of the Dockerfile that becomes the image: the name of a stage. Default: the last one. */
  readonly target?: string;
  /** Arguments of the Dockerfile, in plain text: a map from names to strings. Default: none. */
  readonly args?: Readonly<Record<string, string>>;
  /** Entries of the setting secrets, for RUN --mount=type=secret,id=NAME: a list of names. Default: none. */
  readonly secrets?: readonly string[];
  /**
   * SSH agents or keys, for RUN --mount=type=ssh: a list of default, for your SSH agent, or ID=PATH, for a key.
   * Default: none.
   */
  readonly ssh?: readonly string[];
}

export interface SerfBalancerArgs {
  /** The host's port for HTTP: a whole number from 1 to 65535. Default: 8080. */
  readonly port?: number;
  /**
   * The host's address at which the balancer's ports are published: an address of the host, 0.0.0.0 for all IPv4
   * addresses, or :: for those of IPv6 as well. Default: 127.0.0.1.
   */
  readonly address?: string;
  /**
   * How many balancers there are. With 2 no request fails when they are replaced; the second takes as much memory
   * again: a whole number from 1 to 2. Default: 1.
   */
  readonly count?: number;
  /** Seconds that an app may take for an answer, or for its next part: a whole number from 1 to 86400. Default: 60. */
  readonly answerTimeout?: number;
  /** Seconds that a websocket or a TCP connection may be silent: a whole number from 1 to 86400. Default: 3600. */
  readonly idleTimeout?: number;
  /**
   * The most connections of clients at once, from which the memory follows: a whole number from 10 to 100000.
   * Default: 2000.
   */
  readonly maxConnections?: number;
  /**
   * The addresses of proxies in front of the balancer, whose X-Forwarded-For and X-Forwarded-Proto the apps get: a
   * list of IPv4 addresses and ranges, for example 10.0.0.0/8. Default: none; the balancer writes these headers
   * itself.
   */
  readonly trustedProxies?: readonly string[];
  /**
   * Where apps of guests get requests, in addition to the cluster's network: a list of IPv4 addresses and ranges, for
   * example 10.0.0.0/8. Default: nowhere else.
   */
  readonly guestNetworks?: readonly string[];
  /**
   * The host's loopback port with HAProxy's statistics, and the metrics for Prometheus at /metrics: a whole number
   * from 1 to 65535. Default: none.
   */
  readonly stats?: number;
  /**
   * The image with HAProxy, instead of the one pinned in components/apps/images/balancer/Dockerfile: an image
   * reference, for example registry.example/busybox:1.37. Default: pinned.
   */
  readonly image?: string;
  /** Whether every request is answered by a page that says so, with status 503. Default: false. */
  readonly maintenance?: boolean;
  /** Whether the balancer's log has a line for each request. Default: false. */
  readonly accessLog?: boolean;
  /** Lines of HAProxy's configuration for the requests to all apps: lines that HAProxy accepts. Default: none. */
  readonly haproxy?: string;
  /** HTTPS. Default: none. */
  readonly tls?: SerfTlsArgs;
}

export interface SerfTlsArgs {
  /** The host's port for HTTPS: a whole number from 1 to 65535. Default: 8443. */
  readonly port?: number;
  /**
   * The entry of secrets with the certificates and the private key in PEM: the name of an entry of secrets. Default:
   * none; then email must be set.
   */
  readonly certificate?: string;
  /**
   * Has certificates ordered for all other hosts, and renewed; the address is for the authority's mails: an email
   * address. Default: none are ordered.
   */
  readonly email?: string;
  /**
   * The ACME server that issues them: the URL of a directory, which begins with https://. Default:
   * https://acme-v02.api.letsencrypt.org/directory.
   */
  readonly directory?: string;
  /** Who has signed the certificate of that server: a certificate in PEM. Default: an authority that everybody knows. */
  readonly directoryRoot?: string;
  /** Whether requests by HTTP are redirected to HTTPS. Default: true. */
  readonly redirect?: boolean;
}

export interface SerfLimitsArgs {
  /** Memory in MiB: a whole number from 32 to 65536. */
  readonly memory?: number;
  /** Number of CPUs: a number from 0.1 to 64. */
  readonly cpus?: number;
}

export interface SerfHandlerArgs {
  /** Serf's events that it handles, for example `user:deploy`. Default: the usual ones of a built-in handler. */
  readonly on?: string | readonly string[];
  /** Seconds after which it is stopped: a whole number from 1 to 300. Default: 5. */
  readonly timeout?: number;
}

export interface SerfEventArgs {
  /** What handlers know it by. */
  readonly name: string;
  /** What the handlers get. Default: empty. */
  readonly payload?: string;
  /** Whether members get only the last of several with this name within 3 s. Default: false. */
  readonly coalesce?: boolean;
}
