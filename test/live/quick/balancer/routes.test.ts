import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { customLineErrors } from "../../../../lib/apps/balancer/customLines.ts";
import { validateCustomLines } from "../../../../lib/apps/release/balancing.ts";
import { haproxyLineErrors } from "../../../../lib/apps/preflight.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { containerLog } from "../../../../lib/docker/logs.ts";
import { groupLabel } from "../../../../lib/naming/labels.ts";
import type { BalancedApp, BalancedInstance } from "../../../../lib/settings/apps/balancedApps.ts";
import { balancedApps, balancerGroup } from "../../../../lib/settings/apps/groups.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { docker } from "../../../support/docker.ts";
import { place } from "../../../unit/support/settings.ts";
import { ask } from "../../support/ask.ts";
import { balancerWith, Bed } from "./bed.ts";

// The routing settings, and the custom HAProxy lines that docs/sites/routing.md shows.

const port = 18_488;
const name = "serf-e2e-routes";
const bed = new Bed(name, "172.31.238");
const read = (values: object) => balancerWith({ port, ...values });

/** The example from the documentation. */
const documented = (() => {
  const text = readFileSync("docs/sites/routing.md", "utf8");
  const [, example] = /## HAProxy's own settings[^]*?```yaml\n([^]*?)```/.exec(text)!;
  return parse(example!) as {
    "serf:groups": Record<string, { app: { haproxy: string } }>;
    "serf:balancer": { haproxy: string };
  };
})();
const linesOf = (group: string) => documented["serf:groups"][group]!.app.haproxy;

/** A server that responds with its name, the path, and the headers that say where the request came from. */
const echo = (site: string) => `
  cat > /tmp/serve << 'END'
#!/bin/sh
read -r _ path _
while read -r line && [ \${#line} -gt 1 ]; do
  case $line in [Xx]-[Ff]orwarded-[Pp]refix:*) prefix=$(echo \${line#*: } | tr -d '\\r') ;; esac
done
text="${site} $path $prefix"
printf 'HTTP/1.1 200 OK\\r\\nContent-Type: text/html\\r\\nContent-Length: %s\\r\\n\\r\\n%s' \${#text} "$text"
END
  chmod +x /tmp/serve; exec nc -ll -p 8080 -e /tmp/serve`;

const sites: BalancedInstance[] = [];

const get = (path: string, headers: Readonly<Record<string, string>> = {}) =>
  ask(port, path, "GET", headers);

const serve = (apps: readonly Omit<BalancedApp, "port">[], values: object = {}) =>
  bed.configure(
    read(values),
    apps.map((app, index) => ({ port: 8080, instances: [sites[index]!], ...app })),
  );

beforeAll(async () => {
  await bed.build();
  await bed.startBalancer(read({}), []);
  for (const [index, site] of ["one", "two", "three"].entries()) {
    await bed.startApp(site, site, 101 + index, echo(site));
    sites.push(await bed.instance(site, 101 + index));
  }
}, 600_000);

test("each request reaches the app with the most specific match, at the path that the app expects", async () => {
  await serve([
    { group: "shop", host: ["shop.example", "www.shop.example"], redirect: true },
    { group: "tenants", host: ["*.shop.example", "other.example"] },
    { group: "api", host: "shop.example", path: "/a.pi", stripPath: true },
  ]);
  const answer = async (host: string, path = "/") => (await get(path, { host })).text;
  await expect.poll(() => answer("shop.example")).toBe("one /");
  expect(await answer("SHOP.example:8080", "/x?y=1")).toBe("one /x?y=1");
  expect(await answer("a.shop.example")).toBe("two /");
  expect(await answer("b.a.shop.example")).toBe("two /");
  expect(await answer("other.example", "/a.pi/x")).toBe("two /a.pi/x");
  expect(await answer("workshop.example")).toContain("No app is configured");
  expect((await get("/", { host: "workshop.example" })).status).toBe(404);
  expect(await answer("shop.example", "/a.pi")).toBe("three / /a.pi");
  expect(await answer("shop.example", "/a.pi//evil.example/?q=/a.pi/")).toBe(
    "three /evil.example/?q=/a.pi/ /a.pi",
  );
  expect(await answer("shop.example", "/aXpi/")).toBe("one /aXpi/");
  const redirected = async (host: string) => {
    const { status, headers } = await get("/x?y=1", { host });
    return [status, headers["location"]];
  };
  expect(await redirected("www.shop.example")).toEqual([308, "http://shop.example/x?y=1"]);
  expect(await redirected("WWW.shop.example:81")).toEqual([308, "http://shop.example:81/x?y=1"]);
});

