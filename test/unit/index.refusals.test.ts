// Changes to a cluster that the program refuses before it declares anything.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { labelList } from "../../lib/naming/labels.ts";
import { swarmOwnershipType } from "../../lib/naming/resourceTypes.ts";
import { FakeEngine } from "./support/fakeEngine.ts";
import { info } from "./support/fakeEngine/forms.ts";
import { type Declared, stateOf, types } from "./support/mocks.ts";
import { addMember, deploy, downEngine, ownLabels } from "./support/program.ts";

test("requireGossipKey refuses a stack without its key, with the command that sets it", async () => {
  const [engine, declared]: [FakeEngine, Declared[]] = [new FakeEngine(), []];
  const config = { requireGossipKey: "true" };
  await expect(deploy({ config, engines: [engine] }, declared)).rejects.toThrow(
    /requireGossipKey is true.*openssl rand -base64 32 \| .*config set .*--secret gossipKey/,
  );
  expect([declared, engine.changes]).toEqual([[], []]);
});

test("prod requires its key", () => {
  expect(parse(readFileSync("Pulumi.prod.yaml", "utf8"))).toMatchObject({
    config: { "serf:requireGossipKey": true },
  });
});

test("a changed subnet is refused in a rolling change, since it would take all members down", async () => {
  const engine = new FakeEngine();
  const [name, subnet] = ["serf-test", "172.30.0.0/24"];
  engine.addNetwork(name, { labels: ownLabels, subnet });
  const state = stateOf([
    [types.provider, "default-engine", {}],
    [types.network, "network", { id: name, name, labels: labelList(ownLabels) }],
    addMember(engine, "seed", "seed", "172.30.0.2"),
  ]);
  const move = (maxUnavailable: string, declared: Declared[] = []) => {
    const config = { subnet: "172.30.1.0/24", joiners: "0", maxUnavailable };
    return deploy({ config, state, engines: [engine] }, declared);
  };
  const declared: Declared[] = [];
  await expect(move("1", declared)).rejects.toThrow(
    /subnet is 172\.30\.1\.0\/24, but the cluster runs in 172\.30\.0\.0\/24, .* maxUnavailable is 1; /,
  );
  expect([declared.map(({ type }) => type), engine.changes]).toEqual([[types.provider], []]);
  await move("all");
});

const onSwarm = { registry: "registry.example:5000/serf", gossipPort: "auto", rpcPort: "auto" };

test("a changed subnet is refused in a rolling change with engines too", async () => {
  const engine = new FakeEngine();
  const name = "serf-test";
  engine.addNetwork(name, { labels: ownLabels, subnet: "172.30.0.0/24" });
  const state = stateOf([
    [types.provider, "default-engine", {}],
    [types.network, "network", { id: name, name, labels: labelList(ownLabels) }],
    addMember(engine, "seed", "seed", "172.30.0.2"),
  ]);
  const config = {
    ...onSwarm,
    engines: JSON.stringify([{ name: "a", host: "tcp://a.example:2375" }]),
    subnet: "172.30.1.0/24",
    maxUnavailable: "1",
  };
  await expect(deploy({ config, state, engines: [engine], preview: true })).rejects.toThrow(
    "subnet is 172.30.1.0/24, but the cluster runs in 172.30.0.0/24",
  );
});

test("a changed subnet is refused once there are services, also in an offline preview", async () => {
  const [name, subnet] = ["serf-test", "172.30.0.0/24"];
  const labels = labelList(ownLabels);
  const base = [
    [types.provider, "default-engine", {}],
    [swarmOwnershipType, "lease", {}],
    [types.network, "network", { id: name, name, labels, ipamConfigs: [{ subnet }] }],
  ] as const;
  const config = { ...onSwarm, swarm: "services", subnet: "172.30.1.0/24" };
  const state = stateOf([...base, [types.service, "seed", { name: "serf-test-seed", labels }]]);
  const refusal =
    "subnet is 172.30.1.0/24, but the services run in 172.30.0.0/24, and Swarm cannot";
  await expect(deploy({ config, state })).rejects.toThrow(refusal);
  const offline = { config, state, engines: [downEngine()], preview: true };
  await expect(deploy(offline)).rejects.toThrow(refusal);
  await deploy({ config, state: stateOf([...base]) });
});

test("Docker from Ubuntu's snap is refused where AppArmor confines it", async () => {
  const deployOn = (DockerRootDir: string, SecurityOptions: string[], declared?: Declared[]) => {
    const engine = new FakeEngine();
    engine.answers["GET /info"] = () => ({ ...info(engine), DockerRootDir, SecurityOptions });
    return deploy({ preview: true, engines: [engine] }, declared);
  };
  const [snap, declared]: [string, Declared[]] = ["/var/snap/docker/common/var-lib-docker", []];
  await expect(deployOn(snap, ["name=apparmor"], declared)).rejects.toThrow("Ubuntu's snap");
  expect(declared).toEqual([]);
  await deployOn(snap, []);
  await deployOn("/var/lib/docker", ["name=apparmor"]);
});

test.each([true, false])("Podman is refused, preview: %s", async (preview) => {
  const [engine, declared]: [FakeEngine, Declared[]] = [new FakeEngine(), []];
  engine.answers["HEAD /_ping"] = () => ({ "libpod-api-version": "5.8.2" });
  await expect(deploy({ preview, engines: [engine] }, declared)).rejects.toThrow(
    "but Podman answers there, which is not supported; use Docker Engine or Docker Desktop.",
  );
  expect([declared, engine.changes]).toEqual([[], []]);
});
