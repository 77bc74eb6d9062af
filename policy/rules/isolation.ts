/**
 * Keeps containers away from their host and from each other: its files, addresses and namespaces. The rules list the
 * values that are known to be safe.
 */
import { BlockList, isIP } from "node:net";
import { groupLabel, roleLabel, schedulerRole, workloadLabel } from "../../lib/naming/labels.ts";
import { allowOnly, checkEach } from "./allow.ts";
import {
  containerRule,
  type Findings,
  found,
  declaredLabels,
  mapIn,
  unknownValue,
} from "./rule.ts";

/** The modes in which a container has a namespace of its own, by input. */
const privateModes = {
  pidMode: [undefined, ""],
  usernsMode: [undefined, ""],
  cgroupnsMode: [undefined, "", "private"],
  // Others can join a shareable namespace, but this rule reports them.
  ipcMode: [undefined, "", "none", "private", "shareable"],
};

const privateNetworkModes = [undefined, "", "default", "bridge", "none"];

/** Matches every spelling of the addresses that stand for all addresses of a host. */
const wildcards = new BlockList();
wildcards.addAddress("0.0.0.0");
wildcards.addAddress("::", "ipv6");

export const isolation = [
  containerRule({
    name: "no-host-folders",
    description:
      "A container mounts only named volumes, tmpfs and, read-only, the host's time zone. It mounts the engine's socket " +
      "only if it is the job scheduler without a network.",
    container: (inputs, isApp) => {
      const { mounts, volumes, networkMode } = inputs;
      // The scheduler needs the socket to start jobs, and is unreachable without a network.
      const isScheduler =
        declaredLabels(inputs).get(roleLabel) === schedulerRole && networkMode === "none";
      // A user's container has volumes for the folders of its image, which a preview does not know before the image exists.
      const awaitsImage =
        (isApp || declaredLabels(inputs).has(workloadLabel)) && volumes === unknownValue;
      return [
        ...(awaitsImage ? [] : checkEach("volumes", volumes, checkVolume)),
        ...checkEach("mounts", mounts, (mount) =>
          (isScheduler && isEngineSocket(mount)) || isTimeZone(mount)
            ? []
            : checkMount("mounts", mount),
        ),
      ];
    },
    service: ({ mounts }) => {
      const input = "taskSpec.containerSpec.mounts";
      return checkEach(input, mounts, (mount) => checkMount(input, mount));
    },
    volume: ({ inputs: { driver, driverOpts }, ignoredChanges }) => {
      // A volume that existed before the stack is used as its owner made it.
      if (ignoredChanges.includes("driverOpts")) return [];
      return [checkDriver("driver", driver), checkDriverOptions("driverOpts", driverOpts)];
    },
  }),

  containerRule({
    name: "no-open-ports",
    description:
      "No port but the balancer's is published on all addresses of the engine's host, and no other of a service.",
    container: (inputs) => [
      // A wildcard `balancer.address` is the user's explicit choice.
      ...(isBalancer(inputs) ? [] : checkEach("ports", inputs["ports"], checkPort)),
      allowOnly("publishAllPorts", inputs["publishAllPorts"], [undefined, false], "false"),
    ],
    service: (spec, { endpointSpec }) => {
      if (isBalancer(spec)) return [];
      const ports = mapIn(endpointSpec)["ports"];
      const input = "endpointSpec.ports";
      const allowed = "empty, since Swarm publishes a port on all addresses of its nodes";
      return checkEach(input, ports, (port) => [found(input, mapIn(port)["targetPort"], allowed)]);
    },
  }),

  containerRule({
    name: "host-namespaces",
    description:
      "A container shares no namespace with its host or with another container. Only the host agent is on the " +
      "network of the engine's host, if it is no service.",
    container: (inputs) => {
      const isHostAgent = declaredLabels(inputs).get(roleLabel) === "host";
      const networkModes = [...privateNetworkModes, ...(isHostAgent ? ["host"] : [])];
      return [
        allowOnly("networkMode", inputs["networkMode"], networkModes, "bridge or none"),
        ...Object.entries(privateModes).map(([input, modes]) =>
          allowOnly(input, inputs[input], modes, ["unset", ...modes.filter(Boolean)].join(" or ")),
        ),
      ];
    },
    service: (_, { taskSpec }) => {
      const networks = mapIn(taskSpec)["networksAdvanceds"];
      // The provider may report the whole list as unknown until the stack's network exists.
      if (networks === unknownValue && taskSpec !== unknownValue) return [];
      return checkEach("taskSpec.networksAdvanceds", networks, checkServiceNetwork);
    },
    // Drivers such as macvlan put containers on the host's own network.
    network: ({ inputs: { driver } }) => [
      allowOnly("driver", driver, [undefined, "bridge", "overlay"], "bridge or overlay"),
    ],
  }),
];

