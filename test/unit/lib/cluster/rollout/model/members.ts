/** Docker and Serf in the model: the members' containers on a fake clock, and what they answer. Times are in seconds. */
import { createInterface } from "node:readline";
import type { Duplex } from "node:stream";
import type { Addressee, Request } from "../../../../../../lib/cluster/results/relay.ts";
import { EngineError } from "../../../../../../lib/docker/api.ts";
import type { FoundLabels } from "../../../../../../lib/docker/found.ts";
import type { Member } from "../../../../../../lib/serf/members.ts";
import { type FakeContainer, FakeEngine } from "../../../../support/fakeEngine.ts";
import { inspectedContainer, listedContainer } from "../../../../support/fakeEngine/forms.ts";
import { type Group, minUptime, type Payload, prefix, type Version } from "./config.ts";

/** Seconds that a handler takes, and until a member repeats one that has failed. */
const [handlerTime, handlerPause] = [2, 8];

export const seconds = () => Date.now() / 1000;

export interface Container {
  readonly id: string;
  /** Without the stack's prefix. */
  readonly name: string;
  readonly group: string;
  readonly version: Version;
  readonly createdAt: number;
  isKilled: boolean;
  isPaused?: boolean;
  isCutOff?: boolean;
  /** Whether every question to it times out, although it serves. */
  isSilent?: boolean;
  startedAt: number;
  restarts: number;
  passesSince: number | undefined;
  /** The payload that it has taken, and the one on which its handler has succeeded. */
  payload: Payload | undefined;
  handled: Payload | undefined;
  handlerEndsAt: number;
  hasHandlerFailed: boolean;
}

export class Members {
  readonly engine = new FakeEngine();
  /** The joiners. */
  readonly containers = new Map<string, Container>();
  seed: Container | undefined;
  /** Those that have ever been declared, as they were last. */
  readonly groups: Record<string, Group> = {};
  /** A member's payload in the configuration volume, if it has a handler. */
  payloadOf: (name: string) => Payload | undefined = () => undefined;
  /** Until when no member passes its check. */
  electionUntil = 0;
  /** How many of the next lists of containers fail. */
  failingRequests = 0;
  /** How often the containers have been listed. */
  observations = 0;
  /** Whether every question to any member times out, although they serve. */
  isOverloaded = false;
  /** The workloads' commands, which throw if they fail. */
  onLeaveCommand: (name: string) => unknown = () => undefined;
  onPreStop: (name: string) => unknown = () => undefined;
  /** Called right before a running member takes another payload. */
  onPayload: (name: string, isWithdrawn: boolean) => unknown = () => undefined;
  /** Called right before a member is removed for good. */
  onLeave: (name: string) => unknown = () => undefined;
  /** The members that the last `up` has removed for good, in that order. */
  left: string[] = [];
  /** The members that have been ready since they were added. */
  readonly #wereReady = new Set<string>();
  /** The members whose agents have left for a replacement. The others remember those. */
  readonly replaced = new Set<string>();
  readonly #relays: Duplex[] = [];
  #created = 0;

