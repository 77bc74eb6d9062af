import * as pulumi from "@pulumi/pulumi";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks.js";
import { afterAll } from "vitest";
import { decodeSecret } from "../../../lib/cluster/state/secrets.ts";
import { partsOf } from "../../../lib/naming/urn.ts";
import { skipPromiseStacks, skipResourceStacks } from "../../../lib/pulumi/sdkPatches.mjs";
import type { Outputs, RecordedResource } from "../../../lib/naming/resourceTypes.ts";
import type { ConfigurationsInput } from "../../../lib/cluster/configuration/configurations.ts";
import { configurationsIn as readVariables } from "../../../lib/cluster/configuration/configurationVariables.ts";
import { urnOf } from "./urns.ts";

// Vitest translates each stack with source maps, which would be half of the time of the tests that declare a whole stack.
skipPromiseStacks();
skipResourceStacks(pulumi.Resource);

// The SDK keeps the configuration for the next file in this process.
afterAll(() => pulumi.runtime.setAllConfig({}));

// The SDK's mocks claim to support hooks, but lack the call that registers one.
Object.assign(MockMonitor.prototype, {
  registerResourceHook: (_: unknown, done: (error: null, response: object) => void) =>
    done(null, {}),
});

// The SDK's mocks put only the nearest parent into a URN, and that even if it is the stack.
Object.assign(MockMonitor.prototype, {
  newUrn(parent: string, type: string, name: string): string {
    const { parentTypes, type: parentType } = partsOf(parent);
    const above =
      parent && parentType !== "pulumi:pulumi:Stack" ? [...parentTypes, parentType] : [];
    return `urn:pulumi:${pulumi.getStack()}::${pulumi.getProject()}::${[...above, type].join("$")}::${name}`;
  },
});

/** A resource as the program declared it. */
export interface Declared {
  readonly type: string;
  readonly name: string;
  readonly inputs: Readonly<Record<string, unknown>>;
  /** The name of its provider; undefined for the default one. */
  readonly provider?: string | undefined;
  /** The ID of the object to import; empty if the resource is created. */
  readonly imported?: string | undefined;
}

/** The outputs of the commands' programs. */
const printed: Readonly<Record<string, string>> = {
  convergence: '[{"name":"a","tags":{"role":"seed"}}]',
  formation: JSON.stringify({
    members: [
      { name: "serf-test-host.n1.t1", address: "10.5.0.4", tags: { role: "host" } },
      { name: "serf-test-joiner.10.t3", address: "10.5.0.6", tags: { role: "joiner" } },
      { name: "serf-test-joiner.2.t2", address: "10.5.0.5", tags: { role: "joiner" } },
      { name: "serf-test-seed.1.t4", address: "10.5.0.7", tags: { role: "seed" } },
    ],
    view: { kind: "container", name: "serf-test-host.n1.t1" },
  }),
};

/** The ID of every image. */
export const imageId = "sha256:0123";

/** What the providers add to a resource's inputs, by type. Other types are an error, but for components, which have none. */
const results: Readonly<Record<string, (declared: Declared) => Record<string, unknown>>> = {
  "docker:index/remoteImage:RemoteImage": () => ({ imageId, repoDigest: "" }),
  "docker:index/network:Network": () => ({}),
  "docker:index/volume:Volume": () => ({}),
  "docker:index/container:Container": () => ({}),
  "command:local:Command": ({ name }) => ({
    // The resources of a cluster in another program have its name before theirs.
    stdout: Object.entries(printed).find(([one]) => name.endsWith(one))?.[1] ?? "{}",
    stderr: "",
  }),
  "pulumi:providers:docker": () => ({}),
  "docker:index/service:Service": ({ name }) => ({ name: `${name}-named` }),
  "docker:index/serviceConfig:ServiceConfig": ({ name }) => ({ name: `${name}-named` }),
  "docker:index/secret:Secret": ({ name }) => ({ name: `${name}-named` }),
  "docker:index/tag:Tag": () => ({}),
  "docker:index/registryImage:RegistryImage": () => ({ sha256Digest: "sha256:4567" }),
};

