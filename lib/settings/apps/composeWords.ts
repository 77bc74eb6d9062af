/** What to write instead of a key of Docker Compose. */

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
  ["configs", "use `files`"],
  ["container_name", "use `aliases`"],
  ["cpus", "use `limits.cpus`"],
  ["depends_on", "use `after`"],
  ["deploy", "use `limits`, and the group's `count`"],
  ["env_file", "use `envFile`"],
  ["expose", "use `port`"],
  ["healthcheck", "use `check` for a path, or `checkCommand` for a command"],
  ["hostname", "use `aliases`"],
  ["links", "use `after`; other apps are reached by their groups' names"],
  ["mem_limit", "use `limits.memory`"],
  ["networks", "use `network`"],
  ["restart", "remove it; apps always restart"],
  ["scale", "use the group's `count`"],
  ["stop_grace_period", "use `stopTimeout`"],
  ["volumes_from", "use `sharedVolumes` with the name GROUP/NAME"],
  ...Object.entries(composeOptions).flatMap(([key, option]) =>
    [key, option].map((name) => [name, `use \`containerOptions.${option}\``] as const),
  ),
]);
