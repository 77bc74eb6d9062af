/** `npm run status`: shows the health of a cluster and its apps, in the terminal or on a web page. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { type Engine, environmentFor, requireEngine } from "../lib/docker/engine.ts";
import { UserError } from "../lib/system/errors.ts";
import { stopSignals } from "../lib/system/foreground.mjs";
import { print, printHighlighted, printNote } from "../lib/output/printable.ts";
import { pause } from "../lib/system/run.ts";
import { labelFilters, labelsOf } from "../lib/naming/labels.ts";
import { namesOf } from "../lib/naming/names.ts";
import { inspectCommands } from "./commandLines/cluster.ts";
import { RateMeter } from "./drift/rates.ts";
import { clusterEvents } from "./events/events.ts";
import { noteKilledRestore } from "./backup/killedRestore.ts";
import { command } from "./stack/command.ts";
import type { CommandStack } from "./stack/load.ts";
import { currentProject } from "./stack/owner.ts";
import { hasLeftSinceListed } from "./status/members.ts";
import { eventConverter, type PageEvent } from "./status/pageEvents.ts";
import { PageServer, pageState } from "./status/pageServer.ts";
import { readStatus } from "./status/readStatus.ts";
import { isHealthy, formatStatus } from "./status/screen.ts";
import { siteUrlOf } from "./status/siteUrl.ts";
import type { Status } from "./status/types.ts";

/** Milliseconds between polls: with `--watch`, and on the page between events, to update the request rates. */
const pollInterval = 2000;

/**
 * Milliseconds between the page's slow reads of the stack's state: when it is healthy and quiet, and when an `up` may be
 * changing it.
 */
const [stateInterval, changingStateInterval] = [30_000, 5000];

/** Milliseconds after which a status counts as out of date, as on the page. */
const maxAge = 10_000;

/** Milliseconds for which Docker may list a container as it was before its last event. */
const listDelay = 1000;

const maxEvents = 50;

await command(
  inspectCommands.status,
  async ({ options: { json, watch, serve, open, "all-members": countsOthers }, ...target }) => {
    if (open && !serve) throw new UserError("--open needs --serve, whose page it opens.");
    if (serve && (json || watch)) {
      throw new UserError(`--serve and --${json ? "json" : "watch"} exclude each other.`);
    }
    const meter = new RateMeter();
    const read = (current: CommandStack) => readStatus(current, countsOthers, meter);
    const show = (status: Status, { stack, settings }: CommandStack) =>
      formatStatus(stack, status, settings.balancer?.maintenance);
    if (watch) {
      return await showLive(async () => {
        const current = await target.readAgain();
        return show(await read(current), current);
      });
    }
    const status = await read(target).catch(async (error: unknown) => {
      // Says which engine is down, if that is the cause.
      await requireEngine(target.engine);
      throw error;
    });
    await noteKilledRestore(target);
    if (serve) {
      const page = await PageServer.start();
      print(`The cluster is shown at ${page.url} until you press Ctrl-C.`);
      if (open) openBrowser(page.url);
      await keepPageUpdated(page, target, status, read);
      page.stop();
      return 0;
    }
    if (json) print(JSON.stringify(status, null, 2));
    else printHighlighted(show(status, target));
    return isHealthy(status) ? 0 : 1;
  },
);

function openBrowser(url: string): void {
  const opener = process.platform === "darwin" ? "open" : "xdg-open";
  spawn(opener, [url], { stdio: "ignore", detached: true })
    .once("error", () => printNote(`No browser was opened: there is no ${opener} here.`))
    .unref();
}

/** An error in the first render ends the command; a later error is displayed until it clears. */
async function showLive(render: () => Promise<string>): Promise<never> {
  if (!process.stdout.isTTY) {
    throw new UserError("--watch needs a terminal; leave it out, or use --json for programs.");
  }
  let screen = await render();
  for (;;) {
    process.stdout.write("\u001b[H\u001b[2J");
    printHighlighted(screen);
    const note = `\nNo answer since ${new Date().toLocaleTimeString("en-GB")}; this may be out of date.`;
    const timer = setTimeout(() => print(note), maxAge);
    await pause(pollInterval);
    screen = await render().catch((error: unknown) => (error as Error).message);
    clearTimeout(timer);
  }
}

