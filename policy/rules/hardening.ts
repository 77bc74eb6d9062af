/** Requires least privilege and minimal network exposure for containers. */
import { isDeepStrictEqual } from "node:util";
import {
  schedulerRole,
  groupLabel,
  isWorkloadRole,
  proxyRole,
  roleLabel,
} from "../../lib/naming/labels.ts";
import { containerRule, type Findings, found, labelsIn, listIn, mapIn } from "./rule.ts";

/** The wildcard addresses of a host. The first is the provider's default. */
const allAddresses: readonly unknown[] = ["0.0.0.0", "::", "", undefined];

/** Source: https://docs.docker.com/engine/containers/run/#runtime-privilege-and-linux-capabilities */
const defaultCapabilities = [
  ...["AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD"],
  ...["NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"],
];

/** A rootless engine's socket has another path on the host, but always the default one in the container. */
function isEngineSocket(mount: unknown): boolean {
  const { source, target } = mapIn(mount);
  return String(source).endsWith(".sock") && target === "/var/run/docker.sock";
}

export const hardening = [
  // Services cannot be privileged.
  containerRule({
    name: "not-privileged",
    description: "No container is privileged.",
    container: ({ privileged }) => [
      privileged !== undefined && privileged !== false && found("privileged", privileged, "false"),
    ],
  }),

  containerRule({
    name: "read-only-root",
    description: "The root file system of a container is read-only, except that of an app.",
    ofApps: false,
    container: ({ readOnly }) => [readOnly !== true && found("readOnly", readOnly, "true")],
    service: ({ readOnly }) => [
      readOnly !== true && found("taskSpec.containerSpec.readOnly", readOnly, "true"),
    ],
  }),

  containerRule({
    name: "no-capabilities",
    description:
      "A container has none of the kernel's capabilities, except that of an app, and NET_ADMIN for a group's proxy.",
    ofApps: false,
    container: (inputs) => {
      const { drops, adds } = mapIn(inputs["capabilities"]);
      // The proxy sets NAT rules, which concern only its own network namespace.
      const isProxy = labelsIn(inputs).get(roleLabel) === proxyRole;
      const isAllowed = isProxy && isDeepStrictEqual(adds, ["CAP_NET_ADMIN"]);
      return capabilityViolations(
        "capabilities.drops",
        drops,
        "capabilities.adds",
        isAllowed ? [] : adds,
      );
    },
    service: ({ capDrops, capAdds }) => {
      const spec = "taskSpec.containerSpec";
      return capabilityViolations(`${spec}.capDrops`, capDrops, `${spec}.capAdds`, capAdds);
    },
  }),

  // The service of an app has no such options.
  containerRule({
    name: "app-privileges",
    description:
      "No container gets a device of the host, and no app a capability beyond those that Docker grants by default.",
    container: (inputs) => {
      const { adds } = mapIn(inputs["capabilities"]);
      const isApp = isWorkloadRole(String(labelsIn(inputs).get(roleLabel)));
      const extra = listIn(adds).filter(
        (name) => !defaultCapabilities.includes(String(name).replace(/^CAP_/i, "").toUpperCase()),
      );
      const devices = listIn(inputs["devices"]).map((device) => mapIn(device)["hostPath"]);
      return [
        isApp &&
          extra.length > 0 &&
          found("capabilities.adds", extra, "those that Docker grants by default"),
        devices.length > 0 && found("devices", devices, "none"),
      ];
    },
  }),

  containerRule({
    name: "no-new-privileges",
    description:
      "No program in a container gains privileges that its parent lacks, and no security profile is off.",
    container: ({ securityOpts }) => {
      const options = listIn(securityOpts).map(String);
      const isSet = options.some((option) => /^no-new-privileges([=:]true)?$/.test(option));
      const isOff = options.some((option) => /^no-new-privileges[=:]false$/.test(option));
      const unconfined = options.filter((option) => /[=:]unconfined$/.test(option));
      return [
        (!isSet || isOff) && found("securityOpts", securityOpts, '["no-new-privileges=true"]'),
        unconfined.length > 0 && found("securityOpts", unconfined, "a profile, or Docker's own"),
      ];
    },
    // This is the provider's only equivalent of securityOpts for services.
    service: ({ privileges }) => {
      const { disable } = mapIn(mapIn(privileges)["seLinuxContext"]);
      const input = "taskSpec.containerSpec.privileges.seLinuxContext.disable";
      return [disable !== undefined && disable !== false && found(input, disable, "false")];
    },
  }),

  containerRule({
    name: "limits",
    description:
      "A container has a limit of memory, without swap unless it is a service's, and of CPUs, except that of an app.",
    ofApps: false,
    container: ({ memory, memorySwap, cpus, cpuQuota }) => {
      const hasCpuLimit = [cpus, cpuQuota].some(isPositive);
      const hasMemoryLimit = typeof memory === "number" && isPositive(memory);
      return [
        !hasMemoryLimit && found("memory", memory, "a number of MiB"),
        hasMemoryLimit &&
          memorySwap !== memory &&
          found("memorySwap", memorySwap, "that of memory"),
        !hasCpuLimit && found("cpuQuota", cpuQuota, "a time in each cpuPeriod, or set cpus"),
      ];
    },
    // The provider cannot limit the swap of services.
    service: (_, { taskSpec }) => {
      const { memoryBytes, nanoCpus } = mapIn(mapIn(mapIn(taskSpec)["resources"])["limits"]);
      const input = "taskSpec.resources.limits";
      const allowedCpus = "a number, 1000000000 for one CPU";
      return [
        !isPositive(memoryBytes) && found(`${input}.memoryBytes`, memoryBytes, "a number of bytes"),
        !isPositive(nanoCpus) && found(`${input}.nanoCpus`, nanoCpus, allowedCpus),
      ];
    },
  }),

  containerRule({
    name: "no-host-folders",
    description:
      "No folder of the engine's host is mounted into a container, and its socket only into the scheduler without a network.",
    container: (inputs) => {
      // The scheduler needs the socket to start jobs, and is unreachable without a network.
      const isScheduler =
        labelsIn(inputs).get(roleLabel) === schedulerRole && inputs["networkMode"] === "none";
      const paths = listIn(inputs["volumes"]).map((volume) => mapIn(volume)["hostPath"]);
      const mounts = listIn(inputs["mounts"]).filter(
        (mount) => !isScheduler || !isEngineSocket(mount),
      );
      return [
        ...paths.map(
          (path) => path !== undefined && found("volumes.hostPath", path, "volumes.volumeName"),
        ),
        ...mountViolations("mounts", mounts),
      ];
    },
    service: ({ mounts }) => mountViolations("taskSpec.containerSpec.mounts", mounts),
  }),

  containerRule({
    name: "no-open-ports",
    description:
      "No port but the balancer's is published on all addresses of the engine's host, and no other of a service.",
    container: (inputs) => [
      ...listIn(inputs["ports"]).map((port) => {
        const { ip, internal } = mapIn(port);
        // A wildcard `balancer.address` is the user's explicit choice.
        if (labelsIn(inputs).get(groupLabel) === "balancer") return false;
        const where = `ports.ip of port ${String(internal)}`;
        return allAddresses.includes(ip) && found(where, ip, "one address, such as 127.0.0.1");
      }),
      inputs["publishAllPorts"] === true && found("publishAllPorts", true, "false"),
    ],
    service: (spec, { endpointSpec }) => {
      if (labelsIn(spec).get(groupLabel) === "balancer") return [];
      const { ports = [] } = mapIn(endpointSpec);
      if (Array.isArray(ports) && ports.length === 0) return [];
      const shown = Array.isArray(ports) ? ports.map((port) => mapIn(port)["targetPort"]) : ports;
      const allowed = "none, since Swarm publishes a port on all addresses of its nodes";
      return [found("endpointSpec.ports", shown, allowed)];
    },
  }),

  containerRule({
    name: "host-namespaces",
    description:
      "Only the host's agent is on the network of the engine's host, if it is no service, and no container sees its " +
      "processes.",
    container: (inputs) => {
      const { networkMode, pidMode, ipcMode, usernsMode } = inputs;
      const isHostAgent = labelsIn(inputs).get(roleLabel) === "host";
      return [
        networkMode === "host" &&
          !isHostAgent &&
          found("networkMode", networkMode, "bridge, for any but the host's agent"),
        ...Object.entries({ pidMode, ipcMode, usernsMode }).map(
          ([input, mode]) => mode === "host" && found(input, mode, "the container's own"),
        ),
      ];
    },
    service: (_, { taskSpec }) =>
      listIn(mapIn(taskSpec)["networksAdvanceds"]).flatMap((network) =>
        ["id", "name"].map((key) => {
          const value = mapIn(network)[key];
          const input = `taskSpec.networksAdvanceds.${key}`;
          return value === "host" && found(input, value, "an overlay network");
        }),
      ),
  }),
];

