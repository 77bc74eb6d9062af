/** Validation rules for each topology: Swarm services, containers on several engines, or a single engine. */
import { isDeepStrictEqual } from "node:util";
import { configCommand, setAdvice, unsetAdvice } from "../output/advice.ts";
import { type App, appSettings } from "./apps/app.ts";
import type { Balancer } from "./apps/balancer.ts";
import { enginesFor } from "./engines.ts";
import { table } from "./table.ts";
import type { DeploymentFacts, Settings } from "./types.ts";
import { readAll } from "./values/kinds.ts";
import { quote, SettingsReader } from "./values/reader.ts";

/** Where members run, with the reasons why some settings do not apply and why `join: gateway` is unavailable. */
interface Topology {
  readonly name: string;
  readonly meaningless: Partial<Record<keyof typeof table, string>>;
  readonly joining?: string;
}

const noAddress = "a service's ports are published on all addresses of its nodes, so none is";

const onlyOnSwarmNetwork = {
  advertise: "members advertise their addresses on the Swarm's network",
  peers: "peers could not reach the members on the Swarm's network",
};

const services: Topology = {
  name: "swarm is services",
  meaningless: {
    ...onlyOnSwarmNetwork,
    gossipPort: noAddress,
    publishAddress: noAddress,
    metrics: "only a seed that is a container serves them",
    hostAgentIn: "the agents of the hosts are tasks of a service",
    hostAgentPort: "the agents of the hosts have addresses of their own on the cluster's network",
    rpcPort: "the agents of the hosts have loopback interfaces of their own",
    retainData: "a task's data ends with it",
    tuneKernel: "the other nodes' kernels cannot be reached from here",
    startAfterPowerLoss: "Swarm starts tasks again by itself",
  },
  joining: "whose members join the tasks of the seed's and of the hosts' service by name",
};

const noPort = "members reach each other on the cluster's network, so no port is published";
const separate =
  "the agents of the hosts are containers with addresses of their own on the cluster's network";

const severalEngines: Topology = {
  name: "engines are set",
  meaningless: {
    ...onlyOnSwarmNetwork,
    gossipPort: noPort,
    publishAddress: noPort,
    hostAgentIn: separate,
    hostAgentPort: separate,
    rpcPort: separate,
    dockerHost: "the first of them is the engine that is asked first",
    dockerCertPath: "each of them has a certPath of its own",
    tuneKernel: "the other engines' kernels cannot be reached from here",
  },
  joining: "and no host has an address on the cluster's network",
};

const noPull = "one engine does not pull the image";

const oneEngine: Topology = {
  name: "neither engines nor swarm is set",
  meaningless: {
    registry: noPull,
    registryUser: noPull,
    registryPassword: noPull,
    startAfterPowerLoss: "on one engine Docker starts all containers again by itself",
  },
};

export function topologyErrors(
  settings: Settings,
  values: Readonly<Record<string, string>>,
  isSecret: DeploymentFacts["isSecret"] = () => true,
): string[] {
  const { engines, groups, registryUser, registryPassword } = settings;
  const isServices = settings.swarm === "services";
  if (isServices && engines.length > 0) {
    return [
      "engines are set, and swarm is services, but members are either containers on these engines or services of the " +
        `Swarm; ${unsetAdvice("engines")} or ${unsetAdvice("swarm")}`,
    ];
  }
  const containerTopology = engines.length > 0 ? severalEngines : oneEngine;
  const { name: topology, meaningless, joining } = isServices ? services : containerTopology;
  return [
    ...Object.entries(meaningless)
      .filter(([key]) => values[key] && values[key] !== table[key as keyof typeof table].default)
      .map(([key, reason]) => {
        const value = /^(registryUser|registryPassword|metrics)$/.test(key)
          ? "set"
          : quote(values[key]);
        return `${key} is ${value}, but ${topology}, and ${reason}; ${unsetAdvice(key)}`;
      }),
    isMultiHost(settings) &&
      settings.registry === undefined &&
      `${topology}, but registry is not set, from which the nodes pull the image; ` +
        `${setAdvice("registry", "registry.example:5000/serf")} with your own`,
    registryUser !== undefined &&
      registryPassword === undefined &&
      "registryUser is set, but registryPassword is not; set both, or neither",
    registryUser === undefined &&
      registryPassword !== undefined &&
      "registryPassword is set, but registryUser is not; set both, or neither",
    registryPassword !== undefined &&
      !isSecret("registryPassword") &&
      "registryPassword is in plain text in the stack's configuration, where anybody who can read the file can see " +
        `it; choose another and store it encrypted with \`${configCommand("set", "--secret registryPassword")}\``,
    isServices &&
      !settings.hostAgent &&
      "hostAgent is false, but swarm is services, and commands ask the agents of the hosts; " +
        setAdvice("hostAgent", true),
    isServices &&
      groups.some(({ name }) => name === "rpc") &&
      'groups has the name "rpc", but swarm is services, whose tasks have a file rpc.json of their own; choose another name',
    ...groups
      .filter(({ on }) => !isServices && Object.keys(on).length > 0)
      .filter((group) => enginesFor(group, engines).length === 0)
      .map(
        ({ name, on }) =>
          `groups.${name}.on is ${JSON.stringify(on)}, but no engine in engines has these labels; add them to one, or remove on`,
      ),
    settings.join === "gateway" &&
      joining !== undefined &&
      `join is gateway, but ${topology}, ${joining}; ${unsetAdvice("join")}`,
  ].filter((error) => typeof error === "string");
}

