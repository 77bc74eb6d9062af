import { X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { dynamicCapacity, prefixFor } from "../../docker/subnet.ts";
import { assignment, byUsage, configCommand, unsetAdvice } from "../../output/advice.ts";
import { joinerId } from "../../naming/names.ts";
import { unknownString } from "../../naming/resourceTypes.ts";
import { guestPattern } from "../../serf/guests.ts";
import { programErrors } from "../program/program.ts";
import { isSecretName, plainSecretsError, secretPath, setSecret } from "../secrets.ts";
import { appTopologyErrors, balancerTopologyErrors, isMultiHost } from "../topologyRules.ts";
import type { DeploymentFacts, Settings } from "../types.ts";
import { hasInstances, healthAgentPort } from "./app.ts";
import type { BalancedApp } from "./balancedApps.ts";
import type { BalancerTls } from "./balancer.ts";
import { tmpfsWarnings, uploadErrors } from "./uploadRules.ts";
import { type AppGroup, appTag, balancedApps, maxInstances } from "./groups.ts";
import { sameNameNotes, sharedVolumeErrors } from "./volumeRules.ts";
import { certifiedHosts, hostsOf, internalApps, isWildcard, routeErrors } from "./routes.ts";

export function appErrors(settings: Settings, facts: DeploymentFacts): string[] {
  const { groups, secrets, subnet } = settings;
  const names = Object.keys(secrets);
  const peakInstances = maxInstances(groups);
  return [
    ...balancerErrors(settings),
    ...sharedVolumeErrors(groups),
    ...aliasErrors(groups),
    names.length > 0 && !facts.isSecret?.("secrets") && plainSecretsError(names),
    ...groups.flatMap((group) => groupErrors(group, settings, facts)),
    peakInstances > dynamicCapacity(subnet) &&
      `groups have ${peakInstances / 2} instances of apps, and while one changes there are twice as many, but subnet ` +
        `${subnet.cidr} has ${dynamicCapacity(subnet)} addresses for them; choose a subnet of ` +
        `/${prefixFor(0, peakInstances)} or larger`,
  ].filter((error) => typeof error === "string");
}

function groupErrors(
  { name, app, tags }: AppGroup,
  settings: Settings,
  facts: DeploymentFacts,
): (string | false | undefined)[] {
  if (app === undefined) return [];
  const setting = `groups.${name}.app`;
  const { network, port } = app;
  return [
    ...appTopologyErrors(app, settings).map((error) => `${setting}.${error}`),
    // Only the balancer could run the app's health check on that network.
    network &&
      !isMultiHost(settings) &&
      port !== undefined &&
      settings.balancer === undefined &&
      `${setting}.network is ${network}, but there is no balancer, and nobody else reaches that network; set balancer, for ` +
        `example with ${assignment("balancer.port", 8080)}`,
    port === healthAgentPort &&
      hasInstances(app) &&
      `${setting}.port is ${port}, but the health agent has that port in the same container; choose another`,
    ...uploadErrors(app, settings, facts).map((error) => `${setting}.${error}`),
    appTag in tags &&
      port !== undefined &&
      `groups.${name}.tags.${appTag} is ${JSON.stringify(tags[appTag])}, but the group has an app, whose port is in ` +
        "that tag; rename the tag",
    ...programErrors(setting, app, settings.secrets, facts),
  ];
}

function balancerErrors(settings: Settings): string[] {
  const { groups, balancer } = settings;
  if (balancer === undefined) return [];
  const apps = balancedApps(groups);
  const topologyErrors = balancerTopologyErrors(balancer, settings);
  return [
    ...routeErrors(apps),
    apps.length === 0 &&
      "balancer is set, but no group has an app with a port, to which it could send requests; add one, or " +
        unsetAdvice("balancer"),
    certificateError(settings),
    balancer.tls?.authority && topologyErrors.length === 0 && acmeError(balancer.tls, apps),
    ...topologyErrors,
  ].filter((error) => typeof error === "string");
}

/** Docker's DNS would answer a name that two groups have with both addresses. */
function aliasErrors(groups: readonly AppGroup[]): string[] {
  const owners = new Map(groups.map(({ name }) => [name, name]));
  return groups.flatMap(({ name: group, app }) =>
    (app?.aliases ?? []).flatMap((alias) => {
      const owner = owners.get(alias.toLowerCase());
      owners.set(alias.toLowerCase(), group);
      return owner
        ? `groups.${group}.app.aliases has ${alias}, which is already a name of ${owner}; remove it`
        : [];
    }),
  );
}

/** The error if ACME is configured but cannot issue the certificates that the apps need. */
function acmeError({ certificate, authority }: BalancerTls, apps: readonly BalancedApp[]) {
  const email = `balancer.tls.email is ${authority!.email}`;
  const wildcard = apps.flatMap(hostsOf).find((host = "") => isWildcard(host));
  if (wildcard !== undefined && certificate === undefined) {
    return (
      `${email}, but the authority issues none for ${wildcard} that way; put your own into secrets, and name it in ` +
      "balancer.tls.certificate, or list the names themselves as host"
    );
  }
  return (
    certifiedHosts(apps).length === 0 &&
    `${email}, but no app has a host for which a certificate could be ordered; name it, for example with ` +
      assignment(`groups.${apps[0]?.group ?? "web"}.app.host`, "shop.example")
  );
}

function certificateError({ balancer, secrets }: Settings): string | undefined {
  const name = balancer?.tls?.certificate;
  const pem = name && secrets[name];
  if (name === undefined || pem === unknownString) return undefined;
  // The message omits the value, which may be the private key itself.
  if (!isSecretName(name))
    return `balancer.tls.certificate is not the name of an entry of secrets; store the value with ${setSecret("NAME")}, and put NAME here`;
  const advice = byUsage(
    `set it with \`${configCommand("set", `--secret --path ${secretPath(name)} < FILE`)}\``,
    "add it to secrets",
  );
  if (pem === undefined) {
    return `balancer.tls.certificate is ${name}, which is not in secrets; ${advice}`;
  }
  const error = pemError(pem);
  return error && `secrets.${name} ${error}; ${advice}`;
}

/** Problems that visitors of the apps will notice. They do not stop an `up`, which may fix something else. */
export function appWarnings(settings: Settings, now = new Date()): string[] {
  const { balancer, groups, secrets } = settings;
  const name = balancer?.tls?.certificate;
  const pem = name && secrets[name];
  // HAProxy serves the first certificate.
  const expiry = pem && pem !== unknownString && new Date(certificatesIn(pem)[0]!.validTo);
  const isPublicOnPort80 = balancer?.port === 80 && !balancer.address.startsWith("127.");
  return [
    expiry &&
      expiry < now &&
      `secrets.${name} has a certificate that expired on ${expiry.toISOString().slice(0, 10)}, and browsers refuse it. ` +
        `Renew it; set it with ${setSecret(name)}`,
    // A user who configured a trusted proxy knows what it has to forward.
    balancer?.tls?.authority &&
      !isPublicOnPort80 &&
      balancer.trustedProxies.length === 0 &&
      `balancer.tls.email has certificates ordered, for which the authority asks at port 80 of each host. balancer.port is ${balancer.port} ` +
        `and balancer.address is ${balancer.address}, so something in front has to pass its requests on; or set them to 80 and 0.0.0.0.`,
    ...nameConflictWarnings(settings),
    ...groups.flatMap(tmpfsWarnings),
  ].filter((warning) => typeof warning === "string");
}

/** Serf names a member after its host name, which an instance shares with the one that it replaces. */
function nameConflictWarnings({ groups, guests }: Settings): string[] {
  return groups
    .filter(({ app }) => app && hasInstances(app) && !app.stopFirst && !app.schedule)
    .filter(({ name }) => guestPattern(guests).test(joinerId(name, 1)))
    .map(
      ({ name }) =>
        `guests lists ${joinerId(name, 1)}, the host name of an instance of groups.${name}.app. If that app embeds Serf, its new ` +
        `instance loses a name conflict with the previous one in every release, and leaves; set groups.${name}.app.stopFirst, or ` +
        "give each start a member name of its own.",
    );
}

/** Valid settings that may not do what the user expects. */
export function appNotes(settings: Settings): string[] {
  const unrouted = unroutedGroups(settings).map(
    (group) =>
      `groups.${group}.app has a port, but neither host nor path, so only other containers reach it.`,
  );
  return [...unrouted, ...sameNameNotes(settings.groups)];
}

function unroutedGroups({ balancer, groups }: Settings): string[] {
  return balancer === undefined ? [] : internalApps(balancedApps(groups)).map(({ group }) => group);
}

/** @returns the rest of a sentence that begins with the secret; undefined if HAProxy can serve the certificate. */
export function pemError(pem: string): string | undefined {
  if (/-----\\n/.test(pem)) {
    return "has \\n as two letters where its lines should end, as forms and variables pass it on";
  }
  try {
    // An empty string would count as a missing option.
    const text = `${pem}\n`;
    createSecureContext({ cert: text, key: text });
  } catch (error) {
    const reason = (error as Error).message.split(":").at(-1)!.trim();
    return `is no certificate with its private key, both in PEM (${reason}), which balancer.tls needs`;
  }
  const [first, ...others] = certificatesIn(pem);
  const keys = pem.match(/-----BEGIN [A-Z ]*PRIVATE KEY-----/g) ?? [];
  // CA certificates only form the chain from the first certificate to its root.
  const second = others.find(
    ({ ca, fingerprint256 }) =>
      fingerprint256 !== first!.fingerprint256 && (!ca || keys.length > 1),
  );
  if (second === undefined) return undefined;
  return (
    `has certificates for ${namesIn(first!)} and for ${namesIn(second)}, but the balancer serves only the first one; ` +
    "get one for all names"
  );
}

function certificatesIn(pem: string): X509Certificate[] {
  const texts = pem.match(/-----BEGIN CERTIFICATE-----[^]+?-----END CERTIFICATE-----/g) ?? [];
  return texts.map((text) => new X509Certificate(text));
}

function namesIn({ subjectAltName, subject }: X509Certificate): string {
  return (subjectAltName ?? subject).replaceAll(/DNS:|CN=/g, "").replaceAll("\n", ", ");
}