/** The settings of a deployment. */
export interface Mode {
  /** Whether this is a preview: what the engine would decide for new resources is unknown. Default: false. */
  readonly preview?: boolean;
  /** Default: `test`. */
  readonly stack?: string;
  /** The configuration. A key without a namespace is the project's. Default: empty. */
  readonly config?: Readonly<Record<string, string>>;
  /** The value of `pulumi:autonaming`. Default: not set. */
  readonly autonaming?: object | undefined;
  /** The state of the last deployment. Default: empty. */
  readonly state?: readonly RecordedResource[];
  /** The outputs that Docker reports for containers, by the names of their resources. Default: none. */
  readonly reports?: Readonly<Record<string, object>> | undefined;
  /** Whether a resource of a type that the cluster does not use is no error. Default: false. */
  readonly acceptsAnyType?: boolean;
  /** Gets each request with which the SDK registers a resource. Default: nothing does. */
  readonly onRequest?: (request: unknown) => void;
  /** Returns the outputs, and the `id`, that a created resource gets in place of the mocks' own. Default: none. */
  readonly outputsOf?: (resource: Declared) => { readonly id?: string } | undefined;
}

/** By the resources of a finished run. */
const monitors = new WeakMap<readonly Declared[], MockMonitor>();

/** The call with which a program reads its own stack's state from Pulumi. */
const stateCall = "pulumi:pulumi:readStackResourceOutputs";

/**
 * Runs a program and records every resource that it declares.
 *
 * @param declared is filled with the resources, even if the program throws.
 * @returns the resources and the program's result. Values that are unknown in a preview are undefined.
 * @throws what the program throws, and Error for an unexpected call or type of resource.
 */
export async function declare<T>(
  program: () => T | Promise<T>,
  {
    preview = false,
    stack = "test",
    config = {},
    autonaming,
    state = [],
    reports = {},
    acceptsAnyType = false,
    outputsOf,
    onRequest,
  }: Mode = {},
  declared: Declared[] = [],
): Promise<{ declared: Declared[]; returned: unknown }> {
  await pulumi.runtime.setMocks(
    {
      call: ({ token, inputs }) => {
        const { stackName } = inputs as { readonly stackName?: string };
        const isOwn = stackName === `organization/serf/${stack}`;
        const outputs = Object.fromEntries(state.map(({ urn, ...recorded }) => [urn, recorded]));
        if (token === stateCall && isOwn) return { name: stackName, outputs };
        throw new Error(`unexpected call of ${token} with ${JSON.stringify(inputs)}`);
      },
      newResource: (args) => {
        const { type, name } = args;
        const inputs = args.inputs as Record<string, unknown>;
        // A provider's reference is its URN and its ID.
        const [, provider] = /::([^:]+)::[^:]+$/.exec(args.provider ?? "") ?? [];
        const resource = { type, name, inputs, provider, imported: args.id };
        const isPlain = args.custom === false || (acceptsAnyType && !(type in results));
        const result = isPlain ? () => ({}) : results[type];
        if (result === undefined) throw new Error(`unexpected resource ${type} ${name}`);
        declared.push(resource);
        const isRecorded = state.some(
          (recorded) => recorded.type === type && recorded.urn.endsWith(`::${name}`),
        );
        const reported = type === types.container ? reports[name] : undefined;
        if (preview && !isRecorded && !args.id) return { id: undefined, state: inputs };
        const { id = `${name}-id`, ...outputs } = outputsOf?.(resource) ?? {};
        return { id, state: { ...inputs, ...result(resource), ...reported, ...outputs } };
      },
    },
    "serf",
    stack,
    preview,
    "organization",
  );
  const monitor = hideMocks(onRequest);
  pulumi.runtime.setAllConfig(
    {
      ...Object.fromEntries(
        Object.entries(config).map(([key, value]) => [
          key.includes(":") ? key : `serf:${key}`,
          value,
        ]),
      ),
      ...(autonaming && { "pulumi:autonaming": JSON.stringify(autonaming) }),
    },
    [],
  );
  const read = reader(await program());
  await pulumi.runtime.disconnect();
  monitors.set(declared, monitor);
  return { declared, returned: read() };
}

/**
 * The program recognizes the mocks of a user's unit test, and then uses neither an engine nor a state. These mocks stand
 * for a real deployment; test/unit/components/package/program.test.ts has those of a user.
 */