/** Validates the dropped and added capabilities. The input names are used in the messages. */
function capabilityViolations(
  dropsInput: string,
  drops: unknown,
  addsInput: string,
  adds: unknown,
) {
  const dropsAll = listIn(drops).some((name) => /^(CAP_)?ALL$/i.test(String(name)));
  const addsNone = adds === undefined || (Array.isArray(adds) && adds.length === 0);
  return [
    !dropsAll && found(dropsInput, drops, '["ALL"]'),
    !addsNone && found(addsInput, adds, "none"),
  ];
}

function isPositive(value: unknown): boolean {
  return typeof value !== "symbol" && Number(value) > 0;
}

/** @param input the name of the input that holds the mounts. */
function mountViolations(input: string, mounts: unknown): Findings {
  return listIn(mounts).flatMap((mount) => {
    const { type, source, volumeOptions } = mapIn(mount);
    // Docker's own volume driver mounts the folder that is named by this option.
    const { device } = mapIn(mapIn(volumeOptions)["driverOptions"]);
    return [
      type !== "volume" &&
        type !== "tmpfs" &&
        found(`${input}.source`, source, "type volume or tmpfs"),
      String(device).startsWith("/") &&
        found(`${input}.volumeOptions.driverOptions.device`, device, "no path of a host"),
    ];
  });
}
