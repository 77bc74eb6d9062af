/** The containers of a stack's apps on its engines, and the balancers in front of them: what a release changes. */
import { isDeepStrictEqual } from "node:util";
import type { BalancedApp, BalancedInstance } from "../balancer/apps.ts";
import { balancerConfig } from "../balancer/config.ts";
import { type BalancerPlace, deliverConfig, hasDoor, lineFaults } from "../balancer/deliver.ts";
import type { Balancer } from "../balancer/settings.ts";
import { groupLabel, type Labels, memberLabel, releaseRole, roleLabel } from "../cluster/labels.ts";
import type { SubnetPlan } from "../cluster/subnet.ts";
import { engine, EngineError } from "../engine/api.ts";
import type { FoundContainer } from "../engine/found.ts";
import { listOwnContainers } from "../engine/inventory.ts";
import { type NamedEngine, onEach, onEngine } from "../engine/scope.ts";
import { forEachParallel, lookUntil, pause } from "../host/run.ts";
import type { App } from "../settings/app.ts";
import {
  type AppCheck,
  faultAt,
  hasFormerWorker,
  peersOf,
  type InstanceContainer,
  instanceState,
  startContainer,
  stopContainer,
  withAdvice,
} from "./instances.ts";
import type { ReleasedApp, Site } from "./release.ts";
import { readMarks, type ReleaseMarks, writeMarks } from "./releaseMarks.ts";

export interface ReleaseInput {
  readonly labels: Labels;
  /** The engines that have containers of apps; empty if the stack has one. */
  readonly engines: readonly NamedEngine[];
  readonly apps: readonly AppRelease[];
  /** Default: the stack has no balancer. */
  readonly balancing?: Balancing | undefined;
}

/** The app of a group. What is not set has the default of its setting. */
export interface AppRelease
  extends ReleasedApp, Pick<App, "assets" | "startTimeout" | "stopTimeout"> {
  readonly stopFirst?: boolean | undefined;
  readonly instances: readonly InstanceContainer[];
  /** What is done once before a new version starts, such as a database's migration. Default: nothing. */
  readonly release?: ReleaseCommand | undefined;
  /** Default: a worker, which must only run. */
  readonly check?: AppCheck | undefined;
  /** The container on its network that asks it. Default: its member's. */
  readonly askedBy?: string | undefined;
  /** Whether the cluster has pulled its image. Default: the engine had it before, or it was built. */
  readonly isPulled?: boolean | undefined;
  /** The names of the volumes that several containers may use at the same time. Default: none. */
  readonly sharedVolumes?: readonly string[] | undefined;
}

interface ReleaseCommand extends Pick<InstanceContainer, "container" | "engine"> {
  /** Seconds until it must have ended. */
  readonly timeout: number;
}

/** Who sends which requests to the apps. */
export interface Balancing {
  readonly settings: Balancer;
  /** Of the cluster's network. */
  readonly subnet: Pick<SubnetPlan, "cidr" | "gateway">;
  /** Without the instances of the apps that are released. */
  readonly apps: readonly BalancedApp[];
  /** The certificates and the private key in PEM, a secret. Default: there is no HTTPS. */
  readonly certificate?: string | undefined;
  readonly balancers: readonly BalancerPlace[];
}

/** Milliseconds between two looks at an instance. */
const pollInterval = 200;

/** How many containers get a new restart policy at once. */
const parallelUpdates = 8;

/** Milliseconds that a worker must run without ending. */
const workerTrial = 2000;

/** Milliseconds that a client has for the first request of a connection: HAProxy's `timeout http-request`. */
const requestTime = 10_000;

/** What the instances of each app have to answer, by the group. */
export type Checks = Readonly<Record<string, AppCheck | null>>;

export function checksOf({ apps }: ReleaseInput): Checks {
  return Object.fromEntries(apps.map(({ group, check = null }) => [group, check]));
}

/** A container of an app as it was when the release began, but for its restart policy. */
interface FoundInstance extends FoundContainer {
  readonly isReleased: boolean;
  readonly stopTimeout: number;
  restartsAlways: boolean;
}

/**
 * @param answered what the released instances have answered already. Default: not known; they are taken as they are, since one
 *   that is ill must not prevent the release that heals it.
 */
