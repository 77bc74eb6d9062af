import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { query } from "../../../../../../lib/docker/api.ts";
import {
  checkPreviousEngine,
  checkPreviousEngines,
} from "../../../../../../lib/cluster/preflight/severalEngines.ts";
import { clientEngine } from "../../../../../../lib/docker/engine.ts";
import { listedEngine } from "../../../../../../lib/docker/storedEngines.ts";
import { onlyEngine } from "../../../../support/engines.ts";
import { EngineServer } from "../../../../support/engineServer.ts";

const json = (value: unknown) => ({ body: JSON.stringify(value) });
const network = (id: string) => ({
  Id: id,
  Name: "serf-dev",
  Labels: {},
  Created: "2026-12-17T20:00:00Z",
  IPAM: { Config: [] },
});
const found = (id: string) => ({
  id,
  name: "serf-dev",
  labels: {},
  subnets: [],
  engine: onlyEngine,
});
const ids = new Set(["own"]);
const nothingThere = { containers: [], networks: [], volumes: [] };

let previous: EngineServer;
let host: string;

beforeEach(async () => {
  previous = await EngineServer.start();
  host = process.env["DOCKER_HOST"]!;
  process.env["DOCKER_HOST"] = "unix:///present.sock";
});

afterEach(() => previous.stop());

function previousEngineHas(...networks: readonly string[]): void {
  previous.answers = {
    "GET /v1.41/version": json({ Version: "29.0.0" }),
    "GET /v1.41/networks": json(networks.map(network)),
  };
}

test("a stack is not deployed elsewhere while its cluster runs on the previous engine", async () => {
  previousEngineHas("own");
  const { errors } = await checkPreviousEngine(
    clientEngine(),
    { engineHost: { host }, ids },
    nothingThere,
  );
  expect(errors).toEqual([
    `the cluster runs on the engine ${host}, and would keep running there unnoticed; to move it, let dockerHost name that ` +
      "engine again, run `npm stop`, and only then name the new one",
  ]);
});

test("it is deployed if nothing is left there, or if both addresses point to the same engine", async () => {
  previousEngineHas("another");
  const nothing = { errors: [], warnings: [] };
  const engineHost = { host };
  expect(await checkPreviousEngine(clientEngine(), { engineHost, ids }, nothingThere)).toEqual(
    nothing,
  );
  previousEngineHas("own");
  const networks = [found("own")];
  expect(
    await checkPreviousEngine(clientEngine(), { engineHost, ids }, { ...nothingThere, networks }),
  ).toEqual(nothing);
  expect(previous.asked.map(({ request }) => request)).toEqual([
    "GET /v1.41/version",
    "GET /v1.41/networks",
  ]);
});

test("an unreachable previous engine is reported, since it may be lost", async () => {
  const engineHost = { host: "unix:///gone.sock" };
  const { errors, warnings } = await checkPreviousEngine(
    clientEngine(),
    { engineHost, ids },
    nothingThere,
  );
  expect(errors).toEqual([]);
  expect(warnings).toEqual([
    expect.stringMatching(
      /^The stack was on the engine unix:\/\/\/gone\.sock, which does not answer/,
    ),
  ]);
});

test("with a backend that other machines use, the same socket may be that of another one", async () => {
  const engineHost = { host: "unix:///present.sock" };
  const check = (networks: ReturnType<typeof found>[] = []) =>
    checkPreviousEngine(clientEngine(), { engineHost, ids }, { ...nothingThere, networks });
  vi.stubEnv("PULUMI_BACKEND_URL", "s3://states");
  expect((await check()).warnings).toEqual([
    "The state lists a cluster on the engine unix:///present.sock, but this machine's has nothing of it, so everything is recreated " +
      "here. If it runs on another machine, it keeps running there unnoticed: run this there, or name that engine in dockerHost.",
  ]);
  expect((await check([found("own")])).warnings).toEqual([]);
  vi.stubEnv("PULUMI_BACKEND_URL", "file:///states");
  expect((await check()).warnings).toEqual([]);
});

describe("one of several engines", () => {
  const [a, b] = ["a", "b"].map((name) => ({ name, host: `unix:///${name}.sock`, labels: {} }));
  const engines = [a!, b!];
  const runs = (Id: string) => {
    const container = { Id, Names: ["/x"], State: "running", Labels: {}, Ports: [], Created: 0 };
    const all = `/v1.41/containers/json?${query({ all: "1", filters: { label: [] } })}`;
    previous.answers = {
      "GET /v1.41/version": json({ Version: "29.0.0" }),
      [`GET ${all}`]: json([{ ...container, NetworkSettings: { Networks: {} } }]),
    };
  };
  const refusal = (reason: string) => ({ errors: [reason], warnings: [] });
  const nothing = { errors: [], warnings: [] };

  test("has to be the first if it was the only one", async () => {
    const recorded = {
      engineHost: { host },
      engineHosts: [],
      engines: new Map([["seed", { host }]]),
      ids,
    };
    const on = (engine: typeof a) => [{ id: "own", engine: listedEngine(engine!) }];
    expect(await checkPreviousEngines({ engines }, recorded, on(a))).toEqual(nothing);
    expect(await checkPreviousEngines({ engines }, recorded, on(b))).toEqual(
      refusal("the cluster runs on the engine b, so engines has to begin with that one"),
    );
    runs("own");
    expect(await checkPreviousEngines({ engines }, recorded, [])).toEqual(
      refusal(`the cluster runs on the engine ${host}, so engines has to begin with that one`),
    );
    // All that it had was removed by hand.
    runs("another");
    expect(await checkPreviousEngines({ engines }, recorded, [])).toEqual(nothing);
  });

  test("has to have another name if it is another machine", async () => {
    const previous = { name: "b", host };
    const recorded = {
      engineHost: a!,
      engineHosts: [a!, previous],
      engines: new Map([["db-1", previous]]),
      ids,
    };
    runs("own");
    expect(
      await checkPreviousEngines({ engines }, recorded, [{ id: "own", engine: listedEngine(b!) }]),
    ).toEqual(nothing);
    expect(await checkPreviousEngines({ engines }, recorded, [])).toEqual(
      refusal(
        `engines has unix:///b.sock for b, but what the stack has on b is on ${host}; give the new engine another name`,
      ),
    );
    runs("another");
    expect(await checkPreviousEngines({ engines }, recorded, [])).toEqual(nothing);
    const lost = { ...recorded, engineHosts: [{ name: "b", host: "unix:///gone.sock" }] };
    const { errors, warnings } = await checkPreviousEngines({ engines }, lost, []);
    expect([errors.length, warnings.length]).toEqual([0, 1]);
    const empty = { ...lost, engines: new Map([["seed", a!]]) };
    expect(await checkPreviousEngines({ engines }, empty, [])).toEqual(nothing);
  });
});
