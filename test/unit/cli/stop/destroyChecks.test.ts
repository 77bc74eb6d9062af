import { beforeEach, expect, test } from "vitest";
import { stackSettings } from "../../../../cli/stack/settings.ts";
import { noState } from "../../../../cli/stack/state.ts";
import { refuseOtherEngine } from "../../../../cli/stop/destroyChecks.ts";
import { networkType, type Outputs } from "../../../../lib/naming/resourceTypes.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

const urn = (type: string, name: string) => `urn:pulumi:dev::serf::${type}::${name}`;
const providerType = "pulumi:providers:docker";
const network = {
  urn: urn(networkType, "network"),
  type: networkType,
  outputs: { id: "own", name: "serf-dev" },
};

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
});

/** Checks a stack that was brought up through an address, while this engine has a network. */
function check(outputs: Outputs, present: string, backend = "file:///states", isSure = false) {
  engine.networks = [{ id: present, name: "serf-dev", labels: {} }];
  const provider = { urn: urn(providerType, "default-engine"), type: providerType, outputs };
  const env = { PULUMI_BACKEND_URL: backend };
  const [resources, settings] = [[provider, network], stackSettings({})];
  return refuseOtherEngine(
    { ...noState, engine, engines: [engine], stack: "dev", env, settings, resources },
    isSure,
  );
}

test("a stack is destroyed only on its own engine, whatever that engine's address or certificates", async () => {
  const { host } = engine.address;
  expect(await check({ host }, "another")).toBe(false);
  expect(engine.requests).toEqual([]);
  expect(await check({ host, certPath: "/certs" }, "own")).toBe(true);
  const other = { host: "tcp://10.0.0.5:2375" };
  expect(await check(other, "own")).toBe(true);
  await expect(check(other, "another")).rejects.toThrow(
    `Stack dev is on the engine tcp://10.0.0.5:2375, but this command uses ${host}, and nothing was removed. `,
  );
});

test("a shared state is not emptied on a machine that has none of its objects, unless the user confirms", async () => {
  const here = { host: engine.address.host };
  expect(await check(here, "own", "s3://states")).toBe(false);
  await expect(check(here, "another", "s3://states")).rejects.toThrow(
    "This machine's engine has nothing of what the state of stack dev lists, and nothing was removed.",
  );
  expect(await check(here, "another", "s3://states", true)).toBe(false);
});
