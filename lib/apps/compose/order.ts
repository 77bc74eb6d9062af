/**
 * Converts `depends_on`, and the services that run once. Each of those becomes part of the `release` command of one app with
 * the same image, and whatever waited for it now starts after that app.
 */
import { isDeepStrictEqual } from "node:util";
import { programOf } from "./commands.ts";
import { best, type Conversion, type Service } from "./conversion.ts";
import { normalizeImage, pullAdvice } from "./images.ts";
import { type ComposeService, countOf, dependenciesOf } from "./model.ts";

const oneShotName =
  /(^|[_.-])(migrat(e|ions?|or)|init|setup|seed(er)?|bootstrap|collectstatic)($|[_.-])/i;

/** At the end of a script, since `migrate && serve` keeps running. */
const oneShotCommand =
  /\b(migrate|db:(prepare|seed|setup)|collectstatic|upgrade head)\b[^;&|\n]*\s*$/;

function isAwaited(name: string, all: readonly Service[]): boolean {
  return all.some(
    ({ compose }) => compose.depends_on?.[name]?.condition === "service_completed_successfully",
  );
}

/** Whether Compose starts a service again after it has exited with 0. */
export function alwaysRestarts({ restart, deploy }: ComposeService): boolean {
  return /^(always|unless-stopped|any)$/.test(deploy?.restart_policy?.condition ?? restart ?? "");
}

/** The services that run once, each after those that it waits for. */
export function findOneShots(all: readonly Service[]): Service[] {
  const seemsOneShot = ({ name, compose }: Service) =>
    !alwaysRestarts(compose) &&
    (compose.ports ?? compose.expose ?? compose.healthcheck?.test) === undefined &&
    (oneShotName.test(name) || oneShotCommand.test(compose.command?.join(" ") ?? ""));
  const depth = (service: Service) => reachable(service, (next) => composeEdges(all, next)).size;
  return all
    .filter((service) => isAwaited(service.name, all) || seemsOneShot(service))
    .toSorted((a, b) => depth(a) - depth(b));
}

function composeEdges(all: readonly Service[], { compose }: Service): Service[] {
  return all.filter(({ name }) => dependenciesOf(compose).includes(name));
}

function reachable(from: Service, edgesOf: (service: Service) => readonly Service[]): Set<Service> {
  const found = new Set(edgesOf(from));
  for (const service of found) for (const next of edgesOf(service)) found.add(next);
  return found;
}

export class Order {
  readonly #conversion: Conversion;
  /** The app whose release command each one-shot service is part of. */
  readonly #hosts = new Map<Service, Service>();

  /** @param entrance the service that gets the site's requests. */
  constructor(conversion: Conversion, entrance: Service | undefined) {
    this.#conversion = conversion;
    for (const oneShot of conversion.oneShots) this.#assign(oneShot, entrance);
  }

  /** The one-shot services that an app's release command runs, in order. */
  stepsOf(app: Service): Service[] {
    return this.#conversion.oneShots.filter((oneShot) => this.#hosts.get(oneShot) === app);
  }

  /** The apps that must be healthy before an app and its release command start. */
  after(app: Service): Service[] {
    const awaited = [app, ...this.stepsOf(app)].flatMap((service) => this.#awaitedBy(service));
    return [...new Set(awaited)].filter((other) => other !== app && countOf(other.compose) > 0);
  }

  /** The apps that stand for a service's dependencies. A one-shot service that is left out passes its own on. */
  #awaitedBy(service: Service): Service[] {
    const { oneShots } = this.#conversion;
    return this.#dependencies(service).flatMap((other) =>
      oneShots.includes(other) ? (this.#hosts.get(other) ?? this.#awaitedBy(other)) : other,
    );
  }

  #dependencies(service: Service): Service[] {
    const { services, oneShots } = this.#conversion;
    return composeEdges([...services, ...oneShots], service);
  }

  #assign(oneShot: Service, entrance: Service | undefined): void {
    const { services, oneShots } = this.#conversion;
    const { name, note, requireDecision } = oneShot;
    const { entrypoint, command } = programOf(oneShot);
    const isKnown = Boolean(entrypoint?.length) || Boolean(command?.length);
    const candidates = services.filter(
      (app) =>
        isKnown &&
        countOf(app.compose) > 0 &&
        hasSameImage(app, oneShot) &&
        this.#fits(oneShot, app),
    );
    const host = best(candidates, (app) => [
      !reachable(app, (service) => this.#dependencies(service)).has(oneShot),
      lostSettings(oneShot, app).length,
      // Later steps of a chain are best run by the same app.
      this.stepsOf(app).length === 0,
      app !== entrance,
    ]);
    if (host === undefined) {
      const reason = isKnown
        ? "no app with its image can run it in time, as a release command. Run it yourself before each start, or add it to an app's image and release"
        : `its command is unknown. ${pullAdvice}`;
      requireDecision(`service: is left out: it runs once, and ${reason}.`);
      return;
    }
    this.#hosts.set(oneShot, host);
    const outcome = `so it is now the release command of ${host.group}, with its settings. It runs while the old version serves, which keeps serving if it fails.`;
    if (isAwaited(name, [...services, ...oneShots])) note(`service: runs once, ${outcome}`);
    else
      requireDecision(
        `service: seems to run once, ${outcome} If it keeps running, give it restart: always and import again.`,
      );
    for (const [key, what] of lostSettings(oneShot, host))
      requireDecision(
        `${key}: ${what} not as in ${host.group}, whose settings the release command gets. Give both the same.`,
      );
  }

  /** Whether an app can run a one-shot service after all that the service waits for, and before all that waits for it. */
  #fits(oneShot: Service, app: Service): boolean {
    if (reachable(oneShot, (service) => this.#dependencies(service)).has(app)) return false;
    this.#hosts.set(oneShot, app);
    const hasCycle = reachable(app, (service) => this.after(service)).has(app);
    this.#hosts.delete(oneShot);
    return !hasCycle;
  }
}

function hasSameImage(first: Service, second: Service): boolean {
  const imageOf = ({ build, compose }: Service) =>
    build === undefined
      ? normalizeImage(compose.image ?? "")
      : [build.context, build.dockerfile ?? "Dockerfile", build.target, build.args ?? {}];
  return isDeepStrictEqual(imageOf(first), imageOf(second));
}

/** The keys that do not change what a one-shot service does, or that are compared in another way. */
const ignoredKeys =
  /^(image|build|entrypoint|command|environment|env_file|depends_on|restart|deploy|networks|links|container_name|profiles|healthcheck|labels|logging|pull_policy|develop|platform|tty|stdin_open|x-.*)$/;

/** The settings of a one-shot service that it would not get from an app: each key, and the beginning of a sentence. */
function lostSettings({ compose: own }: Service, { compose: app }: Service): [string, string][] {
  const variables = Object.entries(own.environment ?? {})
    .filter(([name, value]) => value !== null && app.environment?.[name] !== value)
    .map(([name]): [string, string] => ["environment", `${name} is`]);
  const isKept = (wanted: unknown, got: unknown) =>
    Array.isArray(wanted) && Array.isArray(got)
      ? wanted.every((item) => got.some((other) => isDeepStrictEqual(item, other)))
      : isDeepStrictEqual(wanted, got);
  const keys = new Set([...Object.keys(own), "user", "working_dir"]);
  const others = [...keys].filter((key) => !ignoredKeys.test(key) && !isKept(own[key], app[key]));
  return [...variables, ...others.map((key): [string, string] => [key, "is"])];
}
