import { describe, expect, test } from "vitest";
import { type ReleaseInput, releaseInputFrom } from "../../../../lib/apps/release/input.ts";
import { convergenceInputFrom } from "../../../../lib/cluster/membership/convergence.ts";
import { storedView } from "../../../../lib/cluster/membership/views.ts";
import { teardownInputFrom } from "../../../../lib/cluster/teardown/teardown.ts";
import { engineAt } from "../../../../lib/docker/engine.ts";
import type { NamedEngine } from "../../../../lib/docker/host.ts";
import {
  engineFrom,
  enginesFrom,
  removedEngines,
  type Stored,
  storedEngine,
  storedEngines,
  storedVariables,
  unlistedEngines,
} from "../../../../lib/docker/storedEngines.ts";
import { labels } from "../../support/cluster.ts";
import { onlyEngine } from "../../support/engines.ts";

const a = { name: "a", host: "tcp://a.example:2376", certPath: "/certs/a" };
const b = { name: "b", host: "ssh://b.example" };
const c = { name: "c", host: "tcp://c.example:2375" };

test.each([[[]], [[a]], [[a, b]]])(
  "the engines %j are stored as they were read, byte for byte",
  (stored) => {
    expect(JSON.stringify(storedEngines(enginesFrom(stored, onlyEngine)))).toBe(
      JSON.stringify(stored),
    );
  },
);

test("a stack without a list has exactly the given engine, which is not stored", () => {
  expect(enginesFrom(undefined, onlyEngine)).toEqual([onlyEngine]);
  expect(enginesFrom([], onlyEngine)).toEqual([onlyEngine]);
  expect(engineFrom(undefined, onlyEngine)).toBe(onlyEngine);
  expect(storedEngine(onlyEngine)).toBeUndefined();
});

test("a listed engine is stored without its placement labels", () => {
  const labelled = { ...b, labels: { zone: "east" } };
  expect(storedEngine(engineFrom(labelled, onlyEngine))).toStrictEqual(b);
});

test("only a listed engine gives a command its own variables", () => {
  expect(storedVariables(engineFrom(a, onlyEngine))).toMatchObject({
    DOCKER_HOST: a.host,
    DOCKER_CERT_PATH: a.certPath,
  });
  expect(storedVariables(engineAt({ host: c.host }, "dockerHost"))).toBeUndefined();
});

test("an engine counts as removed when neither its name nor its address is listed", () => {
  const removed = (recorded: NamedEngine[], listed: NamedEngine[]) =>
    storedEngines(removedEngines(recorded, enginesFrom(listed, onlyEngine)));
  expect(removed([a, b, c], [a, b])).toEqual([c]);
  expect(removed([a, b], [a, b, c])).toEqual([]);
  expect(removed([a, b], [a, { ...b, name: "renamed" }])).toEqual([]);
  expect(removed([a, b], [a, { ...b, host: "tcp://moved:2375" }])).toEqual([]);
});

test("without a list all recorded engines are unlisted, but none is known to be removed", () => {
  expect(storedEngines(unlistedEngines([a, b], [onlyEngine]))).toEqual([a, b]);
  expect(removedEngines([a, b], [onlyEngine])).toEqual([]);
});

describe.each([
  { kind: "one engine", engines: [], last: undefined },
  { kind: "listed engines", engines: [a, b], last: b },
])("the input of a helper script, with $kind", ({ engines, last }) => {
  const expected = {
    engines: enginesFrom(engines, onlyEngine),
    last: engineFrom(last, onlyEngine),
  };
  // The state leaves out the empty list, and JSON what is undefined.
  const list = last && { engines };

  test("a teardown reaches all engines", () => {
    expect(teardownInputFrom({ labels, retainData: false, ...list }, onlyEngine)).toEqual({
      labels,
      retainData: false,
      engines: expected.engines,
    });
  });

  test("the convergence check reads each view on its engine", () => {
    const views = [
      { kind: "container", name: "joiner", engine: last },
      { kind: "host", name: "host", dir: "/agent", rpcPort: 7373 },
    ] as const;
    const rest = {
      expected: [],
      network: "net",
      labels,
      profile: "lan",
      timeout: 9,
    } as const;
    const input = convergenceInputFrom({ ...rest, views, ...list }, onlyEngine);
    expect(input).toEqual({
      ...rest,
      engines: expected.engines,
      views: [{ ...views[0], engine: expected.last }, views[1]],
    });
    expect(input.views.map(storedView)).toEqual(views);
  });

  test("a release finds each of its containers on its engine", () => {
    const inputOn = (all: unknown, engine: unknown) => ({
      labels,
      engines: all,
      apps: [
        {
          group: "web",
          instances: [{ container: "web-1-app", engine }],
          release: { container: "web-release", timeout: 60, engine },
          proxies: [{ container: "web-proxy", engine }],
        },
        { group: "worker", instances: [{ container: "worker-1-app", engine }] },
      ],
      balancing: { revision: "1", balancers: [{ container: "balancer-1", engine }] },
    });
    const stored = JSON.parse(JSON.stringify(inputOn(engines, last))) as Stored<ReleaseInput>;
    expect(releaseInputFrom(stored, onlyEngine)).toEqual(inputOn(expected.engines, expected.last));
  });
});