function hideMocks(onRequest: Mode["onRequest"]): MockMonitor {
  const monitor = pulumi.runtime.getMonitor() as unknown as Record<string, unknown>;
  const hidden = new MockMonitor(monitor["mocks"] as pulumi.runtime.Mocks);
  for (const name of Object.getOwnPropertyNames(MockMonitor.prototype)) {
    const method = Reflect.get(hidden, name) as () => unknown;
    monitor[name] = method.bind(hidden);
  }
  monitor["registerResource"] = (...args: Parameters<MockMonitor["registerResource"]>) => {
    onRequest?.(args[0]);
    return hidden.registerResource(...args);
  };
  delete monitor["mocks"];
  // What a real monitor has as a gRPC client.
  monitor["getChannel"] = undefined;
  return hidden;
}

/** Returns a function that resolves the outputs in a value, after all resources are registered. */
function reader(value: unknown): () => unknown {
  if (pulumi.Output.isInstance(value)) {
    // In a preview this is not called for an unknown value.
    let read: () => unknown = () => undefined;
    value.apply((known) => (read = reader(known)));
    return () => read();
  }
  if (Array.isArray(value)) {
    const parts = value.map(reader);
    return () => parts.map((part) => part());
  }
  if (typeof value === "object" && value !== null) {
    const parts = Object.entries(value).map(([key, part]) => [key, reader(part)] as const);
    return () => Object.fromEntries(parts.map(([key, part]) => [key, part()]));
  }
  return () => value;
}

/**
 * The value of an input that must be a secret, in the SDK's wire format.
 *
 * Source: https://github.com/pulumi/pulumi/blob/master/sdk/nodejs/runtime/rpc.ts (specialSecretSig)
 */
export function revealSecret(input: unknown): unknown {
  const { "4dabf18193072939515e22adb298388d": signature, value } = input as Record<string, unknown>;
  if (signature !== "1b47061264138c4ac30d75fd1eb44270") throw new Error("it is not a secret");
  return value;
}

/** The resources of a type, by name. */
export function ofType(declared: readonly Declared[], type: string): Record<string, Declared> {
  return Object.fromEntries(
    declared
      .filter((resource) => resource.type === type)
      .map((resource) => [resource.name, resource]),
  );
}

/** A state from before the record of identities, as Pulumi returns it to a program. */
export function stateOf(
  resources: readonly (readonly [type: string, name: string, outputs: object])[],
): RecordedResource[] {
  return resources.map(([type, name, outputs]) => ({
    urn: urnOf(type, name),
    type,
    outputs: outputs as Record<string, unknown>,
  }));
}

/** The state that a finished run of {@link declare} leaves, with the outputs of its components. */
export function stateAfter(declared: readonly Declared[]): RecordedResource[] {
  const registered = [...monitors.get(declared)!.resources.values()];
  return registered.map(({ urn, id, state }) => {
    // The mocks keep a component's outputs as they were sent.
    const sent = state as { readonly toJavaScript?: () => Outputs } | undefined;
    const outputs = Object.entries(sent?.toJavaScript?.() ?? sent ?? {});
    return {
      urn,
      type: partsOf(urn).type,
      outputs: {
        ...(id && { id }),
        ...Object.fromEntries(outputs.map(([key, value]) => [key, decodeSecret(value)])),
      },
    };
  });
}

/** The standard input of a command's program. */
export function told(declared: readonly Declared[], name: string): Record<string, unknown> {
  const { stdin } = ofType(declared, types.command)[name]!.inputs;
  return JSON.parse(typeof stdin === "string" ? stdin : String(revealSecret(stdin))) as Record<
    string,
    unknown
  >;
}

/** The input of a command that writes configurations; see components/cluster/storage.ts. */
export function configurationsIn(declared: readonly Declared[], name: string): ConfigurationsInput {
  const { inputs } = ofType(declared, types.command)[name]!;
  return readVariables(inputs["environment"]) as ConfigurationsInput;
}

/** The labels of a container, network or volume. */
export function labelsIn({ inputs }: Declared): Record<string, string> {
  const labels = inputs["labels"] as readonly { label: string; value: string }[];
  return Object.fromEntries(labels.map(({ label, value }) => [label, value]));
}

export const types = {
  image: "docker:index/remoteImage:RemoteImage",
  network: "docker:index/network:Network",
  volume: "docker:index/volume:Volume",
  container: "docker:index/container:Container",
  command: "command:local:Command",
  service: "docker:index/service:Service",
  serviceConfig: "docker:index/serviceConfig:ServiceConfig",
  secret: "docker:index/secret:Secret",
  provider: "pulumi:providers:docker",
};