/** Keeps the page up to date until this process is asked to end. */
async function keepPageUpdated(
  page: PageServer,
  target: CommandStack,
  status: Status,
  read: (target: CommandStack) => Promise<Status>,
): Promise<void> {
  const stop = new AbortController();
  const { signal } = stop;
  for (const signalName of stopSignals) process.on(signalName, () => stop.abort());
  const { stack } = target;
  const prefix = `${namesOf(currentProject(), stack).prefix}-`;
  const events: PageEvent[] = [];
  let state = stateOf(status);
  let observedAt = Date.now();
  let containerChanges = 0;
  let changedAt = 0;
  let wakeUp = Promise.withResolvers<undefined>();
  page.onViewer = () => wakeUp.resolve(undefined);
  signal.addEventListener("abort", () => wakeUp.resolve(undefined));
  const convert = eventConverter(status);
  const recordEvent = (event: Omit<PageEvent, "time">) => {
    if (event.names.length === 0) return;
    events.unshift({ ...event, time: new Date().toISOString() });
    events.splice(maxEvents);
    publish();
    wakeUp.resolve(undefined);
  };
  void keepFollowing(async () => {
    for await (const event of clusterEvents(target.engine, stack, signal, () => undefined))
      recordEvent(convert(event));
  });
  // Apps are not members, so Serf does not report when an app exits.
  void keepFollowing(async () => {
    await Promise.all(
      target.engines.map(async (engine) => {
        for await (const line of containerEvents(engine, stack, signal)) {
          const [action = "", name = ""] = line.split(" ");
          // Temporary containers have random names.
          if (!name.startsWith(prefix)) continue;
          containerChanges++;
          changedAt = Date.now();
          recordEvent({ type: `container-${action}`, names: [name] });
        }
      }),
    );
  });
  let readAt = Date.now();
  while (!signal.aborted) {
    wakeUp = Promise.withResolvers();
    if (page.isWatched) {
      const isQuiet = state.isHealthy && Date.now() - changedAt > stateInterval;
      if (Date.now() - readAt > (isQuiet ? stateInterval : changingStateInterval)) void readAgain();
      const before = containerChanges;
      const next = stateOf(await read(target).catch((error: unknown) => error as Error));
      // Such a status is partly from before a change, and contradicts itself. But in a roll there may be no other.
      const isMixed = containerChanges !== before || next.status.members.some(hasLeftSinceListed);
      if (isMixed && Date.now() - observedAt < maxAge / 2) continue;
      [state, observedAt] = [next, Date.now()];
    }
    publish();
    const mayBeOutdated = Date.now() - changedAt < listDelay;
    await Promise.race([wakeUp.promise, pause(mayBeOutdated ? listDelay / 4 : pollInterval)]);
  }

  /** Without a viewer, the state is not read and may be old. */
  function publish(): void {
    if (page.isWatched) page.publish({ ...state, events, age: Date.now() - observedAt });
  }

  function stateOf(result: Status | Error) {
    const next = pageState(stack, prefix, result, target.settings.balancer?.maintenance);
    return { ...next, siteUrl: siteUrlOf(target, next.status) };
  }

  async function readAgain(): Promise<void> {
    readAt = Infinity;
    target = await target.readAgain().catch(() => target);
    readAt = Date.now();
  }

  /** Resubscribes after a failure, because a lost agent or Docker engine may come back. */
  async function keepFollowing(follow: () => Promise<void>): Promise<void> {
    while (!signal.aborted) {
      await follow().catch(() => undefined);
      await pause(pollInterval);
    }
  }
}

/** Streams Docker's events for a stack's containers. Each line has the action and the container's name. */
function containerEvents(
  engine: Engine,
  stack: string,
  signal: AbortSignal,
): AsyncIterable<string> {
  const actions = ["start", "die", "pause", "unpause", "destroy"];
  const filters = actions.flatMap((action) => ["--filter", `event=${action}`]);
  const client = spawn(
    "docker",
    [
      ...["events", ...labelFilters(labelsOf(currentProject(), stack)), ...filters],
      ...["--filter", "type=container", "--format", "{{.Action}} {{.Actor.Attributes.name}}"],
    ],
    { stdio: ["ignore", "pipe", "ignore"], env: environmentFor(engine), signal },
  );
  // The status polls already report errors of the Docker engine.
  client.on("error", () => undefined);
  return createInterface({ input: client.stdout });
}
