// The policies on the resources that the program declares for random configurations.
import { expect, test } from "vitest";
import { randomNumbers } from "../../support/random.ts";
import { asConfig, gossipKey, verdict } from "../support/verdict.ts";

/** Limits that some of the random stacks exceed. */
const small = { maxMembers: 7, entries: 30 };

const registry = { registry: "registry.example:5000/serf", gossipPort: "auto", rpcPort: "auto" };
const engines = ["a", "b"].map((name) => ({ name, host: `tcp://${name}.example:2375` }));
const topologies = {
  containers: { gossipPort: 7000 },
  engines: { ...registry, engines },
  services: { ...registry, swarm: "services" },
};

const unencrypted = { advertise: "192.0.2.10", encryptGossip: false };

type Topology = keyof typeof topologies;

/** Valid settings, with names that look like those of secrets wherever users choose a name. */
function randomSettings(topology: Topology, seed: number): object {
  const random = randomNumbers(seed);
  const oneOf = <T>(...values: T[]) => values[Math.floor(random() * values.length)]!;
  const someOf = (settings: object) =>
    Object.fromEntries(Object.entries(settings).filter(() => random() < 0.5));
  const name = () => oneOf("auth", "key", "api_token", "zone");
  const address = () => oneOf("127.0.0.1", "0.0.0.0");
  const [isSingle, hasContainers] = [topology === "containers", topology !== "services"];
  const program = () => ({
    ...oneOf<object>({ image: "site:1" }, { build: "examples/web" }),
    ...someOf({
      environment: { [name().toUpperCase()]: "a" },
      secretEnvironment: { PASSWORD: "password" },
      command: ["serve", "--token", "a"],
    }),
  });
  const app = {
    ...program(),
    port: 8000,
    ...someOf({
      files: { "/etc/password": "examples/web/Dockerfile" },
      ...(hasContainers && {
        volumes: { data: "/data" },
        release: ["serve", "--migrate"],
        containerOptions: someOf({ privileged: true, pidMode: "host", ipcMode: "private" }),
      }),
      ...(isSingle && { ports: [`${address()}:8001:8000`], hostFolders: { "/srv": "/srv" } }),
    }),
  };
  const groups = someOf({
    secret: { count: oneOf(1, 4), tags: { [name()]: "a" } },
    site: { count: 1, app },
    ...(hasContainers && {
      token: { count: 1, workload: program() },
      job: { count: 1, app: { ...program(), schedule: "0 3 * * *" } },
    }),
  });
  return {
    ...topologies[topology],
    joiners: 1,
    groups,
    secrets: { password: "hunter2" },
    ...oneOf<object>({}, { gossipKey }, isSingle ? unencrypted : {}),
    ...("site" in groups && someOf({ balancer: { port: 8080, address: "0.0.0.0" } })),
    ...someOf({
      tags: { [name()]: "oidc" },
      agent: { statsd_addr: "statsd.example:8125" },
      protect: true,
      maxUnavailable: 1,
      ...(isSingle && { hostAgentIn: "container", publishAddress: "0.0.0.0", retainData: true }),
    }),
  };
}

const seeds = Array.from({ length: Number(process.env["SERF_WALK_STEPS"] ?? 3) }, (_, n) => n + 1);

test.for(
  Object.keys(topologies).flatMap((topology, index) =>
    seeds.map((seed) => [topology as Topology, index * 1000 + seed] as const),
  ),
)(
  "the first preview has the verdict of the deployed stack: %s, seed %d",
  async ([topology, seed]) => {
    const config = asConfig(randomSettings(topology, seed));
    expect(await verdict(config, true, small), JSON.stringify(config)).toEqual(
      await verdict(config, false, small),
    );
  },
);

test("a new stack is refused without encryption", async () => {
  const settings = { ...topologies.containers, ...unencrypted, joiners: 1, protect: true };
  const message = "stdin has no gossipKey: encryptGossip must be true, but is false.";
  expect(await verdict(asConfig(settings), true, small)).toEqual(
    ["host-config", "joiners", "storage"].map((name) => `encrypted-gossip: ${message} (${name})`),
  );
});

test.for(Object.entries(topologies))(
  "a first preview accepts any name of a tag, and an app with a secret: %s",
  async ([, topology]) => {
    const app = { image: "site:1", secretEnvironment: { PASSWORD: "password" } };
    const groups = { site: { count: 1, app, tags: { auth: "oidc" } } };
    const settings = { ...topology, groups, secrets: { password: "hunter2" }, protect: true };
    expect(await verdict(asConfig(settings), true, small)).toEqual([]);
  },
);
