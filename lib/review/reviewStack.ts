/** Derives the settings of a review stack from those of another stack. */
import { litter } from "../docker/images/handlerFiles.ts";
import { ignoredBelow, mayBeIgnored } from "../system/gitIgnore.ts";
import { isMap, parseJson } from "../system/json.ts";
import { expandHome } from "../system/localFiles.ts";
import { unknownString } from "../naming/resourceTypes.ts";
import { advertiseSettings } from "../settings/advertise.ts";
import { auto } from "../settings/allocate.ts";
import type { BalancedApp } from "../settings/apps/balancedApps.ts";
import { balancedApps } from "../settings/apps/groups.ts";
import { hostsOf, httpRoutes } from "../settings/apps/routes.ts";
import { readConfigured } from "../settings/settings.ts";
import { swarmSettings } from "../settings/swarm.ts";
import type { WrittenConfig } from "../settings/writtenConfig.ts";

/** What leads to a real deployment, collides with another stack, or outlives the review. `*` is any group. */
const notInherited = new Set([
  ...["dockerHost", "dockerCertPath", "engines", "groups.*.on", ...Object.keys(swarmSettings)],
  ...["subnet", "gossipPort", "rpcPort", "publishAddress", ...Object.keys(advertiseSettings)],
  ...["gossipKey", "requireGossipKey", "secrets", "guests", "hostAgentIn", "tuneKernel"],
  ...["protect", "retainData", "owner", "ttl", "deployOn", "importedFrom", "metrics"],
  ...["balancer.address", "balancer.tls", "balancer.stats", "balancer.guestNetworks"],
  ...["groups.*.app.hostFolders", "groups.*.app.containerOptions.devices", "groups.*.app.redirect"],
  ...["groups.*.app.build.ssh", "groups.*.workload.build.ssh"],
  ...["statsd_addr", "statsite_addr"].flatMap((key) => [`agent.${key}`, `groups.*.agent.${key}`]),
]);

export interface ReviewSite {
  /** Where the balancer listens. */
  readonly address: string;
  /** The host in its URL. */
  readonly hostname: string;
}

export function reviewSettings(
  source: WrittenConfig,
  { address, hostname }: ReviewSite,
): { readonly settings: WrittenConfig; readonly leftOut: readonly string[] } {
  const { groups, balancer } = readConfigured(source);
  const mainHosts = mainHostsOf(balancedApps(groups));
  const leftOut: string[] = [];
  const inherit = (path: string, value: unknown): unknown => {
    const setting = path.replace(/^groups\.[^.]+/, "groups.*");
    // Pulumi also takes a map or a list as a string of JSON.
    const parsed = typeof value === "string" ? (parseJson(value) ?? value) : value;
    const isEncrypted = !isMap(value) && JSON.stringify(value).includes(unknownString);
    const isUnmanaged = setting === "groups.*.app" && isMap(parsed) && "container" in parsed;
    // A key with a namespace configures a provider, as `docker:host` does.
    const isForeign = isUnmanaged || /^[\w-]+:/.test(path);
    if (notInherited.has(setting) || isEncrypted || isForeign || isPrivateFile(setting, parsed)) {
      leftOut.push(path);
      return undefined;
    }
    if (setting === "groups.*.app.tcp") return auto;
    if (/^groups\.\*\.(app|workload)\.ports$/.test(setting) && Array.isArray(parsed))
      return [...new Set(parsed.map((entry) => String(entry).replace(/^.*:/, `${auto}:`)))];
    if (localFile.test(setting) && Array.isArray(parsed))
      return parsed.filter((file, index) => inherit(`${path}[${index}]`, file) !== undefined);
    if (mainHosts.has(path)) return [hostname, ...mainHosts.get(path)!];
    const hasPrivateParts = [...notInherited].some((key) => key.startsWith(`${setting}.`));
    const map = hasPrivateParts || localFile.test(`${setting}.`) ? parsed : value;
    return isMap(map) ? inheritAll(map, `${path}.`) : value;
  };
  const inheritAll = (map: WrittenConfig, prefix = ""): Record<string, unknown> => {
    const entries = Object.entries(map).map(
      ([key, value]) => [key, inherit(prefix + key, value)] as const,
    );
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  };
  const settings = inheritAll(source);
  if (balancer) settings["balancer"] = { ...(settings["balancer"] as object), port: auto, address };
  return { settings: { ...settings, ttl: "3d" }, leftOut };
}

const localFile = /^groups\.\*\.(app|workload)\.(envFile|files\.)/;

/** A file that is not part of the branch, such as `.env` or a certificate, has the real deployment's secrets. */
function isPrivateFile(setting: string, value: unknown): boolean {
  if (!localFile.test(setting) || typeof value !== "string") return false;
  const path = expandHome(value);
  // A pattern such as `*.pem` ignores files in a folder, but not the folder.
  return mayBeIgnored(path, ".") || ignoredBelow(path).some((file) => !litter.test(file));
}

/** If every route has a host name, the review's URL would lead nowhere. These `host` settings are those of the first site. */
function mainHostsOf(apps: readonly BalancedApp[]): Map<string, readonly unknown[]> {
  if (httpRoutes(apps).some(({ host }) => host === undefined)) return new Map();
  const first = apps.flatMap(hostsOf).find(Boolean);
  const ofFirst = apps.filter((app) => hostsOf(app).includes(first));
  return new Map(ofFirst.map((app) => [`groups.${app.group}.app.host`, hostsOf(app)]));
}