/** Whether members run on several hosts: on several engines, or on the nodes of a Swarm. */
export function isMultiHost({ engines, swarm }: Pick<Settings, "engines" | "swarm">): boolean {
  return engines.length > 0 || swarm === "services";
}

// App settings that are unsupported on several hosts, each with the reason and the fix.

const unsupportedOnSeveralHosts = {
  sharedVolumes:
    "the instances run on several hosts, each with volumes of its own; remove it, and keep these files in a storage that " +
    "all hosts reach",
  ports:
    "the instances run on several hosts, and only on one engine a group has a single address to publish; remove it, and " +
    "use tcp for a TCP port",
  network:
    "only on one engine apps can have networks of their own; remove it, or give the app a stack of its own",
};

const serviceRefusal = (reason: string) =>
  `swarm is services, and ${reason}; remove it, or list the nodes in engines instead`;

const unsupportedAsServices = {
  volumes: serviceRefusal("Swarm may start a task on a node that does not have its data"),
  hostFolders: serviceRefusal("Swarm may start a task on a node that does not have the folder"),
  containerOptions: serviceRefusal("a service does not take the options of a container"),
  checkCommand: serviceRefusal("Swarm checks a task by the HEALTHCHECK of its image"),
  assets: serviceRefusal("Swarm starts the tasks before they can get files"),
  minUptime: serviceRefusal("Swarm decides when a task is running"),
  stopFirst: serviceRefusal("the new service of an app is healthy before the old one stops"),
  release: serviceRefusal("Swarm starts the instances by itself, so run the command before `up`"),
  schedule: serviceRefusal("Swarm starts a task again or never, but not on a schedule"),
  // Swarm replaces the balancers, and a balancer with an invalid configuration serves no requests.
  haproxy: serviceRefusal("HAProxy cannot check it before it replaces what runs"),
};

const emptyApp = readAll(appSettings, new SettingsReader({}));

/** Errors for app settings that the topology does not support, without the app's key prefix. */
export function appTopologyErrors(app: App, settings: Settings): string[] {
  const unsupported: Partial<Record<keyof typeof emptyApp, string>> = {
    ...(isMultiHost(settings) && unsupportedOnSeveralHosts),
    ...(settings.swarm === "services" && unsupportedAsServices),
  };
  // Without a balancer the HAProxy configuration lines are unused.
  return (Object.keys(unsupported) as (keyof typeof emptyApp)[])
    .filter((key) => key !== "haproxy" || settings.balancer)
    .filter((key) => app[key] !== false && !isDeepStrictEqual(app[key], emptyApp[key]))
    .map((key) => {
      // Commands and HAProxy lines may contain a password, and ports are no longer in their written form.
      const value = ["release", "checkCommand", "haproxy", "ports"].includes(key)
        ? "set"
        : quote(app[key]);
      return `${key} is ${value}, but ${unsupported[key]!}`;
    });
}

export function balancerTopologyErrors(balancer: Balancer, settings: Settings): string[] {
  if (!isMultiHost(settings)) return [];
  const { address, count, haproxy, stats, tls } = balancer;
  const isServices = settings.swarm === "services";
  const topology = isServices
    ? "swarm is services, where each node has a balancer"
    : "engines are set, and two balancers share the ports of one host";
  const published = "but swarm is services, whose ports are open on all addresses of their nodes";
  return [
    count !== undefined &&
      `balancer.count is ${count}, but ${topology}; ${unsetAdvice("balancer.count")}`,
    isServices &&
      tls?.authority &&
      `balancer.tls.email is ${tls.authority.email}, but swarm is services, where each node has a balancer of its own, ` +
        "and an order would be answered by another one; put a certificate into secrets, and name it in " +
        "balancer.tls.certificate",
    isServices &&
      address !== "0.0.0.0" &&
      `balancer.address is ${address}, ${published}; ` + setAdvice("balancer.address", "0.0.0.0"),
    isServices &&
      stats !== undefined &&
      `balancer.stats is ${stats}, ${published}, and the statistics are not for everybody; ` +
        unsetAdvice("balancer.stats"),
    isServices &&
      haproxy !== undefined &&
      `balancer.haproxy is set, but ${unsupportedAsServices.haproxy}`,
  ].filter((error) => typeof error === "string");
}
