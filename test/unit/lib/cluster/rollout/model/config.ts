/** What a test asks of an `up` in the model, and the settings that this stands for. Times are in seconds. */
import { parseSettings } from "../../../../../../lib/settings/settings.ts";
import type { Settings } from "../../../../../../lib/settings/types.ts";
import { place } from "../../../../support/settings.ts";

/** Of the containers' names. The model leaves it out, also in messages. */
export const prefix = "serf-test-";

export const labels = { "serf.project": "serf", "serf.stack": "test" };

export const minUptime = 5;
const timeout = 55;

export interface Version {
  /** Until it passes its check. Default: 1. */
  readonly startsIn?: number;
  /** After which each run exits. Default: never. */
  readonly exitsAfter?: number;
  /** How many runs exit. Default: all. */
  readonly exits?: number;
  /** Whether the members with another version fail their check while it runs. */
  readonly poisons?: boolean;
  /** The one member that exits. Default: all do. */
  readonly only?: string;
  readonly isUncheckable?: boolean;
}

/** Of the declared event, for which every group of joiners has a handler. */
export interface Payload {
  readonly name: string;
  /**
   * - `fails`: the handler does.
   * - `breaks`: it succeeds, and the workload then fails its check.
   * - `poisons`: the members of the group that have another payload fail theirs.
   */
  readonly flaw?: "fails" | "breaks" | "poisons";
  /** The group that must serve for the handler to succeed in a member without a workload. */
  readonly needs?: string;
}

export interface Group {
  readonly count: number;
  readonly version: Version;
  /** Such a member joins first, has volumes, and passes its check only while a majority of its group has started. */
  readonly hasQuorum?: boolean;
  /** Whether it has no workload. */
  readonly isPlain?: boolean;
  readonly hasLeaveCommand?: boolean;
  readonly hasPreStopCommand?: boolean;
  /** All groups that it follows, also through others. */
  readonly after?: readonly string[];
}

/** A resource in `index.ts`. */
export interface UserResource {
  /** When its inputs have resolved, from the start of the `up`. */
  readonly at: number;
  /** It ends after this time, or once this is true. */
  readonly until: number | (() => boolean);
  readonly fails?: boolean;
}

export interface Config {
  /** `Infinity` stands for `all`. Default: it is not set. */
  readonly maxUnavailable?: number | undefined;
  readonly groups: Readonly<Record<string, Group>>;
  readonly payload?: Payload;
  readonly canary?: Payload | undefined;
  readonly hasSeedHandler?: boolean;
  /** A new one replaces the seed. Default: 0. */
  readonly seedVersion?: number;
  /** Whether a transform brings the versions that are new in this `up`, so that the program does not expect them. */
  readonly isUnexpected?: boolean;
  /** The members in Pulumi's `--target` or `--exclude`, and whether their dependents count too. */
  readonly targets?: readonly string[];
  readonly excluded?: readonly string[];
  readonly hasDependents?: boolean;
  /** The file of a saved plan that lets Pulumi change no member. */
  readonly violatedPlan?: string;
  readonly userResources?: readonly UserResource[];
  readonly changedSettings?: string;
  /** With which a task of the layer fails. */
  readonly taskError?: Error;
  /** Until the first Ctrl-C under `npm start`, and until one that reaches Pulumi. */
  readonly interruptAt?: number | undefined;
  readonly cancelAt?: number | undefined;
}

/** The payload that the settings declare for a member. */
export function payloadFor({ groups, payload, canary, hasSeedHandler }: Config, name: string) {
  if (name === "seed") return hasSeedHandler ? payload : undefined;
  const [group = "", index] = name.split("-");
  const isCanary = index === "1" && (groups[group]?.count ?? 0) > 1;
  return isCanary ? (canary ?? payload) : payload;
}

export function settingsOf({
  maxUnavailable,
  groups,
  payload,
  canary,
  hasSeedHandler,
}: Config): Settings {
  const handlers = payload && { deploy: { on: "user:deploy" } };
  const entries = Object.entries(groups).map(([name, group]) => {
    const workload = group.isPlain ? undefined : workloadOf(group);
    return [name, { count: group.count, handlers, workload }] as const;
  });
  const values = {
    joiners: "0",
    hostAgent: "false",
    convergenceTimeout: String(timeout),
    ...(maxUnavailable && {
      maxUnavailable: maxUnavailable === Infinity ? "all" : String(maxUnavailable),
    }),
    groups: JSON.stringify(Object.fromEntries(entries)),
    ...(payload && {
      events: JSON.stringify([{ name: "deploy", payload: payload.name, canary: canary?.name }]),
    }),
    ...(hasSeedHandler && { handlers: JSON.stringify(handlers) }),
  };
  const handlerFiles = ["load", "deploy"].map((name) => ({ name, isExecutable: true }));
  return parseSettings(values, { ...place, handlerFiles });
}

function workloadOf({ hasQuorum, hasLeaveCommand, hasPreStopCommand, after = [] }: Group): object {
  return {
    image: "example:1",
    port: 80,
    startTimeout: timeout - minUptime,
    minUptime,
    after,
    ...(hasQuorum && { joinFirst: true, volumes: { data: "/data" } }),
    ...(hasLeaveCommand && { leaveCommand: ["leave"] }),
    ...(hasPreStopCommand && { preStopCommand: ["pre-stop"] }),
  };
}
