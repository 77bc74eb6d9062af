import { expect, test } from "vitest";
import { checkOptions } from "../../../../../lib/apps/balancer/backends.ts";
import { balancerConfig } from "../../../../../lib/apps/balancer/config.ts";
import type { BalancedApp } from "../../../../../lib/settings/apps/balancedApps.ts";
import { parseBalancer } from "../../../../../lib/settings/apps/balancer.ts";

const subnet = { cidr: "172.30.0.0/24", gateway: "172.30.0.1" };
const tls = { port: 443, certificate: "site" };

const read = (values: object) => parseBalancer({ port: 80, ...values }, () => undefined)!;

interface Written {
  readonly config: string;
  readonly networks: readonly string[];
  readonly apps: Record<string, { readonly options: string; readonly needsReload: boolean }>;
  readonly authority?: object;
  readonly stopTimeout?: number;
}

function written(values: object, apps: readonly BalancedApp[] = []): Written {
  return JSON.parse(balancerConfig(read(values), apps, subnet)) as Written;
}

/** The sections of haproxy.cfg without comments, by their first line. */
function sections(values: object, apps: readonly BalancedApp[]): Record<string, string[]> {
  const { config } = written(values, apps);
  const found: Record<string, string[]> = {};
  let lines: string[] = [];
  for (const line of config.split("\n").filter((line) => !/^\s*(#|$)/.test(line))) {
    if (line.startsWith(" ")) lines.push(line.trim());
    else found[line] = lines = [];
  }
  return found;
}

test("each app is checked by a request or a connection, also at servers that are added later", () => {
  const apps = [
    { group: "web", check: "/up", guests: ["own-*"] },
    { group: "api", path: "/api", hosts: ["api:80"] },
  ];
  for (const { options } of Object.values(written({}, apps).apps))
    expect(options).toMatch(/^check /);
  const found = sections({}, apps);
  expect(found["backend web"]).toContain("option httpchk");
  expect(found["backend api"]).not.toContain("option httpchk");
});

test("two balancers also accept connections for each port that a port proxy holds", () => {
  const apps = [{ group: "web" }, { group: "db", tcp: 5432 }];
  const found = sections({ count: 2, tls }, apps);
  const held = (port: number) => `bind "unix@\${SERF_DATA}/sockets/${port}" accept-proxy`;
  expect(found["frontend http_in"]).toContain(held(80));
  expect(found["frontend http_in"]).toContainEqual(expect.stringContaining(`${held(443)} ssl crt`));
  expect(found["frontend db_tcp"]).toContain(held(5432));
  expect(JSON.stringify(sections({ tls }, apps))).not.toContain("accept-proxy");
});

test("the servers are data beside HAProxy's text, without the addresses that a later start must not trust", () => {
  const instances = [{ id: "web-1", host: "0123456789ab", address: "10.0.0.9" }];
  const apps = (instances: BalancedApp["instances"]) => [
    { group: "web", port: 80, instances, guests: ["own-*"] },
    { group: "own", port: 80, hosts: ["own:80"] },
  ];
  const file = written({}, apps(instances));
  expect(file.apps).toMatchObject({
    web: { instances: [{ id: "web-1", host: "0123456789ab", port: 80 }], guests: ["own-*"] },
    own: { instances: [], hosts: ["own:80"] },
  });
  expect(file.config).toBe(written({}, apps([])).config);
  expect(JSON.stringify(file)).not.toContain("10.0.0.9");
});

test.each([
  ["balance roundrobin", "", false],
  ["default-server maxconn 5\ndefault-server  weight 2 # why", " maxconn 5  weight 2", false],
  ["backend other\ndefault-server maxconn 5\ncookie ID insert", "", false],
  ["cookie ID insert dynamic", "", true],
  ["default-server on-marked-down shutdown-sessions", " on-marked-down shutdown-sessions", true],
  [`default-server agent-send "a#\\"b" # it's`, ` agent-send "a#\\"b"`, true],
])("%j gives each server the options %j; needs a reload: %s", (haproxy, options, needsReload) => {
  expect(written({}, [{ group: "web", haproxy }]).apps["web"]).toMatchObject({
    options: checkOptions + options,
    needsReload,
  });
});

test("custom lines can use Docker's DNS, unless they define resolvers of that name", () => {
  const resolvers = (haproxy: string) =>
    written({}, [{ group: "web", haproxy }]).config.match(/^resolvers engine/gm)?.length ?? 0;
  const server = "server own own:80 resolvers engine";
  expect(["balance source", server, `${server}\nresolvers engine`].map(resolvers)).toEqual([
    0, 1, 1,
  ]);
});

test("one of two balancers waits as long as the slowest app behind it, and at most five minutes", () => {
  const app = (group: string, stopTimeout: number, isInternal = false) => {
    const instances = [{ id: `${group}-1`, host: group, address: "10.0.0.9", stopTimeout }];
    return { group, port: 80, instances, isInternal };
  };
  const apps = [app("web", 10), app("api", 45), app("db", 120, true)];
  expect(written({ count: 2 }, apps).stopTimeout).toBe(45);
  expect(written({ count: 2 }, [app("web", 3600)]).stopTimeout).toBe(300);
  expect(written({}, apps)).not.toHaveProperty("stopTimeout");
});

test("the program gets the networks where servers may be", () => {
  expect(written({}).networks).toEqual([subnet.cidr]);
  expect(written({ guestNetworks: ["192.0.2.0/24", "10.0.0.7"] }).networks).toEqual([
    subnet.cidr,
    "192.0.2.0/24",
    "10.0.0.7/32",
  ]);
});

test("a request is retried on another instance only if the retry cannot duplicate its effect", () => {
  const never =
    "http-request disable-l7-retry if !{ method GET HEAD OPTIONS } || { req.body_size gt 0 } || " +
    "{ req.hdr(transfer-encoding) -m found }";
  expect(sections({}, [{ group: "web" }])["backend web"]).toContain(never);
  expect(sections({}, [{ group: "db", tcp: 5432 }])["backend db"]).not.toContain(never);
});

test("the statistics are for the host, not for the apps, on whatever network these are", () => {
  const frontend = (app: object) =>
    sections({ stats: 8404 }, [{ group: "web", ...app }])["frontend stats_in"];
  expect(frontend({})).toContain(
    "tcp-request connection reject if { src 172.30.0.0/24 } !{ src 172.30.0.1 }",
  );
  const refusal = "tcp-request connection reject if !{ dst 172.30.0.0/24 }";
  expect(frontend({ network: "own" })).toContain(refusal);
  expect(frontend({})).not.toContain(refusal);
});

test("under maintenance no app gets a request or a connection", () => {
  const found = sections({ maintenance: true }, [{ group: "web" }, { group: "db", tcp: 5432 }]);
  expect(found["frontend http_in"]).toEqual([
    "bind :8080",
    expect.stringMatching(/^http-request return status 503 .* hdr Retry-After 60 /),
  ]);
  expect(found["frontend db_tcp"]).toContain("tcp-request connection reject");
});

test("a stripped path prefix includes all slashes, so that no redirect points to another host", () => {
  const app = { group: "api", path: "/api", stripPath: true } as const;
  expect(sections({}, [app])["backend api"]).toContain(
    "http-request replace-path '^/api/*(.*)$' '/\\1'",
  );
});

test("requests go to the app with their host and path, and others to the one without, if there is one", () => {
  const api = { group: "api", path: "/api/" };
  const apps = [{ group: "web", check: "/" }, api, { group: "shop", host: "shop.example" }];
  expect(sections({}, apps)["frontend http_in"]!.slice(-6)).toEqual([
    "acl host_shop req.hdr(host),host_only -i 'shop.example'",
    "use_backend shop if host_shop",
    "acl path_api path '/api'",
    "acl path_api path_beg '/api/'",
    "use_backend api if path_api",
    "default_backend web",
  ]);
  expect(sections({}, [api])["frontend http_in"]).toContain("default_backend no_app");
});

test("HTTP is redirected to HTTPS unless the setting says no", () => {
  const redirect =
    "http-request redirect code 308 prefix https://%[req.hdr(host),host_only] unless { req.hdr(X-Forwarded-Proto) -i https }";
  const frontend = (values: object) => sections(values, [{ group: "web" }])["frontend http_in"]!;
  expect(frontend({ tls })).toContain(redirect);
  expect(frontend({ tls: { ...tls, port: 8443 } })).toContain(
    redirect.replace("host_only]", "host_only]:8443"),
  );
  expect(frontend({ tls: { ...tls, redirect: false } })).not.toContain(redirect);
  expect(frontend({})).not.toContain(redirect);
});

const email = "ops@shop.example";
const hosts = [
  { group: "shop", host: ["shop.example", "*.shop.example"] },
  { group: "api", host: "shop.example", path: "/api" },
  { group: "own", host: "own.example", isInternal: true as const },
];

test("nothing blocks an ACME server's requests", () => {
  const read = (values: object) =>
    sections({ tls: { port: 443, email }, ...values }, hosts)["frontend http_in"]!;
  const asked = "{ path_beg /.well-known/acme-challenge/ }";
  const sent = `use_backend acme_challenge if ${asked}`;
  for (const values of [{}, { maintenance: true }, { haproxy: "http-request deny" }]) {
    const rules = read(values).filter((line) => /^(http-request|use_backend)/.test(line));
    expect(rules[0]).toBe(`http-request allow if ${asked}`);
    expect(rules.find((line) => line.startsWith("use_backend"))).toBe(sent);
  }
  const lines = read({ haproxy: "use_backend own" });
  expect(lines.indexOf(sent)).toBe(
    lines.findIndex((line) => line.startsWith("use_backend own")) - 1,
  );
});

test("only hosts with a certificate are redirected", () => {
  const frontend = (tls: object) =>
    sections({ tls: { email, ...tls } }, [{ group: "web", host: "a.example" }])[
      "frontend http_in"
    ]!;
  const pending = "{ req.hdr(host),host_only -i -f /tmp/pending }";
  const unless = (tls: object) =>
    / unless (.*)/.exec(frontend(tls).find((line) => line.includes("redirect"))!)![1];
  const isHttps = "{ req.hdr(X-Forwarded-Proto) -i https }";
  expect(unless({})).toBe(`${isHttps} || !certified || ${pending}`);
  expect(unless({ certificate: "site" })).toBe(`${isHttps} || ${pending}`);
  expect(frontend({})).toContain("bind :8443 ssl strict-sni crt /tmp/served alpn h2,http/1.1");
  expect(frontend({ certificate: "site" })).toContain(
    "bind :8443 ssl crt /etc/serf/private/balancer.pem crt /tmp/served alpn h2,http/1.1",
  );
});

test("the program orders certificates for the hosts of requests from outside", () => {
  const authority = (tls: object) => written({ tls }, hosts).authority;
  expect(authority({ certificate: "site" })).toBeUndefined();
  expect(authority({ email })).toEqual({
    email,
    directory: "https://acme-v02.api.letsencrypt.org/directory",
    hosts: ["shop.example"],
  });
});

test("the headers about a request's origin are the balancer's own, unless a trusted proxy has sent them", () => {
  const lines = (values: object) =>
    sections(values, [{ group: "web" }])["frontend http_in"]!.filter((line) =>
      line.includes("-header"),
    );
  expect(lines({})).toEqual([
    "http-request del-header X-Forwarded- -m beg",
    "http-request del-header Forwarded",
    "http-request del-header X-Real-IP",
    "http-request set-header X-Forwarded-For %[src]",
    "http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]",
  ]);
  expect(lines({ trustedProxies: ["host"] })).toEqual(lines({ trustedProxies: [subnet.gateway] }));
  expect(lines({ trustedProxies: ["10.0.0.0/8", "192.0.2.7"] }).slice(2, 4)).toEqual([
    "http-request del-header X-Real-IP unless { src 10.0.0.0/8 192.0.2.7 }",
    "http-request set-header X-Forwarded-For %[src] unless { src 10.0.0.0/8 192.0.2.7 } { req.hdr(X-Forwarded-For) -m found }",
  ]);
});

test("each client has its connection, and each of its requests a socket to the app", () => {
  const values = (maxConnections: number) => {
    const found = sections({ maxConnections }, []);
    return [found["global"]![0], found["defaults"]![1]];
  };
  expect(values(2000)).toEqual(["maxconn 21000", "maxconn 2000"]);
  expect(values(100_000)).toEqual(["maxconn 500000", "maxconn 100000"]);
});

test("user input stays a single token", () => {
  const host = `it's "a" $HOME # \\`;
  expect(sections({}, [{ group: "web", host }])["frontend http_in"]).toContain(
    `acl host_web req.hdr(host),host_only -i 'it'"'"'s "a" $HOME # \\'`,
  );
});