/** A rootless engine's socket has another path on the host, but always the default one in the container. */
function isEngineSocket(mount: unknown): boolean {
  const { source, target } = mapIn(mount);
  return String(source).endsWith(".sock") && target === "/var/run/docker.sock";
}

/** These files say nothing about the host but its time zone. */
function isTimeZone(mount: unknown): boolean {
  const { source, readOnly } = mapIn(mount);
  return (source === "/etc/localtime" || source === "/etc/timezone") && readOnly === true;
}

function checkVolume(volume: unknown): Findings {
  const { hostPath, fromContainer, volumeName = "" } = mapIn(volume);
  // Docker takes a path in place of the name for a folder of the host.
  const isName =
    volumeName === unknownValue || (typeof volumeName === "string" && /^[\w.-]*$/.test(volumeName));
  return [
    allowOnly("volumes.hostPath", hostPath, [undefined, ""], "unset"),
    allowOnly("volumes.fromContainer", fromContainer, [undefined, ""], "unset"),
    !isName && found("volumes.volumeName", volumeName, "the name of a volume"),
  ];
}

/** @param input the name of the input that holds the mounts. */
function checkMount(input: string, mount: unknown): Findings {
  const { type, source, volumeOptions } = mapIn(mount);
  const { driverName, driverOptions } = mapIn(volumeOptions);
  return [
    type !== "volume" &&
      type !== "tmpfs" &&
      found(`${input}.source`, source, "a volume or a tmpfs"),
    checkDriver(`${input}.volumeOptions.driverName`, driverName),
    checkDriverOptions(`${input}.volumeOptions.driverOptions`, driverOptions),
  ];
}

function checkDriver(input: string, driver: unknown): string | false {
  return allowOnly(input, driver, [undefined, "", "local"], "local");
}

/**
 * Docker's own volume driver mounts whatever `device` names, also a folder or a disk of the host. The message leaves out
 * the other options, which may hold a password.
 */
function checkDriverOptions(input: string, options: unknown): string | false {
  const device = mapIn(options)["device"];
  const isNfsExport = typeof device === "string" && /^[\w.-]*:\//.test(device);
  const allowed = "unset, tmpfs or an NFS export";
  return !isNfsExport && allowOnly(`${input}.device`, device, [undefined, "tmpfs"], allowed);
}

function isBalancer(labelled: Readonly<Record<string, unknown>>): boolean {
  return declaredLabels(labelled).get(groupLabel) === "balancer";
}

function checkPort(port: unknown): Findings {
  const { ip, internal } = mapIn(port);
  const family = typeof ip === "string" ? isIP(ip) : 0;
  const isOneAddress = family !== 0 && !wildcards.check(String(ip), family === 4 ? "ipv4" : "ipv6");
  const input = `ports.ip of port ${String(internal)}`;
  return [!isOneAddress && found(input, ip, "one address, such as 127.0.0.1")];
}

/** Docker also accepts a name, such as `host`, in place of the ID. */
function checkServiceNetwork(network: unknown): Findings {
  const { id, name } = mapIn(network);
  const isId = id === undefined || id === unknownValue || /^[a-z\d]{25}$/.test(id as string);
  return [
    !isId && found("taskSpec.networksAdvanceds.id", id, "the ID of an overlay network"),
    allowOnly("taskSpec.networksAdvanceds.name", name, [undefined, ""], "unset"),
  ];
}
