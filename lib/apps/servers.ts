/** HAProxy's statistics about the instances that it sends requests to. */
import { execute } from "../docker/exec.ts";
import { requestThroughTunnel, connectFrom } from "../docker/tunnel.ts";
import { statusPort } from "../settings/apps/ports.ts";
import { describeStatus, withoutCustomReasons } from "./reasonPhrases.ts";

/** @param balancer the name of the balancer's container. */
export async function balancedServers(balancer: string): Promise<BalancedServer[]> {
  const response = await readStatistics(balancer, "servers").catch(() => undefined);
  if (response !== undefined) return parseServers(response);
  // The balancer has an older version's configuration until the next `up`.
  const servers = JSON.parse(await execute(balancer, ["balancer", "servers"])) as BalancedServer[];
  return servers.map((server) => ({ ...server, check: withoutCustomReasons(server.check) }));
}

export async function openConnections(balancer: string): Promise<OpenConnections> {
  return parseConnections(await readStatistics(balancer, "frontends"));
}

/** The certificate of a host, as the balancer has it. */
export interface HostCertificate {
  readonly host: string;
  /** In ISO 8601, like `from`. Default: there is no certificate. */
  readonly until?: string;
  /** Default: there is none, or the balancer is of an older version. */
  readonly from?: string;
  /** Why the last ACME order failed; empty if it did not. */
  readonly fault: string;
}

/** In milliseconds. */
const twoWeeks = 14 * 86_400_000;

/**
 * Whether a certificate has less than two weeks left, or a sixth of a short life. It is renewed when a third is left.
 */
export function isOverdue({ from, until }: HostCertificate, now = Date.now()): boolean {
  if (until === undefined) return false;
  const life = from === undefined ? Infinity : Date.parse(until) - Date.parse(from);
  return Date.parse(until) - now < Math.min(life / 6, twoWeeks);
}

/** Makes a balancer retry failed certificate orders now; see `components/apps/images/balancer/issuance.go`. */
export async function retryOrders(balancer: string): Promise<void> {
  await execute(balancer, ["touch", "/run/serf/retry-orders"]);
}

/** @param balancer as for {@link balancedServers}. Older balancers do not report their certificates. */
export async function hostCertificates(balancer: string): Promise<HostCertificate[]> {
  const response = await execute(balancer, ["cat", "/run/serf/certificates.json"]);
  return JSON.parse(response) as HostCertificate[];
}

/** What HAProxy's `show stat` selects: section 9.3 of its management guide. */
const selections = { frontends: 1, servers: 4 };

