/** `npm run status`: answers on one screen, or on a page, whether a cluster and its apps are well. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { currentEnvironment, onEach } from "../lib/docker/scope.ts";
import { UserError } from "../lib/host/errors.ts";
import { print, printable, tell } from "../lib/host/printable.ts";
import { pause } from "../lib/host/run.ts";
import { labelFilters, labelsOf } from "../lib/naming/labels.ts";
import { namesOf } from "../lib/naming/names.ts";
import { clusterEvents } from "./support/events.ts";
import { command, type CommandStack } from "./support/stack/arguments.ts";
import { currentProject } from "./support/stack/state.ts";
import { after, type PageEvent, PageServer, pageState } from "./support/status/pageServer.ts";
import { look } from "./support/status/readStatus.ts";
import { isHealthy, screenOf, type Status } from "./support/status/screen.ts";

/** Milliseconds between two looks: with `--watch`, and on the page without an event, for the requests. */
const pollPause = 2000;

/** Milliseconds until the page reads the stack's state again, which is slow: if all is healthy, and while an `up` may mend it. */
const [readPause, urgentReadPause] = [30_000, 5000];

const mostEvents = 50;

await command(
  {
    command: "npm run status",
    purpose:
      "Shows the members by group, their apps, and what the next `up` would repair.\n" +
      "Exit codes: 0 if the stack is healthy, 1 if it is not.",
    options: {
      json: { help: "prints JSON" },
      watch: { help: "shows it live until it is interrupted; needs a terminal" },
      serve: { help: "shows it live on a page for a browser on this machine, until interrupted" },
      open: { help: "with --serve: opens the page" },
    },
    state: "any",
  },
  async ({ options: { json, watch, serve, open }, ...place }) => {
    if (open && !serve) throw new UserError("--open needs --serve, whose page it opens.");
    if (serve && (json || watch)) {
      throw new UserError(`--serve and --${json ? "json" : "watch"} exclude each other.`);
    }
    const show = (status: Status, { stack, settings }: CommandStack) =>
      printable(screenOf(stack, status, settings.isUnderMaintenance));
    if (watch) {
      return await showLive(async () => {
        const now = await place.readAgain();
        return show(await look(now), now);
      });
    }
    const status = await look(place);
    if (serve) {
      const page = await PageServer.start();
      print(`The cluster is shown at ${page.url} until you press Ctrl-C.`);
      if (open) openBrowser(page.url);
      await keepLive(page, place, status);
      page.stop();
      return 0;
    }
    print(json ? JSON.stringify(status, null, 2) : show(status, place));
    return isHealthy(status) ? 0 : 1;
  },
);

function openBrowser(url: string): void {
  const openers: Partial<Record<NodeJS.Platform, string>> = { darwin: "open", win32: "explorer" };
  const opener = openers[process.platform] ?? "xdg-open";
  spawn(opener, [url], { stdio: "ignore", detached: true })
    .once("error", () => tell(`No browser was opened: there is no ${opener} here.`))
    .unref();
}

/** A fault that is there from the start ends the command; a later one is shown until it is gone. */
async function showLive(look: () => Promise<string>): Promise<never> {
  if (!process.stdout.isTTY) {
    throw new UserError("--watch needs a terminal; leave it out, or use --json for programs.");
  }
  let screen = await look();
  for (;;) {
    process.stdout.write(`\u001b[H\u001b[2J${printable(screen)}\n`);
    await pause(pollPause);
    screen = await look().catch((error: unknown) => (error as Error).message);
  }
}

/** Keeps the page up to date until this process is to end. */
async function keepLive(page: PageServer, place: CommandStack, status: Status): Promise<void> {
  const stop = new AbortController();
  const { signal } = stop;
  for (const end of ["SIGINT", "SIGTERM"] as const) process.once(end, () => stop.abort());
  const { stack } = place;
  const prefix = `${namesOf(currentProject(), stack).prefix}-`;
  const events: PageEvent[] = [];
  let state = stateOf(status);
  let news = Promise.withResolvers<undefined>();
  page.onViewer = () => news.resolve(undefined);
  signal.addEventListener("abort", () => news.resolve(undefined));
  const take = (type: string, names: readonly string[]) => {
    const event = { time: new Date().toISOString(), type, names };
    events.unshift(event);
    events.splice(mostEvents);
    state = { ...state, status: after(event, state.status) };
    page.publish({ ...state, events });
    news.resolve(undefined);
  };
  void repeat(async () => {
    for await (const event of clusterEvents(stack, signal, () => undefined)) {
      take(event.type, "name" in event ? [event.name] : event.members.map(({ name }) => name));
    }
  });
  // Apps are no members, so Serf does not know when one ends.
  void repeat(async () => {
    await onEach(place.settings.engines, async () => {
      for await (const line of containerEvents(stack, signal)) {
        const [action = "", name = ""] = line.split(" ");
        take(`container-${action}`, [name]);
      }
    });
  });
  let readAt = Date.now();
  while (!signal.aborted) {
    news = Promise.withResolvers();
    if (page.isWatched) {
      if (Date.now() - readAt > (state.isHealthy ? readPause : urgentReadPause)) void readAgain();
      state = stateOf(await look(place).catch((error: unknown) => error as Error));
    }
    page.publish({ ...state, events });
    await Promise.race([news.promise, pause(pollPause)]);
  }

  function stateOf(found: Status | Error) {
    return pageState(stack, prefix, found, place.settings.isUnderMaintenance);
  }

  async function readAgain(): Promise<void> {
    readAt = Infinity;
    place = await place.readAgain().catch(() => place);
    readAt = Date.now();
  }

  /** An agent or an engine that is lost comes back, and then there are events again. */
  async function repeat(follow: () => Promise<void>): Promise<void> {
    while (!signal.aborted) {
      await follow().catch(() => undefined);
      await pause(pollPause);
    }
  }
}

/** Lines with the engine's word for what happens to one of a stack's containers, and the container's name. */
function containerEvents(stack: string, signal: AbortSignal): AsyncIterable<string> {
  const actions = ["start", "die", "pause", "unpause", "destroy"];
  const filters = actions.flatMap((action) => ["--filter", `event=${action}`]);
  const client = spawn(
    "docker",
    [
      ...["events", ...labelFilters(labelsOf(currentProject(), stack)), ...filters],
      ...["--filter", "type=container", "--format", "{{.Action}} {{.Actor.Attributes.name}}"],
    ],
    { stdio: ["ignore", "pipe", "ignore"], env: currentEnvironment(), signal },
  );
  // The looks at the cluster say what is wrong with the engine.
  client.on("error", () => undefined);
  return createInterface({ input: client.stdout });
}
