// The policies on the resources that the program declares for random configurations.
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks.js";
import { createRequire } from "node:module";
import type { ResourceValidationArgs } from "@pulumi/policy";
import { expect, test, vi } from "vitest";
import { registryImageType } from "../../../lib/naming/resourceTypes.ts";
import { noted, noteInputs } from "../../../policy/pack.ts";
import { stackRules } from "../../../policy/rules/all.ts";
import type { StackResource } from "../../../policy/rules/rule.ts";
import { randomNumbers } from "../../support/random.ts";
import { FakeEngine, startable } from "../support/fakeEngine.ts";
import { type Declared, types } from "../support/mocks.ts";
import { deploy } from "../support/program.ts";
import { broken } from "../support/resources.ts";

type Props = ResourceValidationArgs["props"];

// The SDK's own, which its types do not show.
const require = createRequire(import.meta.url);
const { deserializeProperties } = require("@pulumi/policy/deserialize.js") as {
  readonly deserializeProperties: (struct: object, keepsSecrets: boolean) => Props;
};
const { unknownCheckingProxy } = require("@pulumi/policy/proxy.js") as {
  readonly unknownCheckingProxy: (props: Props) => Props;
};

type Request = Parameters<MockMonitor["registerResource"]>[0];

/** The part of Pulumi's `RegisterResourceRequest` that policies get. */
interface Registration {
  getType(): string;
  getName(): string;
  getParent(): string;
  getObject(): { toJavaScript(): object; constructor: { fromJavaScript(value: object): object } };
  setObject(struct: object): void;
  getProtect(): boolean;
  getIgnorechangesList(): string[];
  getAdditionalsecretoutputsList(): string[];
  getDependenciesList(): string[];
  getPropertydependenciesMap(): { getEntryList(): [string, [string[]?]][] };
}

function asPoliciesSee(request: Registration, urn: string): StackResource {
  noteInputs.remediateResource({
    type: request.getType(),
    name: request.getName(),
    urn,
    props: unknownCheckingProxy(deserializeProperties(request.getObject(), true)),
    opts: {
      protect: request.getProtect(),
      ignoreChanges: request.getIgnorechangesList(),
      additionalSecretOutputs: request.getAdditionalsecretoutputsList(),
    },
  } as ResourceValidationArgs);
  const sources = request.getPropertydependenciesMap().getEntryList();
  return {
    ...noted(urn),
    dependencies: request.getDependenciesList(),
    sources: Object.fromEntries(sources.map(([input, [urns = []]]) => [input, urns])),
  };
}

const digest = `sha256:${"0".repeat(64)}`;
const gossipKey = Buffer.alloc(32).toString("base64");

/** Outputs in the form that the policies require, which the mocks shorten. */
function realisticOutputs({ type, name, inputs }: Declared, fakes: readonly FakeEngine[]): object {
  if (type === types.network) return { id: "n".repeat(25) };
  if (type === registryImageType) return { sha256Digest: digest };
  if (type !== types.image) return name === "secrets-gossip-key" ? { stdout: gossipKey } : {};
  for (const fake of fakes)
    fake.addImage(digest, { ...startable, names: [String(inputs["name"])] });
  return { imageId: digest };
}

/** The violations of a new stack, as `policy (resource): message`. */
async function verdict(config: Record<string, string>, preview: boolean): Promise<string[]> {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:gossipKey", "serf:secrets"]');
  const resources: StackResource[] = [];
  const register = Reflect.get(MockMonitor.prototype, "registerResource");
  const spy = vi.spyOn(MockMonitor.prototype, "registerResource");
  spy.mockImplementation(function (this: MockMonitor, received: Request, callback) {
    const request = received as Registration;
    const [type, name] = [request.getType(), request.getName()];
    if (type === types.secret) {
      // The provider names it before the policies see it.
      const inputs = request.getObject();
      const named = { ...inputs.toJavaScript(), name: `${name}-named` };
      request.setObject(inputs.constructor.fromJavaScript(named));
    }
    const { newUrn } = this as unknown as { newUrn: (...parts: string[]) => string };
    const urn = newUrn(request.getParent(), type, name);
    if (!type.startsWith("pulumi:")) resources.push(asPoliciesSee(request, urn));
    return register.call(this, received, callback);
  });
  const fakes = [new FakeEngine(), new FakeEngine()];
  const outputsOf = (resource: Declared) => realisticOutputs(resource, fakes);
  await deploy({ config, preview, engines: fakes, outputsOf }).finally(() => spy.mockRestore());
  const settings = { maxMembers: 7, entries: 30 };
  const ofStack = stackRules.flatMap(({ name, check }) =>
    check(resources, settings).map(({ urn = "", message }) => [urn, `${name}: ${message}`]),
  );
  const ofResources = resources.flatMap((one) => broken(one).map((text) => [one.urn, text]));
  return [...ofStack, ...ofResources]
    .map(([urn, text]) => `${text!} (${urn!.split("::").at(-1)!})`)
    .sort();
}

const registry = { registry: "registry.example:5000/serf", gossipPort: "auto", rpcPort: "auto" };
const engines = ["a", "b"].map((name) => ({ name, host: `tcp://${name}.example:2375` }));
const topologies = {
  containers: { gossipPort: 7000 },
  engines: { ...registry, engines },
  services: { ...registry, swarm: "services" },
};

const unencrypted = { advertise: "192.0.2.10", encryptGossip: false };

type Topology = keyof typeof topologies;

function asConfig(settings: object): Record<string, string> {
  const entries = Object.entries(settings).map(([key, value]: [string, unknown]) => [
    key,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  return Object.fromEntries(entries) as Record<string, string>;
}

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
    expect(await verdict(config, true), JSON.stringify(config)).toEqual(
      await verdict(config, false),
    );
  },
);

test("a new stack is refused without encryption", async () => {
  const settings = { ...topologies.containers, ...unencrypted, joiners: 1, protect: true };
  const message = "stdin has no gossipKey: encryptGossip must be true, but is false.";
  expect(await verdict(asConfig(settings), true)).toEqual(
    ["host-config", "joiners", "storage"].map((name) => `encrypted-gossip: ${message} (${name})`),
  );
});

test.for(Object.entries(topologies))(
  "a first preview accepts any name of a tag, and an app with a secret: %s",
  async ([, topology]) => {
    const app = { image: "site:1", secretEnvironment: { PASSWORD: "password" } };
    const groups = { site: { count: 1, app, tags: { auth: "oidc" } } };
    const settings = { ...topology, groups, secrets: { password: "hunter2" }, protect: true };
    expect(await verdict(asConfig(settings), true)).toEqual([]);
  },
);