  constructor() {
    this.engine.answers["GET /containers/json"] = () => {
      this.observations++;
      if (this.failingRequests-- > 0) throw new EngineError("GET", "no engine");
      return this.engine.containers.map((found) => ({
        ...listedContainer(this.engine, found),
        Created: this.find(found.name.slice(prefix.length))!.createdAt,
      }));
    };
    setInterval(() => this.#tick(), 1000);
  }

  get all(): Container[] {
    return [...(this.seed ? [this.seed] : []), ...this.containers.values()];
  }

  find(name: string): Container | undefined {
    return name === "seed" ? this.seed : this.containers.get(name);
  }

  isRunning({ isKilled, startedAt }: Container): boolean {
    return !isKilled && startedAt <= seconds();
  }

  isReady(name: string): boolean {
    const container = this.find(name);
    if (container?.passesSince === undefined || container.isKilled) return false;
    return seconds() - container.passesSince >= minUptime;
  }

  /** Whether a member has succeeded on this payload. */
  hasRun(name: string, payload: Payload | undefined): boolean {
    const container = this.find(name)!;
    return container.payload === payload && container.handled === payload;
  }

  create(name: string, group: string, version: Version, labels: FoundLabels): Container {
    const container: Container = {
      id: `id${++this.#created}`,
      name,
      group,
      version,
      createdAt: seconds(),
      startedAt: seconds(),
      isKilled: false,
      restarts: 0,
      passesSince: undefined,
      payload: this.payloadOf(name),
      handled: undefined,
      handlerEndsAt: seconds() + handlerTime,
      hasHandlerFailed: false,
    };
    if (name === "seed") this.seed = container;
    else this.containers.set(name, container);
    this.#addToEngine(container, labels);
    return container;
  }

  remove(name: string): void {
    if (name === "seed") this.seed = undefined;
    this.containers.delete(name);
    this.engine.containers = this.engine.containers.filter((other) => other.name !== prefix + name);
  }

  leave(name: string): void {
    if (this.containers.has(name)) this.left.push(name);
    this.#wereReady.delete(name);
    this.remove(name);
  }

  /** Ends the connections of a program that has ended. */
  disconnect(): void {
    for (const relay of this.#relays.splice(0)) relay.destroy();
    this.engine.requests.length = 0;
  }

  /** The members that an agent sees. One that has not joined sees only itself. */
  seenBy(name: string): Member[] {
    const viewer = this.find(name);
    if (viewer === undefined || !this.#answers(viewer)) throw new Error("no answer");
    const joined = this.all.filter((other) => this.#hasJoined(other));
    const known = this.all.filter(
      (other) => joined.includes(other) || this.replaced.has(other.name),
    );
    return (joined.includes(viewer) ? known : [viewer]).map((other) => {
      const isLost = other !== viewer && (other.isCutOff === true || viewer.isCutOff === true);
      const hasLeft = other !== viewer && !joined.includes(other);
      const status = hasLeft ? "left" : isLost ? "failed" : "alive";
      return { name: prefix + other.name, address: "", status, tags: {} };
    });
  }

  #addToEngine(container: Container, labels: FoundLabels): void {
    const { id, name } = container;
    const found = this.engine.addContainer(prefix + name, {
      id,
      labels,
      log: `log of ${name}`,
      run: (command) => this.#run(container, command),
      serve: (_, stdio) => this.#serveRelay(container, stdio),
    });
    const state = (): FakeContainer["state"] => {
      if (container.isKilled) return "exited";
      if (container.isPaused) return "paused";
      return this.isRunning(container) ? "running" : "restarting";
    };
    const exitedAt = () => (container.restarts > 0 ? (container.startedAt - 1) * 1000 : 0);
    Object.defineProperties(found, {
      finishedAt: { get: () => new Date(exitedAt()).toISOString() },
      // Docker may read a process's last line after its exit.
      loggedAt: { get: () => exitedAt() + 10 },
      state: { get: state },
      restarts: { get: () => container.restarts },
      startedAt: { get: () => new Date(container.startedAt * 1000).toISOString() },
    });
    const { answers } = this.engine;
    answers[`GET /containers/${id}/json`] = () => {
      if (this.find(name) !== container) throw new EngineError("GET", "no such container", 404);
      return inspectedContainer(this.engine, found);
    };
    answers[`POST /containers/${id}/stop`] = () => {
      this.onLeave(name);
      container.isKilled = true;
    };
    answers[`DELETE /containers/${id}`] = () => this.leave(name);
    answers[`HEAD /containers/${id}/archive`] = ({ path }) => {
      const isMark = path.endsWith(".was-ready");
      if (isMark && !this.#wereReady.has(name)) throw new EngineError("HEAD", "no such file", 404);
      const stat = JSON.stringify({ mode: isMark ? 0o644 : 2 ** 31 + 0o755 });
      return { "x-docker-container-path-stat": Buffer.from(stat).toString("base64") };
    };
  }

  #run(container: Container, [, command, ...words]: readonly string[]): string {
    if (command === "exec") {
      if (words.includes("pre-stop")) this.onPreStop(container.name);
      else this.onLeaveCommand(container.name);
      return "";
    }
    if (!this.#isCheckable(container)) throw new Error("no answer");
    if (this.#reportsReady(container)) return "";
    return JSON.stringify({ kind: "starting", text: "its workload is not ready" });
  }

  #serveRelay(hub: Container, stdio: Duplex): void {
    this.#relays.push(stdio);
    stdio.write("tunnel: connected\n");
    createInterface({ input: stdio })
      .on("error", () => undefined)
      .on("line", (line) => {
        if (this.find(hub.name) !== hub || !this.#answers(hub)) return void stdio.end();
        const request = JSON.parse(line) as Request & { readonly members: Addressee[] };
        const replies = request.members.map(({ name }) => {
          const container = this.find(name.slice(prefix.length));
          if (!container || !this.#answers(container)) return { Answer: null, Error: "no answer" };
          return { Answer: { Declared: this.#eventState(container, request) }, Error: "" };
        });
        stdio.write(`${JSON.stringify(replies)}\n`);
      });
  }

  /** As `Answer` in docker/member/internal/declared/runner.go. */
  #eventState(container: Container, { action }: Request) {
    if (action === "check")
      return { IsReady: this.#isCheckable(container) && this.#reportsReady(container) };
    const declared = this.payloadOf(container.name);
    if (action?.endsWith("take") && container.payload !== declared) {
      this.onPayload(container.name, action === "withdraw and take");
      Object.assign(container, { payload: declared, handled: undefined, passesSince: undefined });
    }
    const isDue = container.handled !== container.payload;
    if (action !== undefined && isDue)
      Object.assign(container, { hasHandlerFailed: false, handlerEndsAt: seconds() + handlerTime });
    return {
      Outdated: container.payload === declared ? "" : "deploy",
      Due: isDue ? "deploy" : "",
      Failure: isDue && container.hasHandlerFailed ? "handler deploy has failed" : "",
      HasBegun: true,
    };
  }

  #reportsReady({ name }: Container): boolean {
    if (this.isReady(name)) this.#wereReady.add(name);
    return this.isReady(name);
  }

  #answers(container: Container): boolean {
    const { isPaused, isSilent } = container;
    return this.isRunning(container) && !isPaused && !isSilent && !this.isOverloaded;
  }

  #isCheckable(container: Container): boolean {
    return this.#answers(container) && !container.version.isUncheckable;
  }

  #hasStarted(container: Container): boolean {
    const { startedAt, version } = container;
    return this.isRunning(container) && seconds() - startedAt >= (version.startsIn ?? 1);
  }

  #hasJoined(container: Container): boolean {
    const { hasQuorum, isPlain } = this.groups[container.group] ?? {};
    const joinsFirst = container === this.seed || (hasQuorum && !isPlain);
    return joinsFirst ? this.isRunning(container) : this.#hasStarted(container);
  }

  #tick(): void {
    for (const container of this.all) {
      this.#exitIfDue(container);
      this.#endHandlerIfDue(container);
      const passes = this.#passesCheck(container);
      container.passesSince = passes ? (container.passesSince ?? seconds()) : undefined;
      if (this.isReady(container.name)) this.#wereReady.add(container.name);
    }
  }

  #exitIfDue(container: Container): void {
    const { name, version, startedAt, restarts, isKilled } = container;
    const { exitsAfter = Infinity, exits = Infinity, only = name } = version;
    if (isKilled || only !== name || seconds() - startedAt < exitsAfter || restarts >= exits)
      return;
    container.restarts++;
    container.startedAt = seconds() + 1;
    container.handled = undefined;
    container.handlerEndsAt = container.startedAt + handlerTime;
  }

  #endHandlerIfDue(container: Container): void {
    const { payload, handled, handlerEndsAt, group } = container;
    if (handled === payload || !this.isRunning(container) || seconds() < handlerEndsAt) return;
    const hasWorkload = group !== "seed" && !this.groups[group]!.isPlain;
    const needed = hasWorkload ? undefined : payload?.needs;
    const isServed = this.all.some(
      (other) => other.group === needed && other.passesSince !== undefined,
    );
    container.hasHandlerFailed = payload?.flaw === "fails" || (needed !== undefined && !isServed);
    if (container.hasHandlerFailed) container.handlerEndsAt = seconds() + handlerPause;
    else container.handled = payload;
  }

  #passesCheck(container: Container): boolean {
    const { name, group, version, payload } = container;
    const { count = 0, hasQuorum = false } = this.groups[group] ?? {};
    const peers = this.all.filter((other) => other.group === group && this.#hasStarted(other));
    const isPoisonedBy = (other: Container) =>
      (other.version.poisons === true && other.version !== version) ||
      (other.handled?.flaw === "poisons" && other.handled !== payload);
    return (
      peers.includes(container) &&
      this.hasRun(name, payload) &&
      payload?.flaw !== "breaks" &&
      (!hasQuorum || peers.length > count / 2) &&
      seconds() >= this.electionUntil &&
      !peers.some(isPoisonedBy)
    );
  }
}
