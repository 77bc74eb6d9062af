// Written by `npm run generate` from lib/settings/table.ts.
import type * as pulumi from "@pulumi/pulumi";

/** The arguments of a `SerfCluster`. Most are plain values, because they determine which resources are created. */
export interface SerfClusterArgs {
  /**
   * The number of joiners, in addition to those in groups: a whole number from 0 to 1000. Default: 3, or 0 if there
   * are groups.
   */
  readonly joiners?: number;
  /** Named groups of joiners. Default: none. */
  readonly groups?: Readonly<Record<string, SerfGroupArgs>>;
  /**
   * Whether members join through the seed's address (ip), the seed's name (dns) or the host agent (gateway). Default:
   * ip.
   */
  readonly join?: "ip" | "dns" | "gateway";
  /**
   * The IPv4 subnet of the cluster's network: a private IPv4 network in CIDR notation, from /16 to /28, for example
   * 172.30.0.0/24, or auto for a free one in 10.83.0.0/16. Default: auto.
   */
  readonly subnet?: string;
  /**
   * The host port (TCP and UDP) on which the seed's gossip port is published: a whole number from 1 to 65535, or auto
   * for a free one from 23000 to 23255, or with advertise the first of advertisePorts. Default: auto.
   */
  readonly gossipPort?: number | "auto";
  /**
   * The host address on which the gossip port is published: an IPv4 address of the host. Default: 127.0.0.1, or the
   * address in advertise.
   */
  readonly publishAddress?: string;
  /**
   * The address of the Docker host at which other machines reach the members: an IPv4 address other than loopback or
   * 0.0.0.0, for example 192.0.2.10. Default: none; only the Docker host reaches them.
   */
  readonly advertise?: string;
  /**
   * The host ports (TCP and UDP) for advertised members, two for each joiner, one for the seed and one for the host
   * agent: FIRST-LAST, from 1024 to 65535. Default: 25000-25255.
   */
  readonly advertisePorts?: string;
  /**
   * Members of other stacks or of an existing cluster, which this stack joins: a list of HOST:PORT with an IPv4
   * address or a name, not loopback, for example 192.0.2.11:25000. Default: none.
   */
  readonly peers?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** Whether gossip is encrypted. Turn it off only with advertise, for peers that use no encryption. Default: true. */
  readonly encryptGossip?: boolean;
  /**
   * Whether the Docker host runs an agent that joins the cluster. Default: false, or true with services, which need
   * it.
   */
  readonly hostAgent?: boolean;
  /**
   * The host agent's gossip port (TCP and UDP), on the bridge gateway or the advertised address: a whole number from
   * 1024 to 65535. Default: 7946, or with advertise the second of advertisePorts.
   */
  readonly hostAgentPort?: number;
  /**
   * The host agent's RPC port on the loopback interface: a whole number from 1 to 65535, or auto for a free one from
   * 24000 to 24255. Default: auto.
   */
  readonly rpcPort?: number | "auto";
  /**
   * The address of the Docker engine: unix:///PATH, tcp://HOST[:PORT] or ssh://[USER@]HOST[:PORT][/SOCKET], with an
   * IPv6 HOST in brackets, or empty for the docker client's engine. Default: the docker client's engine.
   */
  readonly dockerHost?: string;
  /**
   * The directory that contains ca.pem, cert.pem and key.pem for a tcp:// engine that uses TLS: an absolute path.
   * Default: no TLS.
   */
  readonly dockerCertPath?: string;
  /**
   * The Docker engines that run the members as containers (all in one Swarm; the first must be a manager). Default:
   * none.
   */
  readonly engines?: readonly SerfEngineArgs[];
  /** The resource limits of each agent's container. Default: 128 MiB, 1 CPU. */
  readonly limits?: SerfLimitsArgs;
  /** Serf's timing profile, which sets how often agents probe and how long they wait for each other. Default: lan. */
  readonly profile?: "lan" | "wan" | "local";
  /**
   * Keys of Serf's own configuration, for all agents: a map with any of log_level, reconnect_interval,
   * reconnect_timeout, tombstone_timeout, retry_interval, broadcast_timeout, user_event_size_limit, query_size_limit,
   * query_response_size_limit, statsd_addr, statsite_addr, protocol, replay_on_join, enable_compression,
   * disable_name_resolution, disable_coordinates, validate_node_names, skip_leave_on_interrupt. Default: none.
   */
  readonly agent?: Readonly<Record<string, string | number | boolean>>;
  /** Seconds to wait for the cluster to converge: a whole number from 1 to 3600. Default: 60. */
  readonly convergenceTimeout?: number;
  /**
   * The maximum number of members that can be unavailable during an update: a whole number from 1 to 1000, all, or
   * auto for one member and then a quarter at a time, in each group with a workload or a declared event. Default:
   * auto.
   */
  readonly maxUnavailable?: number | "auto" | "all";
  /**
   * Tags to set on every member, in addition to the role tag: a map from names to strings, at most 512 bytes in
   * total. Default: none.
   */
  readonly tags?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** Event handlers, in addition to the built-in load handler. Default: none. */
  readonly handlers?: Readonly<Record<string, string | boolean | SerfHandlerArgs>>;
  /**
   * The directory that contains your own handler scripts: a relative path inside the project, for example ./handlers.
   * Default: none; only the scripts in docker/handlers are available.
   */
  readonly handlerFolder?: string;
  /** Events that each member runs, in order, before it counts as up. Default: none. */
  readonly events?: readonly SerfEventArgs[];
  /**
   * The names of agents that you run yourself, which may join the cluster but which deployments do not wait for: a
   * list of member names, in which * stands for any characters, for example monitor-*. Default: none.
   */
  readonly guests?: readonly string[];
  /** Prometheus metrics of the cluster, which the seed serves. Default: none. */
  readonly metrics?: SerfMetricsArgs;
  /** The HAProxy load balancer, which routes requests to the groups' apps. Default: none. */
  readonly balancer?: SerfBalancerArgs;
  /** The gossip encryption key (a secret): base64 of 16, 24 or 32 bytes. Default: generated with the stack. */
  readonly gossipKey?: pulumi.Input<string>;
  /** A counter that generates a new gossip key whenever you change it: a whole number from 0 to 1000000. Default: 0. */
  readonly keyRotation?: number;
  /** Whether to run the members as services across all nodes of the Docker engine's Swarm. Default: off. */
  readonly swarm?: "off" | "services";
  /**
   * The repository that the image is pushed to and that Swarm nodes pull it from: a repository with its registry's
   * host and without a tag, for example registry.example:5000/team/serf. Default: none; required with engines or
   * swarm.
   */
  readonly registry?: string;
  /** The registry username: a name. Default: no login. */
  readonly registryUser?: string;
  /** The registry password (a secret): a string. Default: no login. */
  readonly registryPassword?: pulumi.Input<string>;
  /** Whether the registry is insecure (does not use TLS). Default: false. */
  readonly registryInsecure?: boolean;
  /**
   * Whether each of the engines runs a container that mounts the Docker socket and starts the containers that Docker
   * leaves stopped after a power loss. Default: false.
   */
  readonly startAfterPowerLoss?: boolean;
  /**
   * Named secrets, which are stored encrypted and provided to apps and workloads: a map from names to strings, each
   * set with --secret. Default: none.
   */
  readonly secrets?: Readonly<Record<string, pulumi.Input<string>>>;
  /** Whether a destroy keeps the agents' data volume, and `stop --volumes` keeps all volumes. Default: false. */
  readonly retainData?: boolean;
  /** Whether to allow enlarging the kernel's neighbour table to the size that the agents need. Default: false. */
  readonly tuneKernel?: boolean;
  /** The Serf version in the image. Default: 0.11.0. */
  readonly serfVersion?: "0.11.0" | "0.10.4";
  /**
   * The image that Serf is compiled in, instead of the one pinned in docker/Dockerfile: an image reference, for
   * example registry.example/golang:1.26-alpine. Default: the pinned image.
   */
  readonly builderImage?: string;
  /**
   * The image that Serf runs in, instead of the one pinned in docker/Dockerfile: an image reference, for example
   * registry.example/busybox:1.37. Default: the pinned image.
   */
  readonly runtimeImage?: string;
}

