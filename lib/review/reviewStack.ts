/** Derives the settings of a review stack from those of another stack. */
import { isMap } from "../system/json.ts";
import { unknownString } from "../naming/resourceTypes.ts";
import { auto } from "../settings/allocate.ts";
import type { BalancedApp } from "../settings/apps/balancedApps.ts";
import { balancedApps } from "../settings/apps/groups.ts";
import { hostsOf, httpRoutes } from "../settings/apps/routes.ts";
import { readConfigured } from "../settings/settings.ts";
import { table } from "../settings/table.ts";
import { mayCopy, partOf, type Shared, withParts } from "../settings/values/sharing.ts";
import type { WrittenConfig } from "../settings/writtenConfig.ts";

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
  const inherit = (path: string, written: unknown, entry: Shared): unknown => {
    const isCopied = mayCopy(entry) && !isEncrypted(written) && !isOfProvider(path);
    const value = isCopied ? copyOf(written, entry) : undefined;
    if (value === undefined) {
      leftOut.push(path);
      return undefined;
    }
    if (mainHosts.has(path)) return [hostname, ...mainHosts.get(path)!];
    if (isMap(value)) return inheritAll(`${path}.`, value, entry);
    if (!Array.isArray(value)) return value;
    return value
      .map((item, index) => inherit(`${path}[${index}]`, item, partOf(entry, String(index))))
      .filter((item) => item !== undefined);
  };
  const inheritAll = (
    prefix: string,
    map: WrittenConfig,
    entry: Shared,
  ): Record<string, unknown> => {
    const entries = Object.entries(map).map(
      ([key, value]) => [key, inherit(prefix + key, value, partOf(entry, key))] as const,
    );
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  };
  const settings = inheritAll("", source, { sharing: "printAndCopy", parts: table });
  if (balancer) settings["balancer"] = { ...(settings["balancer"] as object), port: auto, address };
  return { settings: { ...settings, ttl: "3d" }, leftOut };
}

/** A list with an encrypted item is left out whole. A map loses only that entry. */
function isEncrypted(value: unknown): boolean {
  return !isMap(value) && JSON.stringify(value).includes(unknownString);
}

/** A key with a namespace configures a provider, as `docker:host` does. */
function isOfProvider(path: string): boolean {
  return /^[\w-]+:/.test(path);
}

function copyOf(written: unknown, entry: Shared): unknown {
  const value = withParts(written, entry);
  return entry.copyAs ? entry.copyAs(value) : value;
}

/** If every route has a host name, the review's URL would lead nowhere. These `host` settings are those of the first site. */
function mainHostsOf(apps: readonly BalancedApp[]): Map<string, readonly unknown[]> {
  if (httpRoutes(apps).some(({ host }) => host === undefined)) return new Map();
  const first = apps.flatMap(hostsOf).find(Boolean);
  const ofFirst = apps.filter((app) => hostsOf(app).includes(first));
  return new Map(ofFirst.map((app) => [`groups.${app.group}.app.host`, hostsOf(app)]));
}
