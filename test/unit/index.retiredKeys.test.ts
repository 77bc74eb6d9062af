// Whatever the topology, a stack never deploys a key that it has replaced, and refuses no other key.
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "node:crypto";
import { expect, test, vi } from "vitest";
import { offlineVariable } from "../../lib/cluster/preflight/offline.ts";
import { clusterSecretsType, type RecordedResource } from "../../lib/naming/resourceTypes.ts";
import { keyringPath } from "../../lib/serf/config.ts";
import { newKey } from "../../lib/serf/keyring.ts";
import { randomNumbers } from "../support/random.ts";
import { FakeEngine } from "./support/fakeEngine.ts";
import { memberIn, runAgent } from "./support/fakeMembers.ts";
import { type Declared, ofType, revealSecret, stateOf, types } from "./support/mocks.ts";
import { addMember, deploy, type Deployment } from "./support/program.ts";

const retired = "an earlier rotation has retired";
const engines = JSON.stringify(["a", "b"].map((name) => ({ name, host: `ssh://${name}` })));
const swarm = { registry: "registry.example/serf", gossipPort: "auto", rpcPort: "auto" };
const topologies = {
  "one engine": {},
  "several engines": { ...swarm, engines },
  "Swarm services": { ...swarm, swarm: "services" },
};

/** @returns the state of the keys after the run. No member is running in it. */
async function run(deployment: Deployment): Promise<RecordedResource[]> {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:gossipKey"]');
  // The mocks do not report the outputs of components.
  const component = pulumi.ComponentResource.prototype as unknown as {
    registerOutputs: (outputs?: { usedKeys?: pulumi.Output<unknown> }) => void;
  };
  let usedKeys: unknown;
  const spy = vi.spyOn(component, "registerOutputs").mockImplementation((outputs) => {
    outputs?.usedKeys?.apply((value) => (usedKeys = value));
  });
  const { declared } = await deploy(deployment).finally(() => spy.mockRestore());
  const commands = Object.values(ofType(declared, types.command))
    .filter(({ name }) => /^(storage|key-rotation)/.test(name))
    .map(
      ({ name, inputs }) =>
        [types.command, name, { stdin: revealSecret(inputs["stdin"]) }] as const,
    );
  return stateOf([...commands, [clusterSecretsType, "secrets", { usedKeys }]]);
}

test.each(Object.entries(topologies))("a random walk on %s", async (_, topology) => {
  const random = randomNumbers(Number(process.env["SERF_RANDOM_SEED"] ?? 1));
  const keys = [newKey(), newKey()];
  let state: RecordedResource[] = [];
  for (const gossipKey of keys) state = await run({ state, config: { ...topology, gossipKey } });
  for (let step = 0; step < 8; step++) {
    const gossipKey = keys[Math.floor(random() * (keys.length + 1))] ?? newKey();
    const mode = ["up", "preview", "offline"][step % 3];
    vi.stubEnv(offlineVariable, mode === "offline" ? "true" : undefined);
    const result = run({ state, config: { ...topology, gossipKey }, preview: mode !== "up" });
    if (keys.slice(0, -1).includes(gossipKey)) await expect(result).rejects.toThrow(retired);
    else if (mode !== "up") await result;
    else {
      state = await result;
      if (!keys.includes(gossipKey)) keys.push(gossipKey);
    }
  }
  await expect(run({ state, config: { ...topology, gossipKey: keys[0]! } })).rejects.toThrow(
    retired,
  );
});

const [first, second] = [newKey(), newKey()];
const hashOfFirst = createHash("sha256").update(first).digest("hex");
const remembered = [clusterSecretsType, "secrets", { usedKeys: [hashOfFirst] }] as const;
const written = (name: string, gossipKey: string) =>
  [types.command, name, { stdin: JSON.stringify({ gossipKey }) }] as const;

test("an incomplete rotation can be taken back, until the first engine has completed it", async () => {
  const config = { ...topologies["several engines"], gossipKey: first };
  const stateWith = (key: string) =>
    stateOf([remembered, written("storage-a", key), written("storage-b", first)]);
  await run({ config, state: stateWith(first) });
  await expect(run({ config, state: stateWith(second) })).rejects.toThrow(retired);
});

test("after an interrupted destroy that has left only the secrets, the stack's key is not retired", async () => {
  const after = await run({ config: { gossipKey: first }, state: stateOf([remembered]) });
  expect(JSON.stringify(after)).toContain(first);
});

test("a generated key that a failed `up` has left in the state is refused, and another keyRotation is not", async () => {
  const generator = [
    types.command,
    "secrets-gossip-key",
    { triggers: [1], stdout: first },
  ] as const;
  const state = stateOf([remembered, generator, written("storage", second)]);
  await expect(run({ state, config: { keyRotation: "1" } })).rejects.toThrow(
    /retired.* keyRotation 2`/,
  );
  for (const keyRotation of ["0", "2"]) await run({ state, config: { keyRotation } });
});

test("a key that version 0.6.0 has listed in the volume is refused before any command is declared", async () => {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:gossipKey"]');
  const engine = new FakeEngine();
  const member = addMember(engine, "seed", "seed", "172.30.0.2");
  const state = stateOf([
    [types.provider, "default-engine", {}],
    member,
    written("storage", second),
  ]);
  const seed = engine.containers[0]!;
  const files = { [keyringPath]: `["${second}"]`, "/etc/serf/config/retired-keys": hashOfFirst };
  runAgent(seed, () => [memberIn(seed)], files);
  const declared: Declared[] = [];
  const result = deploy({ engines: [engine], state, config: { gossipKey: first } }, declared);
  await expect(result).rejects.toThrow(
    /retired.* --agent serf-test-seed -- serf keys -list` prints/,
  );
  expect(ofType(declared, types.command)).toEqual({});
});