async function readStatistics(balancer: string, of: keyof typeof selections): Promise<string> {
  const connection = await connectFrom(balancer, "127.0.0.1", statusPort);
  const response = await requestThroughTunnel(
    connection,
    `show stat -1 ${selections[of]} -1\n`,
    5000,
  );
  if (/^\s*# /.test(response)) return response;
  throw new Error(`HAProxy does not answer in ${balancer}`);
}

/** An instance of an app as the balancer sees it. */
export interface BalancedServer {
  /** The group of the app. */
  readonly backend: string;
  /** The instance, for example `web-1`, or the member that names it. */
  readonly member: string;
  readonly address: string;
  readonly port: number;
  /** It gets requests if it is `up`. */
  readonly status: string;
  /** Why it is not up, in HAProxy's words. */
  readonly check: string;
  /** How many requests or connections it has at the moment. */
  readonly sessions: number;
  /** The requests of the last second. */
  readonly rate: number;
  /** The requests that it has answered with a status of 500 or above, or not at all, since HAProxy began to count. */
  readonly failed: number;
}

export function parseServers(response: string): BalancedServer[] {
  return rowsIn(response).map((column) => {
    const [, address = "", port] = /^(.*):(.*)$/.exec(column("addr")) ?? [];
    // Configured servers are named `INSTANCE:HOST:PORT`; the balancer's Go program adds `MEMBER_ADDRESS:PORT`.
    const name = column("svname");
    const status = statusOf(column("status"));
    return {
      backend: column("pxname"),
      member: /^(.*)_/.exec(name)?.[1] ?? name.split(":")[0]!,
      address: address === nowhere ? "" : address,
      port: Number(port ?? 0),
      status,
      check: status === "up" || status === "drain" ? "" : reasonOf(column),
      sessions: Number(column("scur")) + Number(column("qcur")),
      rate: Number(column("rate")),
      failed: Number(column("hrsp_5xx")) + Number(column("eresp")),
    };
  });
}

/** The connections of clients at the port that has the most. */
export interface OpenConnections {
  readonly open: number;
  /** The setting `maxConnections`; at this limit new clients wait. */
  readonly most: number;
}

export function parseConnections(response: string): OpenConnections {
  const frontends = rowsIn(response).map((column) => ({
    open: Number(column("scur")),
    most: Number(column("slim")),
  }));
  return frontends.reduce((busiest, frontend) =>
    frontend.open > busiest.open ? frontend : busiest,
  );
}

/** Merges the statistics of several balancers by instance; undefined if none responded. */
export function mergeServers(
  responses: readonly (readonly BalancedServer[])[],
): BalancedServer[] | undefined {
  if (responses.length === 0) return undefined;
  const byInstance = Map.groupBy(responses.flat(), ({ backend, member, address, port }) =>
    [backend, member, address, port].join(" "),
  );
  return [...byInstance.values()].map((servers) => ({
    // An instance counts as up only if it is up on every balancer.
    ...(servers.find(({ status }) => status !== "up") ?? servers[0]!),
    sessions: sum(servers, "sessions"),
    rate: sum(servers, "rate"),
    failed: sum(servers, "failed"),
  }));
}

/** The connections of several balancers together; undefined if none answers. */
export function mergeConnections(
  responses: readonly OpenConnections[],
): OpenConnections | undefined {
  if (responses.length === 0) return undefined;
  return { open: sum(responses, "open"), most: sum(responses, "most") };
}

function sum<Key extends string>(
  items: readonly Readonly<Record<Key, number>>[],
  key: Key,
): number {
  return items.reduce((total, item) => total + item[key], 0);
}

/** All balancers have the same certificates, but only the one that has tried to order one knows why it is missing. */
export function mergeCertificates(
  responses: readonly (readonly HostCertificate[])[],
): HostCertificate[] | undefined {
  return responses[0]?.map((first) => {
    const same = responses.flat().filter(({ host }) => host === first.host);
    return same.find(({ fault }) => fault !== "") ?? first;
  });
}

/** Reads a value of a row by its column's name. */
type Row = (name: string) => string;

function rowsIn(response: string): Row[] {
  const [names = [], ...rows] = readCsv(response.replace(/^\s*# /, ""));
  return rows.map((values) => (name) => values[names.indexOf(name)] ?? "");
}

/** Values with commas or quotes are in quotes, which are doubled there. */
function readCsv(text: string): string[][] {
  const rows: string[][] = [[]];
  for (const [, quoted, plain = "", end] of text
    .trimEnd()
    .matchAll(/(?:"((?:[^"]|"")*)"|([^,\n]*))(,|\n|$)/g)) {
    rows.at(-1)!.push(quoted?.replaceAll('""', '"') ?? plain);
    if (end === "\n") rows.push([]);
    if (end === "") break;
  }
  return rows;
}

/** The status without the progress towards another state, as in `UP 1/3`. */
function statusOf(text: string): string {
  const [word = ""] = text.toLowerCase().split(" ");
  // A server that is removed is in maintenance until its last session has ended.
  return { no: "up", maint: text.includes("resolution") ? "down" : "drain" }[word] ?? word;
}

/** The address of an instance that the DNS does not know; see `components/apps/images/balancer/locator.go`. */
const nowhere = "255.255.255.255";

function reasonOf(column: Row): string {
  const lastCheck = column("last_chk");
  if (column("status").includes("resolution") || column("addr").startsWith(`${nowhere}:`)) {
    return "its container does not run";
  }
  if (column("check_status") === "L7STS")
    return `answered ${describeStatus(column("check_code"), lastCheck)}`;
  return lastCheck === "" ? column("check_desc") : `${column("check_desc")}: ${lastCheck}`;
}
