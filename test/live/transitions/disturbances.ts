/** What may happen to the `up` of a transition. Each disturbance has a name, by which a failure is repeated. */
import type { Config } from "../support/project.ts";
import { type Change, type Mode, valueAt } from "./baseStack.ts";

/**
 * When a signal is sent: at Pulumi's Nth step, at our Nth write of files into a volume, when Docker stops, removes, creates
 * or starts a container for the Nth time, or after N seconds.
 */
export interface Moment {
  readonly kind: "step" | "write" | "container" | "second";
  readonly count: number;
}

export interface Disturbance {
  /** What is wrong with the settings of that `up`, which must then fail. */
  readonly defect?: Change;
  /** The options of a partial run. */
  readonly options?: readonly string[];
  readonly signal?: { readonly name: "SIGINT" | "SIGKILL"; readonly moment: Moment };
  /** Somebody sends the declared event by hand, with another payload, in place of that `up`. A stopped member misses it. */
  readonly hotfix?: { readonly stopped?: string };
}

const defects: Readonly<Record<string, Change>> = {
  "bad-payload": { events: [{ name: "deploy", payload: "bad" }] },
  "bad-workload": { "groups.db.workload.environment.BROKEN": "yes" },
  "bad-app": { "groups.web.app.environment.BROKEN": "yes", "groups.web.app.startTimeout": 20 },
  "bad-stop": {
    "groups.db.workload.environment.NEW": "yes",
    "groups.db.workload.preStopCommand": "exit 1",
  },
};

/** Whether a disturbance fits a change. A bad version, for example, needs something to fail on. */
export function fitsChange(name: string, from: Config, to: Config): boolean {
  // A member that somebody has stopped cannot hand over its data, and so is not removed.
  if (name === "hotfix@db-1") return valueAt(to, "groups.db") !== undefined;
  if (name === "bad-app") return valueAt(to, "groups.web.count") !== 0;
  if (name !== "bad-stop") return true;
  // A new network stops all members without their commands.
  return valueAt(from, "groups.db.workload") !== undefined && from["subnet"] === to["subnet"];
}

const partialRuns: Readonly<Record<string, (urn: string) => string[]>> = {
  target: (urn) => ["--target", urn],
  "target+": (urn) => ["--target", urn, "--target-dependents"],
  "replace+": (urn) => ["--target-replace", urn, "--target-dependents"],
  exclude: (urn) => ["--exclude", urn],
  "exclude+": (urn) => ["--exclude", urn, "--exclude-dependents"],
};

const signals = { "ctrl-c": "SIGINT", kill: "SIGKILL" } as const;

/** The highest count of each moment that most changes reach. */
const lastMoments = { step: 6, write: 4, container: 5, second: 8 };

/** The names of the disturbances, by kind. A transition draws a kind, and then one of its names. */
export function disturbancesIn(mode: Mode): string[][] {
  const upTo = (last: number) => Array.from({ length: last }, (_, index) => index + 1);
  const atMoments = (signal: string, kinds: readonly Moment["kind"][]) =>
    kinds.flatMap((kind) => upTo(lastMoments[kind]).map((count) => `${signal}@${kind}-${count}`));
  const targets = mode === "services" ? ["joiner", "db"] : ["joiner-1", "joiner-3", "db-1", "db-2"];
  return [
    ["none"],
    Object.keys(defects),
    atMoments("ctrl-c", ["step", "write", "container", "second"]),
    atMoments("kill", ["step", "container", "second"]),
    // Swarm services get their files from Swarm.
    ...(mode === "services" ? [] : [atMoments("kill", ["write"])]),
    Object.keys(partialRuns).flatMap((run) => targets.map((target) => `${run}@${target}`)),
    // Swarm would start a stopped task again.
    ["hotfix", "failure", ...(mode === "services" ? [] : ["hotfix@joiner-1", "hotfix@db-1"])],
  ];
}

export function disturbanceNamed(name: string, mode: Mode): Disturbance {
  const [kind = "", detail = ""] = name.split("@");
  if (kind === "none") return {};
  if (kind === "hotfix") return { hotfix: detail ? { stopped: detail } : {} };
  if (kind === "failure") return { defect: { "program.hasFailure": true } };
  if (kind in defects) return { defect: defects[kind]! };
  if (kind in partialRuns) {
    const type = mode === "services" ? "Service" : "Container";
    const prefix = mode === "component" ? "shop-" : "";
    return { options: partialRuns[kind]!(`**:${type}::${prefix}${detail}`) };
  }
  if (kind !== "ctrl-c" && kind !== "kill") throw new Error(`There is no disturbance ${name}.`);
  const [moment, count] = detail.split("-") as [Moment["kind"], string];
  return { signal: { name: signals[kind], moment: { kind: moment, count: Number(count) } } };
}
