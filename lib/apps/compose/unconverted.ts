/** Reports the keys of a service that the import does not convert. */
import { composeOptions } from "../../settings/apps/composeWords.ts";
import type { Conversion, Service } from "./conversion.ts";
import { databasePort, shortName } from "./images.ts";
import { alwaysRestarts } from "./order.ts";

const inBuild = (...keys: string[]) => keys.map((key) => `build.${key}`);

/** The keys that are converted, or that get a note of their own. */
const handledKeys = [
  ...["image", "build", "entrypoint", "command", "environment", "env_file", "depends_on", "links"],
  ...["ports", "expose", "volumes", "secrets", "configs", "healthcheck", "deploy", "scale"],
  ...["mem_limit", "cpus", "user", "init", "stop_grace_period", "restart", "networks"],
  ...["container_name", "hostname", "profiles", "network_mode"],
  ...inBuild("context", "dockerfile", "target", "args", "secrets", "ssh", "pull"),
  ...Object.keys(composeOptions),
];

const noEquivalent = "it has no equivalent";
const withoutEquivalent = `${noEquivalent}. Check that the app works without it`;

/** The keys without which a site still works, with the reasons. Any other key needs a decision. */
const harmless: ReadonlyMap<string, string> = new Map([
  ["develop", "it is for development"],
  ["labels", "apps have only the stack's labels"],
  ["logging", "each app has a log of limited size"],
  ["platform", "apps run on the platform of their Docker engine"],
  ["pull_policy", "a stack follows a tag, but not a pinned image"],
  ["stdin_open", "apps have no input"],
  ["tty", "apps have no terminal"],
  ...["annotations", "attach", "label_file", "blkio_config", "cpu_count", "cpu_percent"]
    .concat("cpu_period", "cpu_quota", "mem_reservation", "mem_swappiness", "memswap_limit")
    .concat("oom_kill_disable", "oom_score_adj", "pids_limit", inBuild("provenance", "sbom"))
    .concat(inBuild("cache_from", "cache_to", "labels", "tags", "no_cache", "platforms"))
    .map((key) => [key, noEquivalent] as const),
]);

/** For the keys of services and of networks. */
const advice: ReadonlyMap<string, string> = new Map([
  ["gpus", "set containerOptions.gpus"],
  ["volumes_from", "name the volumes in sharedVolumes instead"],
  ["ipam", "apps get addresses from the setting subnet. Update what relies on the old ones"],
  ["enable_ipv6", "apps have only IPv4. Check that they can do without IPv6"],
]);

export function reportUnconverted(conversion: Conversion, service: Service): void {
  const { compose, note, requireDecision } = service;
  for (const key of [...Object.keys(compose), ...inBuild(...Object.keys(service.build ?? {}))]) {
    if (handledKeys.includes(key) || /^(build\.)?x-/.test(key)) continue;
    if (harmless.has(key)) note(`${key}: is left out: ${harmless.get(key)!}.`);
    else requireDecision(`${key}: is left out: ${advice.get(key) ?? withoutEquivalent}.`);
  }
  if (Object.keys(compose.labels ?? {}).some((label) => /^(traefik|caddy)\b/.test(label)))
    requireDecision(
      "labels: no proxy finds this app by its labels. Route its requests with port, host and path.",
    );
  if (Object.values(compose.depends_on ?? {}).some(({ restart }) => restart === true))
    note("depends_on: the app is not restarted with its dependencies, so it has to reconnect.");
  reportDeploy(service);
  reportNetworks(conversion, service);
}

function reportDeploy({ compose, note, requireDecision }: Service): void {
  const { resources: { limits = {}, ...resources } = {}, ...deploy } = compose.deploy ?? {};
  const otherLimits = Object.keys(limits).filter((key) => key !== "memory" && key !== "cpus");
  const otherKeys = Object.entries({ ...deploy, ...resources })
    .filter(([key, value]) => key !== "replicas" && JSON.stringify(value) !== "{}")
    .map(([key]) => key);
  for (const key of [...otherKeys, ...otherLimits])
    note(`deploy: ${key} is left out: ${noEquivalent}.`);
  if (resources.reservations?.devices !== undefined)
    requireDecision(
      "deploy: the reserved devices are left out. For a GPU, set containerOptions.gpus.",
    );
}

/** Compose lets a container exit. A stack takes that for a failure. */
export function reportExit(service: Service): void {
  const { compose, note, requireDecision } = service;
  if (alwaysRestarts(compose) || databasePort(service) !== undefined) return;
  const mayExit = compose.restart === "no" || Boolean(compose["tty"] ?? compose["stdin_open"]);
  (mayExit ? requireDecision : note)(
    "restart: an app always restarts, and one that exits fails the start. If this one runs once, make it the release command of an app, or give it a schedule.",
  );
}

function reportNetworks({ project }: Conversion, service: Service): void {
  const { group, compose, note, requireDecision } = service;
  if (compose.network_mode !== undefined) {
    const [, other] = /^(?:service|container):(.*)/.exec(compose.network_mode) ?? [];
    requireDecision(
      other === undefined
        ? "network_mode: is left out: apps run on the cluster's network. Publish what the host needs in ports."
        : `network_mode: is left out: traffic no longer goes through ${other}. If that is a VPN, it leaves the VPN and shows the host's address. Run both programs in one container.`,
    );
  }
  const networks = Object.entries(compose.networks ?? {});
  if (networks.some(([network]) => network !== "default")) {
    note(
      "networks: are left out: all apps share the cluster's network. The setting network isolates an app.",
    );
  }
  for (const [network, options] of networks) {
    const { external, internal, ...others } = project.networks?.[network] ?? {};
    for (const [key, value] of Object.entries(others)) {
      const isDefault = /^({}|false|"bridge")$/.test(JSON.stringify(value));
      if (isDefault || /^(name|labels|attachable|enable_ipv4|x-.*)$/.test(key)) continue;
      const reason = advice.get(key) ?? withoutEquivalent;
      requireDecision(`networks: ${key} of ${network} is left out: ${reason}.`);
    }
    if (external === true)
      requireDecision(
        `networks: ${network} is external, and is left out. Attach its other containers to the cluster's network.`,
      );
    if (internal === true)
      note(`networks: ${network} is internal, but every app can reach the internet.`);
    if (options?.ipv4_address !== undefined)
      requireDecision(
        `networks: the fixed address is left out: other apps have to use the name ${group}.`,
      );
  }
  for (const key of ["container_name", "hostname"].filter((key) => key in compose))
    note(`${key}: is only an alias: the stack names its containers itself.`);
  if (compose.hostname !== undefined && shortName(service) === "rabbitmq")
    requireDecision(
      `hostname: RabbitMQ finds its data by this name. Set RABBITMQ_NODENAME to rabbit@${compose.hostname}.`,
    );
}
