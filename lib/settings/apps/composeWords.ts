/** What to write instead of a key of Docker Compose. */
import { composeAdvice } from "../program/composeWords.ts";

/** Compose's keys for which `containerOptions` has an option, with the provider's name of that option. */
export const composeOptions = {
  cap_add: "capabilities",
  cap_drop: "capabilities",
  cpu_shares: "cpuShares",
  cpuset: "cpuSet",
  devices: "devices",
  dns: "dns",
  dns_opt: "dnsOpts",
  dns_search: "dnsSearches",
  extra_hosts: "hosts",
  group_add: "groupAdds",
  ipc: "ipcMode",
  pid: "pidMode",
  privileged: "privileged",
  read_only: "readOnly",
  runtime: "runtime",
  security_opt: "securityOpts",
  shm_size: "shmSize",
  stop_signal: "stopSignal",
  sysctls: "sysctls",
  tmpfs: "tmpfs",
  ulimits: "ulimits",
  working_dir: "workingDir",
} as const;

/** Advice for keys that are not settings of an app, as the end of a sentence. */
export const insteadOfKey: ReadonlyMap<string, string> = new Map([
  ...composeAdvice,
  ["container_name", "use `aliases`"],
  ["hostname", "use `aliases`"],
  ["links", "use `after`; other apps are reached by their groups' names"],
  ["networks", "use `network`"],
  ["volumes_from", "use `sharedVolumes` with the name GROUP/NAME"],
  ...Object.entries(composeOptions).flatMap(([key, option]) =>
    [key, option].map((name) => [name, `use \`containerOptions.${option}\``] as const),
  ),
]);
