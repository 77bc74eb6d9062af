import { parseArgs } from "node:util";
import { profiles } from "../../lib/serf/start.ts";
import { UserError } from "../../lib/system/errors.ts";
import { changes } from "./everyday/changes.ts";
import { shapes } from "./everyday/stack.ts";
import { scenarios } from "./firstUp/scenarios.ts";
import { contenderNames } from "./support/result.ts";

/** The most joiners that fit into the bench's subnet. */
const mostJoiners = 220;

/** The rollout's proxy finds Swarm's tasks in one answer of Docker's DNS server, which must fit. */
const mostReplicas = 40;

const options = {
  "first-up": { type: "boolean", default: false },
  scenario: { type: "string", multiple: true },
  everyday: { type: "boolean", default: false },
  shape: { type: "string", multiple: true },
  change: { type: "string", multiple: true },
  rollout: { type: "boolean", default: false },
  replicas: { type: "string", default: "20" },
  large: { type: "boolean", default: false },
  rounds: { type: "string", default: "3" },
  only: { type: "string" },
  contender: { type: "string", multiple: true },
  out: { type: "string", default: "test/bench/results" },
  parallelism: { type: "string" },
  profile: { type: "string", default: "lan" },
  render: { type: "string" },
} as const;

/** The options' names, and whether each takes a value. */
export const takesValue = Object.fromEntries(
  Object.entries(options).map(([name, { type }]) => [name, type === "string"]),
);

/**
 * Reads the command line; test/bench/README.md describes the options.
 *
 * @throws UserError for an invalid argument, with what is allowed.
 */
export function parseOptions(args: readonly string[]) {
  const values = valuesIn(args);
  const { large, rounds, only, contender, out, parallelism, profile, render, scenario } = values;
  const usual = [3, 20, 100, ...(large ? [200] : [])];
  const isAllOfEveryday = values.everyday && !values.shape && !values.change;
  return {
    sizes: only?.split(",").map((text) => count("only", text, mostJoiners)) ?? usual,
    rounds: count("rounds", rounds, 100),
    contenders: someOf("contender", contender, contenderNames),
    isFirstUp: values["first-up"],
    scenarios: someOf("scenario", scenario, Object.keys(scenarios)),
    isEveryday: values.everyday,
    shapes: someOf("shape", values.shape, Object.keys(shapes)),
    changes: someOf("change", values.change, Object.keys(changes)),
    hasRollout: values.rollout || isAllOfEveryday,
    replicas: count("replicas", values.replicas, mostReplicas, 2),
    out,
    profile: oneOf("profile", profile, profiles),
    parallelism: parallelism === undefined ? undefined : count("parallelism", parallelism, 64),
    render,
  };
}

function valuesIn(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options }).values;
  } catch (error) {
    throw new UserError(
      `${(error as Error).message.replace(/\.?$/, ".")} The options are --large, --rounds R, ` +
        "--only N,N…, --contender NAME, --out DIR, --parallelism P, --profile P, --render FILE, --first-up, " +
        "--scenario NAME, --everyday, --shape NAME, --change NAME, --rollout and --replicas N.",
    );
  }
}

/** All values, unless the option names some. */
function someOf<T extends string>(
  option: string,
  texts: readonly string[] | undefined,
  values: readonly T[],
): readonly T[] {
  return texts?.map((text) => oneOf(option, text, values)) ?? values;
}

function oneOf<T extends string>(option: string, text: string, values: readonly T[]): T {
  const value = values.find((item) => item === text);
  if (value !== undefined) return value;
  const allowed = values.map((item) => JSON.stringify(item)).join(", ");
  throw new UserError(`--${option} must be one of ${allowed}, but is ${JSON.stringify(text)}.`);
}

function count(option: string, text: string, most: number, least = 1): number {
  const value = /^\d+$/.test(text) ? Number(text) : 0;
  if (value >= least && value <= most) return value;
  throw new UserError(
    `--${option} must be a whole number from ${least} to ${most}, but is ${JSON.stringify(text)}.`,
  );
}