export interface SerfGroupArgs {
  /** The number of joiners in the group: a whole number from 0 to 1000. */
  readonly count: number;
  /**
   * Tags to set on the group's members, in addition to the cluster-wide tags: a map from names to strings, at most
   * 512 bytes in total. Default: none.
   */
  readonly tags?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** Event handlers of the group's members, which add to the cluster-wide handlers or override them. Default: none. */
  readonly handlers?: Readonly<Record<string, string | boolean | SerfHandlerArgs>>;
  /**
   * Keys of Serf's own configuration, which override the cluster-wide ones: a map with any of log_level,
   * reconnect_interval, reconnect_timeout, tombstone_timeout, retry_interval, broadcast_timeout,
   * user_event_size_limit, query_size_limit, query_response_size_limit, statsd_addr, statsite_addr, protocol,
   * replay_on_join, enable_compression, disable_name_resolution, disable_coordinates, validate_node_names,
   * skip_leave_on_interrupt. Default: none.
   */
  readonly agent?: Readonly<Record<string, string | number | boolean>>;
  /** Your own program, which runs with the agent in each member's container. Default: none. */
  readonly workload?: SerfWorkloadArgs;
  /** Your own container, which runs alongside each member of the group. Default: none. */
  readonly app?: SerfAppArgs;
  /** The labels that a Docker engine or Swarm node must have to run the group's members. Default: none. */
  readonly on?: Readonly<Record<string, string>>;
  /** The Serf version in the image. Default: 0.11.0. */
  readonly serfVersion?: "0.11.0" | "0.10.4";
  /**
   * The image that Serf is compiled in, instead of the one pinned in docker/Dockerfile: an image reference, for
   * example registry.example/golang:1.26-alpine. Default: the pinned image.
   */
  readonly builderImage?: string;
  /**
   * The image that Serf runs in, instead of the one pinned in docker/Dockerfile: an image reference, for example
   * registry.example/busybox:1.37. Default: the pinned image.
   */
  readonly runtimeImage?: string;
}

