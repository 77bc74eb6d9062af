/** Notes for the keys of a service that the import does not convert. */
import { composeOptions } from "../../settings/apps/composeWords.ts";
import type { Service } from "./conversion.ts";

/** The keys that are converted, or that get a note of their own. */
const handledKeys = [
  ...["image", "build", "entrypoint", "command", "environment", "depends_on", "ports", "expose"],
  ...[
    "volumes",
    "secrets",
    "configs",
    "healthcheck",
    "deploy",
    "scale",
    "mem_limit",
    "cpus",
    "user",
  ],
  ...["init", "stop_grace_period", "restart", "networks", "container_name", "hostname", "profiles"],
  ...Object.keys(composeOptions),
];

const reasons: ReadonlyMap<string, string> = new Map([
  ["develop", "it is for development"],
  ["labels", "apps have only the stack's labels. Route requests with host and path instead"],
  ["links", "apps reach each other by their groups' names"],
  ["logging", "each app has a log of limited size"],
  ["network_mode", "apps run on the cluster's network. Publish what the host needs in ports"],
  ["platform", "apps run on the platform of their Docker engine"],
  ["pull_policy", "each start follows a tag that has moved"],
  ["stdin_open", "apps have no input"],
  ["tty", "apps have no terminal"],
  ["volumes_from", "name the volumes in sharedVolumes instead"],
]);

/** The options that a policy may refuse. */
const privilegeKeys = ["cap_add", "devices", "ipc", "pid", "privileged", "security_opt"];

export function noteUnconverted({ group, compose, note }: Service): void {
  for (const key of Object.keys(compose).filter((key) => !handledKeys.includes(key))) {
    note(key, `is left out: ${reasons.get(key) ?? "it has no equivalent"}.`);
  }
  for (const key of privilegeKeys.filter((key) => key in compose)) {
    note(key, "is in containerOptions. A preview shows whether a policy refuses it.");
  }
  const { resources: { limits = {}, ...resources } = {}, ...deploy } = compose.deploy ?? {};
  const otherLimits = Object.keys(limits).filter((key) => key !== "memory" && key !== "cpus");
  const otherKeys = Object.entries({ ...deploy, ...resources })
    .filter(([key, value]) => key !== "replicas" && JSON.stringify(value) !== "{}")
    .map(([key]) => key);
  for (const key of [...otherKeys, ...otherLimits])
    note("deploy", `${key} is left out: it has no equivalent.`);
  if (!["always", "unless-stopped", undefined].includes(compose.restart)) {
    note("restart", "is left out: an app always restarts, and one that exits fails its release.");
  }

  const networks = Object.entries(compose.networks ?? {});
  if (networks.some(([network]) => network !== "default")) {
    note(
      "networks",
      "are left out: all apps share the cluster's network. The setting network isolates an app.",
    );
  }
  if (networks.some(([, network]) => network?.ipv4_address !== undefined)) {
    note("networks", `the fixed address is left out: other apps have to use the name ${group}.`);
  }
  for (const key of ["container_name", "hostname"].filter((key) => key in compose)) {
    note(key, "is only an alias: the stack names its containers itself.");
  }
}
