/**
 * Requires least privilege for containers. The rules list the values that are known to be safe, because Docker has many
 * spellings for the unsafe ones.
 */
import { isDeepStrictEqual } from "node:util";
import { isMap } from "../../lib/system/json.ts";
import { proxyRole, roleLabel } from "../../lib/naming/labels.ts";
import { allowOnly, checkEach, requireEmpty } from "./allow.ts";
import { containerRule, type Findings, found, declaredLabels, listIn, mapIn } from "./rule.ts";

/** Source: https://docs.docker.com/engine/containers/run/#runtime-privilege-and-linux-capabilities */
const defaultCapabilities = [
  ...["AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD"],
  ...["NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"],
];

/** Docker's default runtime, and gVisor's. Others can add devices, as `nvidia` does. */
const safeRuntimes = [undefined, "", "runc", "runsc"];

const noNewPrivileges = ["no-new-privileges", "no-new-privileges=true", "no-new-privileges:true"];

/** A preview cannot tell what any other profile or label permits. */
const defaultProfiles = ["apparmor=docker-default", "apparmor:docker-default", "seccomp=builtin"];

export const hardening = [
  // Services cannot be privileged.
  containerRule({
    name: "not-privileged",
    description: "No container is privileged.",
    container: ({ privileged }) => [
      allowOnly("privileged", privileged, [undefined, false], "false"),
    ],
  }),

  containerRule({
    name: "read-only-root",
    description: "The root file system of a container is read-only, except that of an app.",
    ofApps: false,
    container: ({ readOnly }) => [allowOnly("readOnly", readOnly, [true], "true")],
    service: ({ readOnly }) => [
      allowOnly("taskSpec.containerSpec.readOnly", readOnly, [true], "true"),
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
      const isProxy = declaredLabels(inputs).get(roleLabel) === proxyRole;
      const isAllowed = isProxy && isDeepStrictEqual(adds, ["CAP_NET_ADMIN"]);
      return [
        requireAll("capabilities.drops", drops),
        !isAllowed && requireEmpty("capabilities.adds", adds),
      ];
    },
    service: ({ capDrops, capAdds }) => [
      requireAll("taskSpec.containerSpec.capDrops", capDrops),
      requireEmpty("taskSpec.containerSpec.capAdds", capAdds),
    ],
  }),

  containerRule({
    name: "app-privileges",
    description:
      "No container gets a device of the host or an unknown runtime, and no app a capability beyond those that Docker " +
      "grants by default.",
    // `no-capabilities` covers the capabilities of all other containers.
    container: (inputs, isApp) => {
      const { capabilities, gpus, runtime } = inputs;
      return [
        ...(isApp ? extraCapabilities("capabilities.adds", mapIn(capabilities)["adds"]) : []),
        ...["devices", "deviceRequests", "deviceCgroupRules"].map((input) =>
          requireEmpty(input, inputs[input]),
        ),
        allowOnly("gpus", gpus, [undefined, ""], "unset"),
        allowOnly("runtime", runtime, safeRuntimes, "unset, runc or runsc"),
      ];
    },
    // A service cannot have devices. Its runtime `plugin` would install a plugin on the nodes.
    service: ({ capAdds }, { taskSpec }, isApp) => [
      ...(isApp ? extraCapabilities("taskSpec.containerSpec.capAdds", capAdds) : []),
      allowOnly(
        "taskSpec.runtime",
        mapIn(taskSpec)["runtime"],
        [undefined, "", "container"],
        "container",
      ),
    ],
  }),

  containerRule({
    name: "no-new-privileges",
    description:
      "No program in a container gains privileges that its parent lacks, and the security profiles are Docker's own.",
    container: ({ securityOpts }) => {
      const options = listIn(securityOpts);
      const safe = [...noNewPrivileges, ...defaultProfiles];
      const allowed = "no-new-privileges=true, apparmor=docker-default or seccomp=builtin";
      return [
        !noNewPrivileges.some((option) => options.includes(option)) &&
          found("securityOpts", securityOpts, 'a list with "no-new-privileges=true"'),
        ...options.map((option, index) =>
          allowOnly(`securityOpts[${index}]`, option, safe, allowed),
        ),
      ];
    },
    // This is the provider's only equivalent of securityOpts for services.
    service: ({ privileges }) => changedPrivileges("taskSpec.containerSpec.privileges", privileges),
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
];

function requireAll(input: string, drops: unknown): string | false {
  const dropsAll = listIn(drops).some((name) => /^(CAP_)?ALL$/i.test(String(name)));
  return !dropsAll && found(input, drops, '["ALL"]');
}

function isPositive(value: unknown): boolean {
  return typeof value !== "symbol" && Number(value) > 0;
}

function extraCapabilities(input: string, adds: unknown): Findings {
  return checkEach(input, adds, (name) => [
    !defaultCapabilities.includes(String(name).replace(/^CAP_/i, "").toUpperCase()) &&
      found(`each of ${input}`, name, "a capability that Docker grants by default"),
  ]);
}

/** Every field that is set, at any depth. Even an SELinux type can lift the confinement, as `spc_t` does. */
function changedPrivileges(input: string, value: unknown): Findings {
  if (!isMap(value)) return [allowOnly(input, value, [undefined, "", false], "unset")];
  return Object.entries(value).flatMap(([key, field]) =>
    changedPrivileges(`${input}.${key}`, field),
  );
}