export interface SerfEngineArgs {
  /**
   * The name of the Docker engine in this configuration: made of lower-case letters and digits in parts that begin
   * with a letter, joined by dashes, at most 16 characters.
   */
  readonly name: string;
  /**
   * The address of the Docker engine: unix:///PATH, tcp://HOST[:PORT] or ssh://[USER@]HOST[:PORT][/SOCKET], with an
   * IPv6 HOST in brackets.
   */
  readonly host: string;
  /**
   * The directory that contains ca.pem, cert.pem and key.pem for a tcp:// engine that uses TLS: an absolute path.
   * Default: no TLS.
   */
  readonly certPath?: string;
  /** The labels that a group's `on` is matched against. Default: none. */
  readonly labels?: Readonly<Record<string, string>>;
}

export interface SerfWorkloadArgs {
  /**
   * The image to run, either from a registry or already on the Docker engine: an image reference, for example
   * nginx:1.30. Default: none; then build must be set.
   */
  readonly image?: pulumi.Input<string>;
  /** The directory to build the image from, which contains a Dockerfile. Default: none; then image must be set. */
  readonly build?: string | SerfBuildArgs;
  /** The arguments to the entrypoint, which override the image's default command. Default: none. */
  readonly command?: readonly pulumi.Input<string>[];
  /** Environment variables, in plain text. Default: none. */
  readonly environment?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /** Environment variables that take their values from entries of the top-level secrets setting. Default: none. */
  readonly secretEnvironment?: Readonly<Record<string, string>>;
  /**
   * The user and group that the workload, the agent and the handlers run as: a name or an ID, also with a group, for
   * example 1000:1000. Default: the image's.
   */
  readonly user?: string;
  /**
   * The TCP port that the workload listens on. Without joinFirst, the member joins once that port accepts
   * connections: a whole number from 1 to 65535. Default: none; then the member joins after one second.
   */
  readonly port?: number;
  /**
   * Whether advertise also publishes port, so that the members of other stacks, and whoever else the firewall admits,
   * reach it. Default: false.
   */
  readonly advertisePort?: boolean;
  /**
   * TCP or UDP ports to publish on the Docker host, by default on 127.0.0.1, for a group of one member: a list of
   * [ADDRESS:]HOST_PORT:APP_PORT[/udp], for example 2222:22, auto:22 or 0.0.0.0:53:53/udp. Default: none.
   */
  readonly ports?: readonly string[];
  /** The memory and CPU limits of each member, for the workload and the agent together. Default: no limits. */
  readonly limits?: SerfLimitsArgs;
  /** The program to run instead of the image's entrypoint and default command. Default: none. */
  readonly entrypoint?: readonly string[];
  /**
   * A local file with lines of NAME=value to add to environment, encrypted in the state. Of several files the last
   * one wins: the path of a file, for example .env.production, or a list of them. Default: none.
   */
  readonly envFile?: string | readonly string[];
  /** Entries of the top-level secrets setting to provide as files in /run/secrets. Default: none. */
  readonly secrets?: readonly string[];
  /**
   * Local files or folders to copy into the container, at most 96.5 MB in total: a map from absolute paths to paths
   * such as ./site.conf. Default: none.
   */
  readonly files?: Readonly<Record<string, string>>;
  /** Files that each member renders from the member list, and keeps up to date. Default: none. */
  readonly templates?: Readonly<Record<string, SerfTemplateArgs>>;
  /**
   * Each member's own volumes, which persist when its container is removed: a map from names to absolute paths in the
   * container. Default: none.
   */
  readonly volumes?: Readonly<Record<string, string>>;
  /**
   * The volumes whose data the workload may start without, and the folders of its image that need not last. No volume
   * is deleted: a map from names to absolute paths in the container. Default: none.
   */
  readonly detachedVolumes?: Readonly<Record<string, string>>;
  /**
   * Further options of the container, with the names and units of the Docker provider's docker.Container: a map with
   * capabilities, cpuSet, cpuShares, devices, dns, dnsOpts, dnsSearches, gpus, groupAdds, hosts, ipcMode, privileged,
   * runtime, securityOpts, shmSize, stopSignal, sysctls, tmpfs, ulimits, workingDir. Default: none.
   */
  readonly containerOptions?: Readonly<Record<string, unknown>>;
  /**
   * Whether the member joins the cluster before its workload starts. A template that lists members implies it.
   * Default: false.
   */
  readonly joinFirst?: boolean;
  /**
   * The health check path at port, which must return a status below 400 when the workload is ready: a path that
   * begins with /, without spaces. Default: the port accepts connections.
   */
  readonly check?: string;
  /**
   * A command that runs in the container, and exits with 0 when the workload is ready. The value image stands for the
   * image's HEALTHCHECK. Default: none.
   */
  readonly checkCommand?: readonly string[];
  /**
   * Seconds for which a workload must run and pass its health checks before it is ready: a whole number from 0 to
   * 3600. Default: 5.
   */
  readonly minUptime?: number;
  /**
   * Seconds to wait for a new member's workload to become ready, and for preStopCommand and leaveCommand: a whole
   * number from 1 to 3600. Default: convergenceTimeout.
   */
  readonly startTimeout?: number;
  /**
   * Seconds to wait for the workload to exit after its stop signal: a whole number from 0 to 86400. Default: 90 with
   * a volume, also one of the image, else 10.
   */
  readonly stopTimeout?: number;
  /**
   * A command that runs in a ready member before an up replaces or removes it, for example a primary's switchover.
   * Default: none.
   */
  readonly preStopCommand?: readonly string[];
  /**
   * A command that runs in a member before a lower count or the removal of its group removes it, for example to hand
   * over its data. Default: none.
   */
  readonly leaveCommand?: readonly string[];
  /** The groups whose apps or workloads must be ready before this workload starts. Default: none. */
  readonly after?: readonly string[];
}

