import { expect, test } from "vitest";
import { clusterType, resourceRecordType } from "../../../../../lib/naming/resourceTypes.ts";
import { addMember, deploy, downEngine } from "../../../support/program.ts";
import { memberNameLabel } from "../../../../../lib/naming/labels.ts";
import { keyringPath } from "../../../../../lib/serf/config.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../../support/fakeMembers.ts";
import { type Declared, ofType, stateOf, types } from "../../../support/mocks.ts";
import { answerWith } from "../../package/support/clusters.ts";

test("a generated key is not replaced in the state while its rotation would lock a member out", async () => {
  const engine = new FakeEngine();
  const state = stateOf([
    [types.provider, "default-engine", {}],
    [types.command, "secrets-gossip-key", { triggers: [0] }],
    addMember(engine, "seed", "seed", "172.30.0.2"),
  ]);
  const seed = engine.containers[0]!;
  const name = `${seed.name}.s123456`;
  seed.labels = { ...seed.labels, [memberNameLabel]: name };
  const laptop = { name: "laptop", address: "192.0.2.4", status: "failed", tags: {} } as const;
  runAgent(seed, () => [{ ...memberIn(seed), name }, laptop], { [keyringPath]: '["key"]' });
  const declared: Declared[] = [];
  const preview = (keyRotation: string) => {
    const config = { advertise: "192.0.2.10", keyRotation };
    return deploy({ engines: [engine], state, config, preview: true }, declared);
  };

  await expect(preview("1")).rejects.toThrow("cannot reach laptop");
  expect(ofType(declared, types.command)).toEqual({});
  await preview("0");
});

test("the command that drops a lost engine quotes a URN that a shell would expand", async () => {
  const urn = `urn:pulumi:test::serf::${clusterType}$${types.provider}::engine-b`;
  const identities = { [urn]: { cluster: "test", role: "provider", engine: "b" } };
  const state = [
    { urn, type: types.provider, outputs: { host: "tcp://b.example:2375" } },
    ...stateOf([[resourceRecordType, "resource-record", { identities }]]),
  ];
  const config = {
    engines: JSON.stringify([{ name: "a", host: "tcp://a.example:2375" }]),
    registry: "registry.example:5000/serf",
    gossipPort: "auto",
    rpcPort: "auto",
  };
  // For the removed engine. The listed one has a fake of its own.
  answerWith(downEngine());
  await expect(deploy({ config, state })).rejects.toThrow(`--target-dependents '${urn}'`);
});
