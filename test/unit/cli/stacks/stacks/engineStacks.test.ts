import { expect, test } from "vitest";
import { type EngineContent, stacksIn } from "../../../../../cli/stacks/stacks.ts";
import { onlyEngine } from "../../../support/engines.ts";

const labels = (stack: string, more: Record<string, string> = {}) => ({
  "serf.project": "serf",
  "serf.stack": stack,
  ...more,
});
const container = (id: string, found: Record<string, string>, changes: object = {}) => ({
  id,
  name: id,
  isRunning: true,
  labels: found,
  published: [],
  engine: onlyEngine,
  created: 5000,
  ...changes,
});
const network = (id: string, found: Record<string, string>, created: number) => ({
  id,
  name: id,
  labels: found,
  subnets: [],
  engine: onlyEngine,
  created,
});
const lease = (stack: string, more: Record<string, string>) => ({
  name: `serf-${stack}-lease`,
  labels: labels(stack, more),
  engine: onlyEngine,
});
const nothing: EngineContent = {
  containers: [],
  networks: [],
  volumes: [],
  swarmOwnershipRecords: [],
};

test("stacks have members, of which some run, an owner and a ttl", () => {
  const content = {
    ...nothing,
    containers: [
      container("s", labels("pr-2", { "serf.role": "seed" })),
      container("j", labels("pr-2", { "serf.role": "joiner" }), { isRunning: false }),
      container("h", labels("dev", { "serf.role": "host" })),
      // Neither a member of the stack nor a sign of it.
      container("w", labels("pr-2", { "serf.role": "writer" }), { created: 1 }),
      container("a user's, from the image", labels("pr-3"), { created: 1 }),
      container("another project's", { ...labels("x"), "serf.role": "seed", "serf.project": "y" }),
    ],
    networks: [network("n", labels("pr-2"), 3000), network("bridge", {}, 1)],
    volumes: [
      lease("pr-2", { "serf.owner": "anna", "serf.ttl": "8h" }),
      {
        name: "serf-pr-2-data",
        labels: labels("pr-2", { "serf.owner": "nobody" }),
        engine: onlyEngine,
      },
      // Data alone is not a stack.
      { name: "serf-prod-data", labels: labels("prod"), engine: onlyEngine },
    ],
  };
  const found = stacksIn(content, 9 * 3_600_000);
  expect(found.map(({ ids }) => ids)).toEqual([new Set(["h"]), new Set(["s", "j", "n"])]);
  const dev = {
    name: "dev",
    members: 1,
    running: 1,
    created: "1970-01-01T00:00:05.000Z",
    age: 32_395,
    owner: null,
    ttl: null,
    hasEnded: false,
  };
  const pr = { members: 2, created: "1970-01-01T00:00:03.000Z", age: 32_397, hasEnded: true };
  // As it is printed, in this order.
  expect(JSON.stringify(found.map(({ stack }) => stack))).toBe(
    JSON.stringify([dev, { ...dev, name: "pr-2", ...pr, owner: "anna", ttl: "8h" }]),
  );
});

test("stacks whose members are services have their owner and ttl in the Swarm", () => {
  const swarmOwnershipRecords = [labels("pr-4", { "serf.owner": "anna", "serf.ttl": "8h" })];
  expect(stacksIn({ ...nothing, swarmOwnershipRecords }, 0)).toMatchObject([
    { stack: { name: "pr-4", members: 0, owner: "anna", ttl: "8h" } },
  ]);
});

test("a stack with only its ownership record left has an unknown age", () => {
  const volumes = [lease("pr-2", { "serf.ttl": "1m" })];
  const unknown = { created: null, age: null, hasEnded: false };
  expect(stacksIn({ ...nothing, volumes }, 1e15)).toMatchObject([
    { stack: { name: "pr-2", members: 0, ttl: "1m", ...unknown } },
  ]);
});

const created = 1_000_000;
const end = created + 90 * 60 * 1000;

test.each([
  ["90m", end - 1, { hasEnded: false }],
  ["90m", end, { hasEnded: true, age: 5400 }],
  // The system clock was set back.
  ["1m", 0, { hasEnded: false, age: 0 }],
  [undefined, 1e15, { hasEnded: false }],
  ["", 1e15, { hasEnded: false }],
  ["soon", 1e15, { hasEnded: false }],
  ["0m", 1e15, { hasEnded: false }],
])(
  "a ttl of %j expires when the stack reaches that age by the engine's clock: %i",
  (ttl, now, found) => {
    const content = {
      ...nothing,
      networks: [network("n", labels("pr-2"), created)],
      volumes: [lease("pr-2", ttl === undefined ? {} : { "serf.ttl": ttl })],
    };
    expect(stacksIn(content, now)).toMatchObject([{ stack: found }]);
  },
);
