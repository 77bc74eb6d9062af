/** Records what happens to a cluster's containers during an `up`, and the notes that they write to their logs. */
import { type ChildProcess, spawn } from "node:child_process";
import { EventEmitter } from "node:events";
import { createInterface } from "node:readline";
import { type Engine, environmentFor } from "../../../lib/docker/engine.ts";
import { inspectIfExists } from "../../../lib/docker/requests.ts";
import { isAgentRole } from "../../../lib/naming/labels.ts";
import type { Setup } from "./modes/deployment.ts";
import { type Snapshot, stableName } from "./snapshot.ts";

/** Where the base stack and the examples mount volumes. */
const dataFolders = ["/data", "/more", "/files"];

interface Subject {
  readonly id: string;
  /** As in a snapshot. */
  readonly name: string;
  readonly role: string;
  readonly group: string;
}

export interface Happening extends Subject {
  /** Milliseconds since 1970. */
  readonly time: number;
  /** `create`, `start`, `stop` for the signal that begins one, `die`, `destroy`, `write`, or a note such as `deployed v2`. */
  readonly what: string;
}

interface DockerEvent {
  readonly Action: string;
  readonly timeNano: number;
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> };
}

export class Timeline extends EventEmitter<{ happening: [Happening] }> {
  /** By container ID, the data volumes that belong to one member or instance. */
  readonly ownVolumes = new Map<string, readonly string[]>();
  readonly #happenings: Happening[] = [];
  readonly #followers: ChildProcess[] = [];

  constructor({ engines, project, clusters: [cluster] }: Setup, before: Snapshot) {
    super();
    const since = `--since=${Date.now() / 1000}`;
    const labels = [`serf.project=${project}`, `serf.stack=${cluster}`];
    const filters = [
      "--filter=type=container",
      ...labels.map((label) => `--filter=label=${label}`),
    ];
    for (const engine of engines)
      this.#follow(engine, ["events", since, ...filters, "--format={{json .}}"], (line) => {
        if (line.startsWith("{")) this.#onEvent(engine, JSON.parse(line) as DockerEvent);
      });
    for (const [name, { id, role, group, container }] of [...before.members, ...before.others])
      if (container?.isRunning) this.#watch(container.engine, { id, name, role, group }, since);
  }

  /** Stops recording, and returns what has happened, in order. */
  close(): Happening[] {
    for (const follower of this.#followers) follower.kill();
    return this.#happenings.toSorted((a, b) => a.time - b.time);
  }

  #onEvent(engine: Engine, { Action, timeNano, Actor: { ID: id, Attributes } }: DockerEvent): void {
    const { name = "", signal = "", "serf.role": role = "", "serf.group": group = "" } = Attributes;
    const subject = { id, name: stableName(name, Attributes), role, group };
    const what = Action === "kill" && ["9", "15"].includes(signal) ? "stop" : actions[Action];
    if (what !== undefined) this.#add({ ...subject, what, time: timeNano / 1e6 });
    if (what === "start") this.#watch(engine, subject, `--since=${timeNano / 1e9 - 0.5}`);
  }

  #watch(engine: Engine, subject: Subject, since: string): void {
    const isMember = isAgentRole(subject.role);
    if (!isMember && subject.role !== "app") return;
    void inspectIfExists(engine, subject.id).then((inspected) => {
      const mounts = (inspected?.Mounts ?? []).filter(({ Destination }) =>
        dataFolders.includes(Destination),
      );
      // A shared volume has the index 0.
      const names = mounts.map(({ Name = "" }) => Name).filter((name) => !/-0-\w+$/.test(name));
      this.ownVolumes.set(
        subject.id,
        names.map((name) => `${name} on ${engine.name ?? "the engine"}`),
      );
    });
    if (!isMember) return;
    this.#follow(engine, ["logs", "--follow", "--timestamps", since, subject.id], (line) => {
      const [, time, what] = /^(\S+) .*?note: (\w+(?: \w+)?)$/.exec(line) ?? [];
      if (what !== undefined) this.#add({ ...subject, what, time: Date.parse(time!) });
    });
  }

  #follow(engine: Engine, args: readonly string[], onLine: (line: string) => void): void {
    const follower = spawn("docker", args, { env: environmentFor(engine) });
    for (const input of [follower.stdout, follower.stderr])
      createInterface({ input }).on("line", onLine);
    this.#followers.push(follower);
  }

  #add(happening: Happening): void {
    this.#happenings.push(happening);
    this.emit("happening", happening);
  }
}

/** Docker's events that count, and what they are called here. */
const actions: Readonly<Record<string, string>> = {
  create: "create",
  start: "start",
  die: "die",
  destroy: "destroy",
  "extract-to-dir": "write",
};
