/** The part of HAProxy's configuration that says where the requests of an app go. */
import { hostsOf, mainHost, withoutSlash } from "../../settings/apps/routes.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import type { Balancer } from "../../settings/apps/balancer.ts";
import { healthAgentPort } from "../../settings/apps/app.ts";

/** The Host header in the health checks of an app without a host. */
export const anyHost = "localhost";

/**
 * HAProxy's health check options for a server. A starting instance is checked four times a second, so that it gets
 * requests as soon as it is ready. After one failure, perhaps in a busy moment, an instance is rechecked just as
 * quickly, and after three it gets no more requests.
 */
export const checkOptions = "check inter 500ms fastinter 250ms downinter 250ms rise 1 fall 3";

/**
 * HAProxy ignores an agent that does not answer. A reload forgets the agent's verdict, so a server that is down has to pass
 * two checks, which takes longer than asking the agent again.
 */
const agentOptions = ` agent-check agent-port ${healthAgentPort} agent-inter 250ms rise 2`;

/**
 * Docker's embedded DNS, for the servers of custom lines. A restarted container gets a new address, and its old address
 * may soon belong to another container. While the DNS itself does not respond, the last address stays valid.
 */
export const resolvers = `\
resolvers engine
    nameserver dns 127.0.0.11:53
    hold valid 1s
    hold nx 3s
    hold timeout 1h
    hold refused 1h
    hold other 1h
`;

/** What the Go program in `docker/balancer` needs to keep an app's servers up to date. */
export function trackedServers(app: BalancedApp) {
  const { port, instances = [], hosts = [], guests = [] } = app;
  const { lines } = ownLines(app);
  const custom = defaultServerOptions(lines);
  // A server has only one agent-check.
  const hasHealthAgent =
    instances.some(({ hasAgent }) => hasAgent) && !/\s(no-)?agent-/.test(custom);
  const options = checkOptions + (hasHealthAgent ? agentOptions : "") + custom;
  // Before HAProxy 3.0 a server that is added at runtime gets no cookie, `on-marked-down` cuts the requests of a removed
  // one, and the runtime API reads quotes, escapes and variables differently.
  const needsReload =
    lines.some((line) => /^cookie\s/.test(line)) || /\son-marked-down\s|["'\\$;]/.test(options);
  return {
    options,
    needsReload,
    ...(hasHealthAgent && { hasHealthAgent }),
    instances: instances.map(({ id, host }) => ({ id, host, port })),
    hosts,
    guests,
  };
}

/** The lines of a section; those that are false are left out. */
type Lines = readonly (string | false)[];

export function section(name: string, lines: Lines): string {
  return [name, ...lines.filter((line) => line !== false).map((line) => `    ${line}`), ""].join(
    "\n",
  );
}

/** @param pendingFile lists the hosts that have no certificate yet. Undefined: no authority issues any. */
export function backend(app: BalancedApp, pendingFile: string | undefined): string {
  const { group, check, tcp, redirect = false, path = "", stripPath = false } = app;
  const isHttp = tcp === undefined;
  const [host = ""] = hostsOf(app);
  const prefix = withoutSlash(path);
  return section(`backend ${group}`, [
    !isHttp && "mode tcp",
    // An instance that is slow, or has hung, has the most connections and gets the fewest new ones.
    "balance leastconn",
    check !== undefined && "option httpchk",
    check !== undefined &&
      `http-check send meth GET uri ${haproxyString(check)} ver HTTP/1.1 hdr Host ${haproxyString(mainHost(app) ?? anyHost)}`,
    isHttp && "# Whoever gets such a request twice may do it twice.",
    isHttp &&
      "http-request disable-l7-retry if !{ method GET HEAD OPTIONS } || { req.body_size gt 0 } || { req.hdr(transfer-encoding) -m found }",
    // The client's port stays, which may be that of a proxy in front.
    redirect &&
      `http-request redirect code 308 prefix %[req.hdr(X-Forwarded-Proto)]://%[req.hdr(host),regsub(^[^:]*,${host})] ` +
        `unless { req.hdr(host),host_only -i ${haproxyString(host)} }` +
        // The browser would refuse the first host by HTTPS, so the other one serves the app meanwhile.
        (pendingFile === undefined
          ? ""
          : ` || { ssl_fc } { str(${host}) -m str -i -f ${pendingFile} }`),
    stripPath && `http-request set-header X-Forwarded-Prefix ${haproxyString(prefix)}`,
    // Without all slashes that follow: a client would take `//name` in a redirect for another host.
    stripPath &&
      `http-request replace-path ${haproxyString(`^${prefix.replaceAll(".", "\\.")}/*(.*)$`)} ${haproxyString("/\\1")}`,
    ...ownLines(app).lines,
  ]);
}

/** Quotes a string as one word of HAProxy's configuration. */
export function haproxyString(text: string): string {
  return `'${text.replaceAll("'", `'"'"'`)}'`;
}

// Custom HAProxy lines from the settings, each with a comment that names its source.

type Owner = Pick<Balancer, "haproxy"> | Pick<BalancedApp, "haproxy" | "group">;

/** The words that begin a section of HAProxy's configuration. */
const sectionStart =
  /^(acme|backend|cache|crt-store|defaults|fcgi-app|frontend|global|http-errors|listen|log-forward|log-profile|mailers|peers|program|resolvers|ring|traces|userlist)\b/;

/** The setting with an owner's lines. */
export function settingOf(owner: Owner): string {
  return "group" in owner ? `groups.${owner.group}.app.haproxy` : "balancer.haproxy";
}

/**
 * HAProxy does not apply `default-server` to servers that are added while it runs, so they get its options themselves.
 */
function defaultServerOptions(lines: readonly string[]): string {
  // Up to the first `#` that is neither quoted nor escaped.
  const options = /^default-server(\s(?:[^#'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")*)/;
  return lines.map((line) => options.exec(line)?.[1]!.trimEnd() ?? "").join("");
}

/**
 * Splits an owner's custom lines at the first line that begins a new section. The sections that follow, such as a
 * `userlist`, go at the end of the configuration.
 */
export function ownLines(owner: Owner) {
  const all = (owner.haproxy ?? "").split("\n").flatMap((text, index) => {
    const line = text.trim();
    const isEmpty = line === "" || line.startsWith("#");
    return isEmpty ? [] : [`${line} # ${settingOf(owner)}, line ${index + 1}`];
  });
  const end = all.findIndex((line) => sectionStart.test(line));
  return end < 0
    ? { lines: all, others: [] }
    : { lines: all.slice(0, end), others: all.slice(end) };
}
