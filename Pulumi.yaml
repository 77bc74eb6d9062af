name: serf
description: A HashiCorp Serf cluster on a Docker host
runtime:
  name: nodejs
  options:
    # Node.js runs the TypeScript itself, which halves the time of a preview.
    typescript: false
    # Spares each run what the SDK loads and this program does not need.
    nodeargs: --import=./lib/host/preload.mjs
main: index.ts
# None has a type: Pulumi would refuse another one by the key alone, also a map that is given as JSON,
# while the program says what it received, what is allowed, and every other error at once.
config:
  extends:
    description: "A file with settings that several stacks share, into which the stack's own are merged: the path of a file in the form of a stack's, for example ./common.yaml. Default: none."
    default: ""
  joiners:
    description: "The number of joiners, in addition to those in groups: a whole number from 0 to 1000. Default: 3, or 0 if there are groups."
    default: ""
  groups:
    description: "Named groups of joiners: a map from names to count, tags, handlers, agent, workload, app, on, serfVersion, builderImage and runtimeImage."
    default: {}
  join:
    description: "Whether members join through the seed's address (ip), the seed's name (dns) or the host agent (gateway): one of ip, dns, gateway."
    default: ip
  subnet:
    description: "The IPv4 subnet of the cluster's network: a private IPv4 network in CIDR notation, from /16 to /28, for example 172.30.0.0/24, or auto for a free one in 10.83.0.0/16."
    default: auto
  gossipPort:
    description: "The host port (TCP and UDP) on which the seed's gossip port is published: a whole number from 1 to 65535, or auto for a free one from 23000 to 23255, or with advertise the first of advertisePorts."
    default: auto
  publishAddress:
    description: "The host address on which the gossip port is published: an IPv4 address of the host. Default: 127.0.0.1, or the address in advertise."
    default: 127.0.0.1
  advertise:
    description: "The address of the Docker host at which other machines reach the members: an IPv4 address other than loopback or 0.0.0.0, for example 192.0.2.10. Default: none; only the Docker host reaches them."
    default: ""
  advertisePorts:
    description: "The host ports (TCP and UDP) for advertised members, two for each joiner, one for the seed and one for the host agent: FIRST-LAST, from 1024 to 65535."
    default: 25000-25255
  peers:
    description: "Members of other stacks or of an existing cluster, which this stack joins: a list of HOST:PORT with an IPv4 address or a name, not loopback, for example 192.0.2.11:25000."
    default: []
  encryptGossip:
    description: "Whether gossip is encrypted. Turn it off only with advertise, for peers that use no encryption: true or false."
    default: "true"
  hostAgent:
    description: "Whether the Docker host runs an agent that joins the cluster: true or false."
    default: "true"
  hostAgentIn:
    description: "Where the host agent runs: one of auto, process, container. Default: a process if the engine is on this Linux host, else a container; also a container in a new stack with advertise, or on a self-hosted GitHub runner."
    default: auto
  hostAgentPort:
    description: "The host agent's gossip port (TCP and UDP), on the bridge gateway or the advertised address: a whole number from 1024 to 65535. Default: 7946, or with advertise the second of advertisePorts."
    default: "7946"
  rpcPort:
    description: "The host agent's RPC port on the loopback interface: a whole number from 1 to 65535, or auto for a free one from 24000 to 24255."
    default: auto
  dockerHost:
    description: "The address of the Docker engine: unix:///PATH, tcp://HOST[:PORT] or ssh://[USER@]HOST[:PORT][/SOCKET], with an IPv6 HOST in brackets, or empty for the docker client's engine. Default: the docker client's engine."
    default: ""
  dockerCertPath:
    description: "The directory that contains ca.pem, cert.pem and key.pem for a tcp:// engine that uses TLS: an absolute path. Default: no TLS."
    default: ""
  engines:
    description: "The Docker engines that run the members as containers (all in one Swarm; the first must be a manager): a list of maps with name, host, certPath and labels."
    default: []
  limits:
    description: "The resource limits of each agent's container: a map with memory, a whole number from 32 to 65536 MiB, and cpus, a number from 0.1 to 64. Default: 128 MiB, 1 CPU."
    default: {}
  profile:
    description: "Serf's timing profile, which sets how often agents probe and how long they wait for each other: one of lan, wan, local."
    default: lan
  agent:
    description: "Keys of Serf's own configuration, for all agents: a map with any of log_level, reconnect_interval, reconnect_timeout, tombstone_timeout, retry_interval, broadcast_timeout, user_event_size_limit, query_size_limit, query_response_size_limit, statsd_addr, statsite_addr, protocol, replay_on_join, enable_compression, disable_name_resolution, disable_coordinates, validate_node_names, skip_leave_on_interrupt."
    default: {}
  convergenceTimeout:
    description: "Seconds to wait for the cluster to converge: a whole number from 1 to 3600."
    default: "60"
  maxUnavailable:
    description: "The maximum number of members that can be unavailable during an update: a whole number from 1 to 1000, all, or auto for one member and then a quarter at a time, in each group with a workload or a declared event."
    default: auto
  tags:
    description: "Tags to set on every member, in addition to the role tag: a map from names to strings, at most 512 bytes in total."
    default: {}
  handlers:
    description: "Event handlers, in addition to the built-in load handler: a map from scripts to the events that they handle."
    default: {}
  handlerFolder:
    description: "The directory that contains your own handler scripts: a relative path inside the project, for example ./handlers. Default: none; only the scripts in docker/handlers are available."
    default: ""
  events:
    description: "Events that each member runs, in order, before it counts as up: a list of maps with name, payload, canary and coalesce."
    default: []
  guests:
    description: "The names of agents that you run yourself, which may join the cluster but which deployments do not wait for: a list of member names, in which * stands for any characters, for example monitor-*."
    default: []
  metrics:
    description: "Prometheus metrics of the cluster, which the seed serves: a map with port and address. Default: none."
    default: {}
  balancer:
    description: "The HAProxy load balancer, which routes requests to the groups' apps: a map with port, address, tls and the other balancer settings. Default: none."
    default: {}
  gossipKey:
    description: "The gossip encryption key (a secret): base64 of 16, 24 or 32 bytes. Default: generated with the stack."
    default: ""
  keyRotation:
    description: "A counter that generates a new gossip key whenever you change it: a whole number from 0 to 1000000."
    default: "0"
  swarm:
    description: "Whether to run the members as services across all nodes of the Docker engine's Swarm: one of off, services."
    default: off
  registry:
    description: "The repository that the image is pushed to and that Swarm nodes pull it from: a repository with its registry's host and without a tag, for example registry.example:5000/team/serf. Default: none; required with engines or swarm."
    default: ""
  registryUser:
    description: "The registry username: a name. Default: no login."
    default: ""
  registryPassword:
    description: "The registry password (a secret): a string. Default: no login."
    default: ""
  registryInsecure:
    description: "Whether the registry is insecure (does not use TLS): true or false."
    default: "false"
  startAfterPowerLoss:
    description: "Whether each of the engines runs a container that mounts the Docker socket and starts the containers that Docker leaves stopped after a power loss: true or false."
    default: "false"
  secrets:
    description: "Named secrets, which are stored encrypted and provided to apps and workloads: a map from names to strings, each set with --secret."
    default: {}
  requireGossipKey:
    description: "Whether to require an explicit gossipKey instead of generating one: true or false."
    default: "false"
  protect:
    description: "Whether to protect the stack from being destroyed: true or false."
    default: "false"
  retainData:
    description: "Whether a destroy keeps the agents' data volume, and `stop --volumes` keeps all volumes: true or false."
    default: "false"
  owner:
    description: "The owner of the stack, as shown by `npm run stacks`: at most 64 letters, digits, spaces and characters of . _ @ + -. Default: the user who first deployed the stack."
    default: ""
  ttl:
    description: "The age, measured from creation, after which `npm run stacks -- --prune` destroys the stack: a whole number of minutes, hours or days, for example 90m, 8h or 3d. Default: never."
    default: ""
  deployOn:
    description: "Whether the GitHub workflows deploy the stack after each merge, or wait until a person approves its plan: one of merge, approval."
    default: merge
  importedFrom:
    description: "The Compose project that the stack replaces. `up` and `status` warn while its containers run or can start again: a Compose project's name, of lower-case letters, digits, dashes and underscores. Default: none."
    default: ""
  tuneKernel:
    description: "Whether to allow enlarging the kernel's neighbour table to the size that the agents need: true or false."
    default: "false"
  serfVersion:
    description: "The Serf version in the image: one of 0.11.0, 0.10.4."
    default: 0.11.0
  builderImage:
    description: "The image that Serf is compiled in, instead of the one pinned in docker/Dockerfile: an image reference, for example registry.example/golang:1.26-alpine. Default: the pinned image."
    default: ""
  runtimeImage:
    description: "The image that Serf runs in, instead of the one pinned in docker/Dockerfile: an image reference, for example registry.example/busybox:1.37. Default: the pinned image."
    default: ""
  pulumi:autonaming:
    value:
      providers:
        docker:
          pattern: ${project}-${stack}-${name}-${hex(7)}
          resources:
            docker:index/service:Service:
              pattern: ${name}-${hex(7)}