export function siteOf(input: ReleaseInput, answered?: Checks): Site {
  const { labels, engines, apps, balancing } = input;
  const found = new Map<string, FoundInstance>();
  const appOf = new Map(apps.map((app) => [app.group, app]));
  const on = <T>(container: string, work: (container: string) => Promise<T>) =>
    onEngine(found.get(container)?.engine, () => work(container));
  // The settings may say something else by now, or have no such app any more.
  const timeOf = (container: string) => found.get(container)!.stopTimeout;
  const shared = apps.flatMap(({ sharedVolumes = [] }) => sharedVolumes);
  const setRestartPolicy = async (ids: readonly string[], restartsAlways: boolean) => {
    const body = { RestartPolicy: { Name: restartsAlways ? "always" : "no" } };
    const differing = ids.filter((id) => found.get(id)!.restartsAlways !== restartsAlways);
    await forEachParallel(differing, parallelUpdates, async (id) => {
      await on(id, () => engine({ method: "POST", path: `/containers/${id}/update`, body }));
      found.get(id)!.restartsAlways = restartsAlways;
    });
  };
  let changedOver = 0;
  let containers: readonly FoundContainer[] = [];
  let writtenMarks: ReleaseMarks | undefined;

  return {
    containers: async () => {
      containers = (await onEach(engines, () => listOwnContainers(labels))).flat();
      const marks = await readMarks(containers);
      const instances = containers.filter(({ id }) => marks.has(id));
      return await Promise.all(
        instances.map(async (instance) => {
          const { id, engine, labels } = instance;
          const state = await onEngine(engine, () => instanceState(id, shared));
          const { volumes, stopTimeout, isRunning, restartsAlways } = state;
          const isReleased = marks.get(id)!;
          found.set(id, { ...instance, isRunning, isReleased, stopTimeout, restartsAlways });
          const isAlone = appOf.get(labels[groupLabel] ?? "")?.stopFirst ?? false;
          const claims = isAlone ? [...volumes, `the place of ${labels[memberLabel]!}`] : volumes;
          return { container: id, isRunning, isReleased, claims };
        }),
      );
    },
    prepare: async (group) => {
      const app = appOf.get(group)!;
      if (app.release) await runCommand(app.release, app, input);
    },
    start: (one) =>
      on(one, () => startContainer(one, `groups.${found.get(one)?.labels[groupLabel] ?? ""}.app`)),
    stop: (one) => on(one, () => stopContainer(one, timeOf(one))),
    setReleased: async (released) => {
      const wanted = new Map([...found.keys()].map((id) => [id, released.includes(id)]));
      const others = [...found.keys()].filter((id) => !released.includes(id));
      // In this order Docker never restarts a container that is not marked as released, wherever this process is killed.
      await setRestartPolicy(others, false);
      if (!isDeepStrictEqual(wanted, writtenMarks)) await writeMarks(containers, wanted, labels);
      writtenMarks = wanted;
      await setRestartPolicy(released, true);
    },
    tryOut: (container, signal) =>
      on(container, async () => {
        const isThat = (one: InstanceContainer) => one.container === container;
        const app = apps.find(({ instances }) => instances.some(isThat))!;
        const { group, check = null } = app;
        const isKnown = answered === undefined || isDeepStrictEqual(answered[group], check);
        const { isReleased, isRunning } = found.get(container)!;
        if (isKnown && isReleased && isRunning) return undefined;
        const instance = app.instances.find(isThat)!;
        const fault = await faultOf(instance, app, signal);
        if (fault === undefined) return undefined;
        const what = `groups.${group}.app: the instance ${instance.id} ${fault.what}`;
        return { hasEnded: fault.hasEnded, reason: await withAdvice(what, container) };
      }),
    changeOver: async () => {
      if (balancing !== undefined) await direct(balancing, apps, labels);
      changedOver = Date.now();
    },
    drain: async (one) => {
      const { address } = await on(one, instanceState);
      const balancers = balancing?.balancers ?? [];
      const isBusy = async () => {
        const busy = balancers.map(({ container, engine }) =>
          onEngine(engine, async () => {
            if ((await peersOf(container)).includes(address)) return true;
            // Clients that have opened a connection before may send their first request now, and it takes the old way.
            const isAwaited = Date.now() < changedOver + requestTime;
            return isAwaited && (await hasFormerWorker(container));
          }).catch((error: unknown) => {
            // A balancer that does not run has no connections.
            if (error instanceof EngineError) return false;
            throw error;
          }),
        );
        return (await Promise.all(busy)).includes(true);
      };
      const deadline = Date.now() + timeOf(one) * 1000;
      while (address !== "" && Date.now() < deadline && (await isBusy())) await pause(pollInterval);
    },
  };
}

/** As many lines of a command's output as an error shows. */
const shownLines = 40;

