/** What HAProxy says of the instances to which it sends requests. */
import { execute } from "../docker/exec.ts";
import { askThrough, connectFrom } from "../docker/tunnel.ts";
import { statusPort } from "../settings/apps/ports.ts";

/** @param balancer the name of the balancer's container. */
export async function balancedServers(balancer: string): Promise<BalancedServer[]> {
  const answer = await statistics(balancer, "servers").catch(() => undefined);
  if (answer !== undefined) return serversIn(answer);
  // Its configuration is of an older version, until the next `up`.
  return JSON.parse(await execute(balancer, ["balancer", "servers"])) as BalancedServer[];
}

export async function openConnections(balancer: string): Promise<OpenConnections> {
  return connectionsIn(await statistics(balancer, "frontends"));
}

/** The certificate of a host, as the balancer has it. */
export interface HostCertificate {
  readonly host: string;
  /** In ISO 8601, as the next. Default: there is none. */
  readonly until?: string;
  /** Default: there is none, or the balancer is of an older version. */
  readonly from?: string;
  /** Why the last order for it has failed; empty if it has not. */
  readonly fault: string;
}

/** In milliseconds. */
const twoWeeks = 14 * 86_400_000;

/** Whether a certificate has less than two weeks left, or a sixth of a short life. It is renewed when a third is left. */
export function isOverdue({ from, until }: HostCertificate, now = Date.now()): boolean {
  if (until === undefined) return false;
  const life = from === undefined ? Infinity : Date.parse(until) - Date.parse(from);
  return Date.parse(until) - now < Math.min(life / 6, twoWeeks);
}

/** Lets a balancer repeat at once the orders of certificates that have failed; see `components/apps/images/balancer/issuance.go`. */
export async function retryOrders(balancer: string): Promise<void> {
  await execute(balancer, ["touch", "/run/serf/retry-orders"]);
}

/** @param balancer as for {@link balancedServers}; one of an older version does not say it. */
export async function hostCertificates(balancer: string): Promise<HostCertificate[]> {
  const answer = await execute(balancer, ["cat", "/run/serf/certificates.json"]);
  return JSON.parse(answer) as HostCertificate[];
}

/** What HAProxy's `show stat` selects: section 9.3 of its management guide. */
const selections = { frontends: 1, servers: 4 };

async function statistics(balancer: string, of: keyof typeof selections): Promise<string> {
  const connection = await connectFrom(balancer, "127.0.0.1", statusPort);
  const answer = await askThrough(connection, `show stat -1 ${selections[of]} -1\n`, 5000);
  if (/^\s*# /.test(answer)) return answer;
  throw new Error(`HAProxy does not answer in ${balancer}`);
}

/** An instance of an app as the balancer sees it. */
export type BalancedServer = ReturnType<typeof serversIn>[number];

export function serversIn(answer: string) {
  return rowsIn(answer).map((text) => {
    const [, address = "", port] = /^(.*):(.*)$/.exec(text("addr")) ?? [];
    // Names are `INSTANCE:HOST:PORT` in the configuration; the program in the folder `balancer` has `MEMBER_ADDRESS:PORT`.
    const name = text("svname");
    const status = statusOf(text("status"));
    return {
      /** The group of the app. */
      backend: text("pxname"),
      /** The instance, for example `web-1`, or the member that names it. */
      member: /^(.*)_/.exec(name)?.[1] ?? name.split(":")[0]!,
      address,
      port: Number(port ?? 0),
      /** It gets requests if it is `up`. */
      status,
      /** Why it is not up, in HAProxy's words. */
      check: status === "up" || status === "drain" ? "" : reasonOf(text),
      /** How many requests or connections it has at the moment. */
      sessions: Number(text("scur")) + Number(text("qcur")),
      /** The requests of the last second. */
      rate: Number(text("rate")),
      /** The requests that it has answered with a status of 500 or above, or not at all, since HAProxy began to count. */
      failed: Number(text("hrsp_5xx")) + Number(text("eresp")),
    };
  });
}

/** The connections of clients at the port that has the most. */
export type OpenConnections = ReturnType<typeof connectionsIn>;

export function connectionsIn(answer: string) {
  const all = rowsIn(answer).map((text) => ({
    open: Number(text("scur")),
    /** The setting `maxConnections`; with as many the next client waits. */
    most: Number(text("slim")),
  }));
  return all.reduce((one, other) => (other.open > one.open ? other : one));
}

/** What several balancers say of the same instances, together; undefined if none answers. */
export function serversOfAll(
  answers: readonly (readonly BalancedServer[])[],
): BalancedServer[] | undefined {
  if (answers.length === 0) return undefined;
  const same = Map.groupBy(answers.flat(), ({ backend, member, address, port }) =>
    [backend, member, address, port].join(" "),
  );
  return [...same.values()].map((all) => ({
    // It gets all of its requests only if it is up for each of them.
    ...(all.find(({ status }) => status !== "up") ?? all[0]!),
    sessions: sum(all, "sessions"),
    rate: sum(all, "rate"),
    failed: sum(all, "failed"),
  }));
}

/** The connections of several balancers together; undefined if none answers. */
export function connectionsOfAll(answers: readonly OpenConnections[]): OpenConnections | undefined {
  if (answers.length === 0) return undefined;
  return { open: sum(answers, "open"), most: sum(answers, "most") };
}

function sum<Key extends string>(all: readonly Readonly<Record<Key, number>>[], key: Key): number {
  return all.reduce((total, one) => total + one[key], 0);
}

/** All balancers have the same certificates, but only the one that has tried to order one knows why it is missing. */
export function certificatesOfAll(
  answers: readonly (readonly HostCertificate[])[],
): HostCertificate[] | undefined {
  return answers[0]?.map((first) => {
    const same = answers.flat().filter(({ host }) => host === first.host);
    return same.find(({ fault }) => fault !== "") ?? first;
  });
}

/** Reads a value of a row by its column's name. */
type Row = (name: string) => string;

function rowsIn(answer: string): Row[] {
  const [names = [], ...rows] = readCsv(answer.replace(/^\s*# /, ""));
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

/** Without how far it is from another state, as in `UP 1/3`. */
function statusOf(text: string): string {
  const [word = ""] = text.toLowerCase().split(" ");
  // A server that is removed is in maintenance until its last session has ended.
  return { no: "up", maint: text.includes("resolution") ? "down" : "drain" }[word] ?? word;
}

function reasonOf(text: Row): string {
  const said = text("last_chk");
  if (text("status").includes("resolution")) return "its container does not run";
  if (text("check_status") === "L7STS") return `answered ${text("check_code")} ${said}`.trim();
  return said === "" ? text("check_desc") : `${text("check_desc")}: ${said}`;
}