export interface SerfTemplateArgs {
  /**
   * The local file with the template, in the language of Go's text/template: the path of a file, for example
   * ./haproxy.cfg.tmpl.
   */
  readonly source: string;
  /**
   * A command that gets the path of a new file as its last argument, and exits with 0 if the file may be used.
   * Default: none.
   */
  readonly check?: string | readonly string[];
  /**
   * What makes the workload read a changed file, either a command or one of the signals SIGHUP, SIGQUIT, SIGUSR1,
   * SIGUSR2, SIGWINCH. With restart, an edit of the template replaces the members. Default: none.
   */
  readonly reload?: string | readonly string[];
  /** Whether the file is left alone once it is written, for a program that keeps its state there. Default: false. */
  readonly once?: boolean;
}

export interface SerfAppArgs {
  /**
   * The image to run, either from a registry or already on the Docker engine: an image reference, for example
   * nginx:1.30. Default: none; then build or container must be set.
   */
  readonly image?: pulumi.Input<string>;
  /**
   * The directory to build the image from, which contains a Dockerfile. Default: none; then image or container must
   * be set.
   */
  readonly build?: string | SerfBuildArgs;
  /**
   * The name, on the cluster's network, of your own containers that serve as the app: the name or a network alias of
   * containers, for example api. Default: none; then image or build must be set.
   */
  readonly container?: string;
  /**
   * The port that the app listens on: a whole number from 1 to 65535. Default: none; then it is a worker, which gets
   * no requests.
   */
  readonly port?: number;
  /**
   * The health check path, which must return a status below 400 when the app is ready for requests: a path that
   * begins with /, without spaces. Default: the port accepts connections.
   */
  readonly check?: string;
  /**
   * A command that runs in the container, and exits with 0 when the app is healthy. Default: the image's HEALTHCHECK,
   * unless check is set.
   */
  readonly checkCommand?: readonly string[];
  /**
   * The host name that the balancer routes to the app: a host name, for example shop.example.com, or *.example.com
   * for all below one, or a list of them. Default: any.
   */
  readonly host?: string | readonly string[];
  /** Whether to redirect requests for the app's other host names to the first one. Default: false. */
  readonly redirect?: boolean;
  /**
   * The path prefix that the balancer routes to the app: a path that begins with /, of letters, digits and characters
   * of . _ ~ / -. Default: any.
   */
  readonly path?: string;
  /** Whether to strip the path prefix before forwarding requests to the app. Default: false. */
  readonly stripPath?: boolean;
  /** Custom HAProxy configuration lines for requests to this app: lines that HAProxy accepts. Default: none. */
  readonly haproxy?: string;
  /**
   * The balancer's TCP port for a non-HTTP app: a whole number from 1 to 65535, or auto for a free one from 26000 to
   * 26999. Default: none; then it speaks HTTP.
   */
  readonly tcp?: number | "auto";
  /**
   * Further TCP or UDP ports to publish on the Docker host, by default on 127.0.0.1. They bypass the balancer: a list
   * of [ADDRESS:]HOST_PORT:APP_PORT[/udp], for example 2222:22, auto:22 or 0.0.0.0:53:53/udp. Default: none.
   */
  readonly ports?: readonly string[];
  /** Whether the app is reachable only by other apps, even though it has a health check. Default: false. */
  readonly internal?: boolean;
  /**
   * Further names, in addition to the group's, by which other containers reach the app: a list of names, each of up
   * to 63 letters, digits, dots, dashes and underscores. Default: none.
   */
  readonly aliases?: readonly string[];
  /** The groups whose apps or workloads must be ready before this app starts. Default: none. */
  readonly after?: readonly string[];
  /** The program to run instead of the image's entrypoint and default command. Default: none. */
  readonly entrypoint?: readonly string[];
  /** The arguments to the entrypoint, which override the image's default command. Default: none. */
  readonly command?: readonly pulumi.Input<string>[];
  /**
   * A command that runs once per cluster before the new instances start, such as a database migration. It is passed
   * as arguments to the entrypoint. Default: none.
   */
  readonly release?: readonly string[];
  /** Seconds to wait for the release command to finish: a whole number from 1 to 86400. Default: 600. */
  readonly releaseTimeout?: number;
  /** Environment variables, in plain text. Default: none. */
  readonly environment?: pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>;
  /**
   * A local file with lines of NAME=value to add to environment, encrypted in the state. Of several files the last
   * one wins: the path of a file, for example .env.production, or a list of them. Default: none.
   */
  readonly envFile?: string | readonly string[];
  /** Environment variables that take their values from entries of the top-level secrets setting. Default: none. */
  readonly secretEnvironment?: Readonly<Record<string, string>>;
  /** Entries of the top-level secrets setting to provide as files in /run/secrets. Default: none. */
  readonly secrets?: readonly string[];
  /**
   * Local files or folders to copy into the container, at most 96.5 MB in total: a map from absolute paths to paths
   * such as ./site.conf. Default: none.
   */
  readonly files?: Readonly<Record<string, string>>;
  /**
   * Per-instance volumes, which persist when the container is removed: a map from names to absolute paths in the
   * container. Default: none.
   */
  readonly volumes?: Readonly<Record<string, string>>;
  /**
   * Volumes shared by all instances and the release command. During a release, old and new instances use them at the
   * same time. The name GROUP/NAME mounts a shared volume of another group: a map from names to absolute paths in the
   * container. Default: none.
   */
  readonly sharedVolumes?: Readonly<Record<string, string>>;
  /**
   * The volumes and host folders whose data the app may start without, and the folders of its image that need not
   * last. No volume is deleted: a map from names to absolute paths in the container. Default: none.
   */
  readonly detachedVolumes?: Readonly<Record<string, string>>;
  /**
   * Folders or files of the Docker host to mount into the container: a map from absolute paths in the container to
   * absolute paths on the host, with :ro at the end for read-only. Default: none.
   */
  readonly hostFolders?: Readonly<Record<string, string>>;
  /**
   * A directory of files with content-hashed names. The previous version's files are also served: an absolute path
   * below /. Default: none.
   */
  readonly assets?: string;
  /**
   * The name of an isolated network, shared only with the balancer and other apps that specify the same name:
   * lower-case letters, digits and dashes, beginning with a letter, at most 16 characters. Default: the cluster's,
   * with all members and apps.
   */
  readonly network?: string;
  /** The memory and CPU limits of each instance. Default: no limits. */
  readonly limits?: SerfLimitsArgs;
  /**
   * The user and group that the app runs as: a name or an ID, also with a group, for example 1000:1000. Default: the
   * image's.
   */
  readonly user?: string;
  /** Whether to run a small init process that forwards signals and reaps zombie processes. Default: false. */
  readonly init?: boolean;
  /**
   * Further options of the container, with the names and units of the Docker provider's docker.Container: a map with
   * capabilities, cpuSet, cpuShares, devices, dns, dnsOpts, dnsSearches, gpus, groupAdds, hosts, ipcMode, pidMode,
   * privileged, readOnly, runtime, securityOpts, shmSize, stopSignal, sysctls, tmpfs, ulimits, workingDir. Default:
   * none.
   */
  readonly containerOptions?: Readonly<Record<string, unknown>>;
  /**
   * Whether to stop an instance before starting its replacement, so that the two never run at the same time. Default:
   * true for a single instance that has a VOLUME of its image in sharedVolumes or hostFolders.
   */
  readonly stopFirst?: boolean;
  /**
   * A cron schedule. The app runs once per cluster at each scheduled time, instead of continuously: the five fields
   * of a crontab, minute, hour, day, month and weekday, for example 0 3 * * MON-FRI, or a shortcut such as @daily.
   * Default: none; then it runs all the time.
   */
  readonly schedule?: string;
  /** The time zone of the schedule: the name of a time zone, for example Europe/Berlin. Default: UTC. */
  readonly timeZone?: string;
  /** Seconds that a scheduled run may take before it is stopped: a whole number from 1 to 604800. Default: no limit. */
  readonly runTimeout?: number;
  /** Seconds to wait for a new instance to pass its health check: a whole number from 1 to 3600. Default: 60. */
  readonly startTimeout?: number;
  /**
   * Seconds for which a new instance must run and pass its health checks before it is accepted: a whole number from 0
   * to 3600. Default: 5 for a worker, 0 for an app with a port.
   */
  readonly minUptime?: number;
  /**
   * Seconds to wait for an instance to finish in-flight requests, and then again for it to exit: a whole number from
   * 0 to 86400. Default: 10.
   */
  readonly stopTimeout?: number;
}