/** @throws Error with the output of an app's command `release` if it fails. */
async function runCommand(
  { container, engine, timeout }: ReleaseCommand,
  { group, stopTimeout }: AppRelease,
  { labels, engines }: ReleaseInput,
): Promise<void> {
  // One that an interrupted `up` has left would work on the same data.
  await onEach(engines, async () => {
    const left = (await listOwnContainers(labels)).filter(
      ({ isRunning, labels }) =>
        isRunning && labels[roleLabel] === releaseRole && labels[groupLabel] === group,
    );
    await Promise.all(left.map(({ id }) => stopContainer(id, stopTimeout)));
  });
  await onEngine(engine, async () => {
    await startContainer(container, `groups.${group}.app`);
    const hasEnded = ({ isRunning }: { readonly isRunning: boolean }) => !isRunning;
    const look = () => instanceState(container);
    const { isRunning, exitCode } = await lookUntil(hasEnded, timeout * 1000, look);
    if (!isRunning && exitCode === 0) return;
    await stopContainer(container, stopTimeout);
    const what = isRunning
      ? `has not ended after ${timeout} s, which releaseTimeout allows, and was stopped`
      : `has ended with exit code ${exitCode}`;
    const fault = `groups.${group}.app.release: the command ${what}`;
    throw new Error(await withAdvice(fault, container, shownLines));
  });
}

/** What is wrong with an instance that was started, once it is clear. */
async function faultOf(
  { container, member }: InstanceContainer,
  { check, startTimeout, askedBy = member }: AppRelease,
  signal: AbortSignal,
): Promise<{ readonly what: string; readonly hasEnded: boolean } | undefined> {
  const begin = Date.now();
  for (;;) {
    signal.throwIfAborted();
    const { isRunning, exitCode, address } = await instanceState(container);
    if (!isRunning) return { what: `has ended with exit code ${exitCode}`, hasEnded: true };
    const fault = check && (await faultAt(address, check, askedBy));
    if (fault === undefined && (check || Date.now() > begin + workerTrial)) return undefined;
    if (fault !== undefined && Date.now() > begin + startTimeout * 1000) {
      const where = `at port ${check!.port}${check!.path ?? ""}`;
      return { what: `${fault} ${where}, and ${startTimeout} s are over`, hasEnded: false };
    }
    await pause(pollInterval);
  }
}

/** @throws Error if a balancer's HAProxy refuses lines that users have set. A release asks it before it starts anything. */
export async function checkLines(balancing: Balancing | undefined): Promise<void> {
  if (balancing === undefined) return;
  const { balancers, settings, apps, subnet } = balancing;
  const found = await Promise.all(
    balancers.map(({ container, engine }) =>
      onEngine(engine, () => lineFaults(container, settings, apps, subnet)),
    ),
  );
  const faults = [...new Set(found.flat())];
  if (faults.length > 0) throw new Error(`${faults.join("\n")}\nEverything goes on as before.`);
}

/** Gives all balancers the configuration with the instances of the release. */
async function direct(
  { settings, subnet, apps, certificate, balancers }: Balancing,
  released: readonly AppRelease[],
  labels: Labels,
): Promise<void> {
  const directed = apps.map(async (app) => {
    const own = released.find(({ group }) => group === app.group);
    const instances = own?.instances.map((one) => balanced(one, own));
    return { ...app, instances: instances && (await Promise.all(instances)) };
  });
  const directedApps = await Promise.all(directed);
  // Two of them are on the same engine, and share its volumes.
  const { engine, ...place } = balancers[0]!;
  const containers = balancers.map(({ container }) => container);
  await onEngine(engine, async () => {
    // One that is alone listens for holders of its ports as well: they come with a second balancer, before the next release.
    const count = settings.count ?? ((await hasDoor(place.container)) ? 1 : undefined);
    const config = balancerConfig({ ...settings, count }, directedApps, subnet);
    await deliverConfig({ ...place, containers, config, certificate, labels });
  });
}

/** As many characters of a container's ID as the engine makes a name on its networks of. */
const shortId = 12;

/**
 * How the balancer finds an instance: by its container, so that no other one gets its requests. Containers that come one after
 * the other are found by their member's name, also while one takes over.
 */
async function balanced(
  { id, member, container, engine }: InstanceContainer,
  { stopFirst, sharedVolumes }: AppRelease,
): Promise<BalancedInstance> {
  const { address, volumes } = await onEngine(engine, () =>
    instanceState(container, sharedVolumes),
  );
  const isAlone = volumes.length > 0 || stopFirst;
  return { id, host: isAlone ? `${member}.internal` : container.slice(0, shortId), address };
}