test("the documented lines behave as documented", async () => {
  const shop = { group: "shop", check: "/", haproxy: linesOf("shop"), instances: sites };
  await serve([shop], { haproxy: documented["serf:balancer"].haproxy, accessLog: true });
  await expect.poll(async () => (await get("/")).status).toBe(401);
  const authorization = `Basic ${Buffer.from("ada:secret").toString("base64")}`;
  const first = await get("/", { authorization, "accept-encoding": "gzip" });
  expect(first).toMatchObject({ status: 200, headers: { "content-encoding": "gzip" } });
  const [cookie] = String(first.headers["set-cookie"]).split(";");
  const seen = new Set<string>();
  for (let count = 0; count < 9; count++) {
    seen.add((await get("/", { authorization, cookie: cookie! })).text);
  }
  expect(seen.size).toBe(1);
  await serve([shop], { haproxy: documented["serf:balancer"].haproxy, accessLog: true });
  expect(seen).toContain((await get("/", { authorization, cookie: cookie! })).text);
  const status = async () => (await get("/", { authorization })).status;
  const answers = new Set<number>();
  for (let count = 0; count < 100; count++) answers.add(await status());
  expect([...answers]).toEqual([200, 429]);
  // HAProxy responds before the engine has its log lines.
  const denied = /http_in .* 429 .*"GET \/ HTTP\/1.1"/;
  await expect
    .poll(() => containerLog(clientEngine(), bed.balancer), { timeout: 10_000 })
    .toMatch(denied);
});

test("an HTTP/2-only app gets HTTP/2, even in a user-managed container", async () => {
  const config =
    "defaults\n mode http\n timeout client 5s\nfrontend grpc\n bind :8080 proto h2\n http-request return status 200 content-type text/plain string OK";
  await docker([
    ...["run", "--detach", "--name", `${name}-grpc`, "--network", name, "--ip", bed.address(110)],
    ...["--network-alias", "grpc", "--entrypoint", "sh", `${name}-haproxy`],
    ...["-c", `echo '${config}' > /tmp/h.cfg; exec haproxy -f /tmp/h.cfg`],
  ]);
  const haproxy = linesOf("grpc");
  const asked = () =>
    new Promise<string>((resolve, reject) => {
      const session = connect(`http://127.0.0.1:${port}`).on("error", reject);
      let text = "";
      session
        .request({ ":path": "/" })
        .on("error", reject)
        .on("data", (part: Buffer) => (text += part.toString()))
        .on("end", () => {
          session.close();
          resolve(text);
        });
    });
  const instance = await bed.instance("grpc", 110);
  for (const place of [{ instances: [instance] }, { instances: [], hosts: ["grpc:8080"] }]) {
    await serve([{ group: "grpc", haproxy, ...place }]);
    await expect.poll(asked, { timeout: 10_000 }).toBe("OK");
  }
});

describe("a line that HAProxy rejects", () => {
  const subnet = { cidr: "172.31.238.0/24", gateway: "172.31.238.1" };
  const errors = (app: string, all?: string) =>
    customLineErrors(
      clientEngine(),
      bed.balancer,
      read(all === undefined ? {} : { haproxy: all }),
      [{ group: "web", port: 80, haproxy: app }],
      subnet,
    );

  test.each([
    [
      "\n# Comments count.\ncompresion algo gzip\n",
      /^groups\.web\.app\.haproxy has "compresion algo gzip" in line 3, which HAProxy refuses: unknown keyword/,
    ],
    [
      "http-request auth unless { http_auth(team) }",
      /in line 1, .* unable to find userlist 'team'/,
    ],
    ["stick on src table none", /^HAProxy refuses groups\.web\.app\.haproxy: .*stick-table 'none'/],
    [".if 1", /^HAProxy refuses groups\.web\.app\.haproxy: .*non-terminated/],
  ])("%j is reported", async (app, error) => {
    expect(await errors(app)).toEqual([expect.stringMatching(error)]);
  });

  test("may depend on other lines, from any app", async () => {
    const auth = "http-request auth unless { http_auth(team) }";
    expect(await errors(auth, "userlist team\nuser ada insecure-password x")).toEqual([]);
  });

  test("is refused by a preview, unless another HAProxy is about to read it, and by a release", async () => {
    const app = { image: "nginx", port: 80, haproxy: "foo" };
    const settings = parseSettings(
      {
        groups: JSON.stringify({ web: { count: 1, app } }),
        balancer: JSON.stringify({ port }),
      },
      place,
    );
    const running = { id: bed.balancer, isRunning: true, labels: { [groupLabel]: balancerGroup } };
    const seen = (image: string) => haproxyLineErrors(clientEngine(), settings, [running], [image]);
    const error = 'groups.web.app.haproxy has "foo" in line 1';
    expect(await seen(`${name}-haproxy`)).toEqual([expect.stringContaining(error)]);
    expect(await seen("another")).toEqual([]);
    const files = { image: "", volumes: { config: "", data: "" }, generation: "" };
    const release = validateCustomLines({
      settings: settings.balancer!,
      subnet,
      apps: balancedApps(settings.groups),
      balancers: [{ container: bed.balancer, engine: clientEngine(), ...files }],
    });
    await expect(release).rejects.toThrow(error);
  });
});