export interface SerfBuildArgs {
  /**
   * The build context, which is the directory that the build can read: the path of a folder, for example ./web,
   * ../web, /srv/web or ~/web.
   */
  readonly context: string;
  /**
   * The path of the Dockerfile, relative to the build context: a path below the folder, for example Dockerfile.prod.
   * Default: Dockerfile.
   */
  readonly dockerfile?: string;
  /** The target stage of the Dockerfile to build: the name of a stage. Default: the last one. */
  readonly target?: string;
  /** Build arguments, in plain text. Default: none. */
  readonly args?: Readonly<Record<string, string>>;
  /** Whether to rebuild with docker build --pull when a tag in the Dockerfile's FROM has moved. Default: false. */
  readonly pull?: boolean;
  /** Entries of the top-level secrets setting to expose to RUN --mount=type=secret,id=NAME. Default: none. */
  readonly secrets?: readonly string[];
  /**
   * SSH agents or keys to expose to RUN --mount=type=ssh: a list of default, for your SSH agent, or ID=PATH, for a
   * key. Default: none.
   */
  readonly ssh?: readonly string[];
}

export interface SerfBalancerArgs {
  /**
   * The host port for HTTP: a whole number from 1 to 65535, or auto for a free one from 26000 to 26999. Default:
   * 8080.
   */
  readonly port?: number | "auto";
  /**
   * The host address on which the balancer's ports are published: an address of the host, 0.0.0.0 for all IPv4
   * addresses, or :: for those of IPv6 as well. Default: 127.0.0.1.
   */
  readonly address?: string;
  /**
   * The number of balancers. Two balancers can be replaced without downtime, but use twice the memory: a whole number
   * from 1 to 2. Default: 1.
   */
  readonly count?: number;
  /**
   * Seconds to wait for an app's response, or for the next part of the response: a whole number from 1 to 86400.
   * Default: 60.
   */
  readonly answerTimeout?: number;
  /** Seconds that a WebSocket or TCP connection may be idle: a whole number from 1 to 86400. Default: 3600. */
  readonly idleTimeout?: number;
  /**
   * The maximum number of concurrent client connections, which determines the balancer's memory limit: a whole number
   * from 10 to 100000. Default: 2000.
   */
  readonly maxConnections?: number;
  /**
   * The addresses of proxies in front of the balancer whose X-Forwarded-For and X-Forwarded-Proto headers are passed
   * to the apps: a list of IPv4 addresses and ranges, for example 10.0.0.0/8, or host for the Docker host. Default:
   * none; the balancer writes these headers itself.
   */
  readonly trustedProxies?: readonly string[];
  /**
   * The networks in which guests' apps may receive requests, in addition to the cluster's network: a list of IPv4
   * addresses and ranges, for example 10.0.0.0/8. Default: none; only the cluster's network.
   */
  readonly guestNetworks?: readonly string[];
  /**
   * The loopback port on the host that serves HAProxy statistics, and Prometheus metrics at /metrics: a whole number
   * from 1 to 65535. Default: none.
   */
  readonly stats?: number;
  /**
   * The HAProxy image, instead of the one pinned in docker/balancer/Dockerfile: an image reference, for example
   * registry.example/haproxy:3.2-alpine. Default: the pinned image.
   */
  readonly image?: string;
  /** Whether to respond to every request with a maintenance page and status 503. Default: false. */
  readonly maintenance?: boolean;
  /** Whether the balancer logs each request. Default: false. */
  readonly accessLog?: boolean;
  /** Custom HAProxy configuration lines for requests to all apps: lines that HAProxy accepts. Default: none. */
  readonly haproxy?: string;
  /** The HTTPS settings. Default: none. */
  readonly tls?: SerfTlsArgs;
}

