import { generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { unknownString } from "../../../../../lib/naming/resourceTypes.ts";
import { balancedApps } from "../../../../../lib/settings/apps/groups.ts";
import { httpRoutes } from "../../../../../lib/settings/apps/routes.ts";
import { appNotes, appWarnings, pemError } from "../../../../../lib/settings/apps/rules.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { settingsErrorsOf, place } from "../../../support/settings.ts";

const read = (name: string) =>
  readFileSync(join(import.meta.dirname, "../../apps/balancer", `${name}.pem`), "utf8");

// Generated only for this test: `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500`.
const pem = read("site");
const [certificate, key] = pem.split(/(?=-----BEGIN PRIVATE KEY-----)/) as [string, string];
const tls = { certificate: "site" };

const isSecret = (setting: string) => setting === "secrets";
const configured = (balancer?: object, site = pem, host: unknown = "shop.example") => ({
  groups: JSON.stringify({
    web: { count: 1, app: { image: "nginx", port: 80, check: "/", host } },
    db: { count: 1, app: { image: "postgres", port: 5432 } },
  }),
  secrets: JSON.stringify({ site }),
  ...(balancer && { balancer: JSON.stringify(balancer) }),
});
const settingsOf = (...values: Parameters<typeof configured>) =>
  parseSettings(configured(...values), { ...place, isSecret });

test("an expired certificate is named with its date", () => {
  expect(appWarnings(settingsOf({ tls }))).toEqual([]);
  const later = new Date("2999-01-01");
  expect(appWarnings(settingsOf({ tls }), later)).toEqual([
    expect.stringMatching(
      /^secrets\.site has a certificate that expired on 2126-11-27, and browsers refuse it\. Renew it; set it with `/,
    ),
  ]);
  expect(appWarnings(settingsOf({ tls }, unknownString), later)).toEqual([]);
});

test("an ACME server that may not reach the balancer is a warning", () => {
  const warnings = (balancer: object) =>
    appWarnings(settingsOf({ tls: { ...tls, email: "ops@shop.example" }, ...balancer }));
  expect(warnings({})).toEqual([
    expect.stringMatching(
      /port 80 of each host\. balancer\.port is 8080 and balancer\.address is 127/,
    ),
  ]);
  expect(warnings({ port: 80, address: "0.0.0.0" })).toEqual([]);
  expect(warnings({ trustedProxies: ["192.0.2.7"] })).toEqual([]);
});

test("an app that the balancer leaves to other containers is named", () => {
  expect(appNotes(settingsOf({ port: 80 }))).toEqual([
    "groups.db.app has a port, but neither host nor path, so only other containers reach it.",
  ]);
  expect(appNotes(settingsOf())).toEqual([]);
});

test("a certificate and its key are accepted in any order", () => {
  expect(pemError(pem)).toBeUndefined();
  expect(pemError(`${key}${certificate}`)).toBeUndefined();
});

test("a mismatched key is rejected, as is either part alone, or anything else", () => {
  const { privateKey: otherKey } = generateKeyPairSync("ec", {
    namedCurve: "P-256",
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
    publicKeyEncoding: { type: "spki", format: "pem" },
  });
  for (const text of [`${certificate}${otherKey}`, key, certificate, "/etc/ssl/site.pem", ""]) {
    expect(pemError(text)).toMatch(/^is no certificate with its private key, .*\(.*\w{5}.*\)/);
  }
});

test("lines that a form has joined are reported as such", () => {
  expect(pemError(pem.replaceAll("\n", "\\n"))).toMatch(/^has \\n as two letters/);
});

test("a second certificate is rejected, but CA certificates are not", () => {
  expect(pemError(`${pem}${read("second")}`)).toMatch(
    /^has certificates for .+ and for second\.example, but the balancer serves only the first one/,
  );
  // The test certificate is self-signed.
  expect(pemError(`${pem}${certificate}`)).toBeUndefined();
});

test("the settings refuse what no authority can issue", () => {
  const errors = (host: unknown, more: object = {}) => {
    const balancer = { address: "0.0.0.0", tls: { email: "ops@shop.example", ...more } };
    return settingsErrorsOf(configured(balancer, pem, host), { isSecret });
  };
  expect(errors("shop.example")).toEqual([]);
  expect(errors(["shop.example", "*.shop.example"], tls)).toEqual([]);
  expect(errors(["shop.example", "*.shop.example"])).toEqual([
    "balancer.tls.email is ops@shop.example, but the authority issues none for *.shop.example that way; put your own into " +
      "secrets, and name it in balancer.tls.certificate, or list the names themselves as host",
  ]);
  expect(errors("")).toEqual([
    "balancer.tls.email is ops@shop.example, but no app has a host for which a certificate could be ordered; name it, for " +
      "example with `pulumi config set --path groups.web.app.host shop.example`",
  ]);
});

test("the settings refuse what HAProxy could not read", () => {
  const errors = (site: string) => settingsErrorsOf(configured({ tls }, site), { isSecret });
  expect(errors(unknownString)).toEqual([]);
  expect(errors(certificate)).toEqual([
    expect.stringMatching(
      /^secrets\.site is no certificate with its private key, .* --path secrets\.site < FILE`$/,
    ),
  ]);
});

test("a key in place of the secret's name is not printed", () => {
  const errors = settingsErrorsOf(configured({ tls: { certificate: pem } }), { isSecret });
  expect(errors).toEqual([
    expect.stringMatching(/^balancer\.tls\.certificate is not the name of an entry of secrets; /),
  ]);
  expect(errors.join()).not.toContain("PRIVATE KEY");
});

test("the advice quotes a secret's name with a dot, which Pulumi would read as a nested map", () => {
  const errors = settingsErrorsOf({
    groups: JSON.stringify({
      web: { count: 1, app: { image: "nginx", port: 80, secrets: ["db.key"] } },
    }),
    balancer: JSON.stringify({ tls: { certificate: "site.pem" } }),
  });
  expect(errors).toEqual([
    expect.stringContaining(`--path 'secrets["site.pem"]' < FILE\``),
    expect.stringContaining(`--path 'secrets["db.key"]'\``),
  ]);
});

test.each([0, 1])("advice %i for a web app and a database makes the web app the site", (index) => {
  const apps: Record<string, object> = {
    db: { image: "postgres", port: 5432, checkCommand: "pg_isready" },
    web: { image: "shop", port: 3000, checkCommand: "bin/health" },
  };
  const values = () => ({
    balancer: JSON.stringify({ port: 8080 }),
    groups: JSON.stringify({
      db: { count: 1, app: apps["db"] },
      web: { count: 2, app: apps["web"] },
    }),
  });
  const commands = /`pulumi config set --path groups\.(\w+)\.app\.(\w+) (\S+)`/g;
  const advice = [...settingsErrorsOf(values()).join().matchAll(commands)];
  expect(advice).toHaveLength(2);
  const [, group = "", key = "", value = ""] = advice[index]!;
  apps[group] = { ...apps[group], [key]: value === "true" || value };
  const { groups } = parseSettings(values(), place);
  expect(httpRoutes(balancedApps(groups)).map(({ name }) => name)).toEqual(["web"]);
});

test("an instance cannot have the health agent's port, but a user's own container can", () => {
  const errorsOf = (app: object) =>
    settingsErrorsOf({
      groups: JSON.stringify({ web: { count: 1, app: { ...app, port: 29_746 } } }),
    });
  expect(errorsOf({ image: "nginx" })).toEqual([
    "groups.web.app.port is 29746, but the health agent has that port in the same container; choose another",
  ]);
  expect(errorsOf({ container: "api" })).toEqual([]);
});