export interface SerfTlsArgs {
  /**
   * The host port for HTTPS: a whole number from 1 to 65535, or auto for a free one from 26000 to 26999. Default:
   * 8443.
   */
  readonly port?: number | "auto";
  /**
   * The entry of the secrets setting that contains the certificates and the private key in PEM format: the name of an
   * entry of secrets. Default: none; then email must be set.
   */
  readonly certificate?: string;
  /**
   * The address for the certificate authority's emails. If set, certificates are ordered and renewed for all hosts
   * that the certificate setting does not cover: an email address. Default: none; then no certificates are ordered.
   */
  readonly email?: string;
  /**
   * The ACME server that issues the certificates: the URL of a directory, which begins with https://. Default:
   * https://acme-v02.api.letsencrypt.org/directory.
   */
  readonly directory?: string;
  /**
   * The certificate authority that signed the ACME server's own certificate: a certificate in PEM. Default: the
   * publicly trusted authorities.
   */
  readonly directoryRoot?: string;
  /** Whether to redirect HTTP requests to HTTPS. Default: true. */
  readonly redirect?: boolean;
}

export interface SerfMetricsArgs {
  /** The host port that serves /metrics, for example 9746: a whole number from 1 to 65535. */
  readonly port: number;
  /**
   * The host address on which the metrics are published, without authentication: an IPv4 address of the host.
   * Default: 127.0.0.1.
   */
  readonly address?: string;
}

export interface SerfLimitsArgs {
  /** The memory limit in MiB: a whole number from 32 to 65536. */
  readonly memory?: number;
  /** The CPU limit, as a number of CPUs: a number from 0.1 to 64. */
  readonly cpus?: number;
}

export interface SerfHandlerArgs {
  /**
   * The Serf events that trigger the handler, for example `user:deploy`. Default: the usual ones of a built-in
   * handler.
   */
  readonly on?: string | readonly string[];
  /** Seconds that the handler may run before it is stopped: a whole number from 1 to 300. Default: 5. */
  readonly timeout?: number;
}

export interface SerfEventArgs {
  /** The event name that handlers match on. */
  readonly name: string;
  /** The payload that is passed to the handlers. Default: empty. */
  readonly payload?: string;
  /** The payload for the first member of each group that has two or more. Default: the same as for the others. */
  readonly canary?: string;
  /** Whether members receive only the last of several events with this name sent within 3 seconds. Default: false. */
  readonly coalesce?: boolean;
}
