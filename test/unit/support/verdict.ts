/** The policies, run on the resources that the program declares on Pulumi's mocks. */
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks.js";
import { createRequire } from "node:module";
import type { ResourceValidationArgs } from "@pulumi/policy";
import { vi } from "vitest";
import { registryImageType } from "../../../lib/naming/resourceTypes.ts";
import { noted, noteInputs } from "../../../policy/pack.ts";
import { stackRules } from "../../../policy/rules/all.ts";
import type { StackResource } from "../../../policy/rules/rule.ts";
import { FakeEngine, startable } from "./fakeEngine.ts";
import { type Declared, types } from "./mocks.ts";
import { deploy } from "./program.ts";
import { broken } from "./resources.ts";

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
export const gossipKey = Buffer.alloc(32).toString("base64");

/** Outputs in the form that the policies require, which the mocks shorten. */
function realisticOutputs({ type, name, inputs }: Declared, fakes: readonly FakeEngine[]): object {
  if (type === types.network) return { id: "n".repeat(25) };
  if (type === registryImageType) return { sha256Digest: digest };
  if (type !== types.image) return name === "secrets-gossip-key" ? { stdout: gossipKey } : {};
  for (const fake of fakes)
    fake.addImage(digest, { ...startable, names: [String(inputs["name"])] });
  return { imageId: digest };
}

/**
 * The violations of a new stack, as `policy: message (resource)`.
 *
 * @param settings of the policies. Default: their own defaults.
 */
export async function verdict(
  config: Record<string, string>,
  preview: boolean,
  settings: Readonly<Record<string, number>> = {},
): Promise<string[]> {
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
  const ofStack = stackRules.flatMap(({ name, check }) =>
    check(resources, settings).map(({ urn = "", message }) => [urn, `${name}: ${message}`]),
  );
  const ofResources = resources.flatMap((one) => broken(one).map((text) => [one.urn, text]));
  return [...ofStack, ...ofResources]
    .map(([urn, text]) => `${text!} (${urn!.split("::").at(-1)!})`)
    .sort();
}

/** Settings in the form in which Pulumi passes them to a program. */
export function asConfig(settings: object): Record<string, string> {
  const entries = Object.entries(settings).map(([key, value]: [string, unknown]) => [
    key,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  return Object.fromEntries(entries) as Record<string, string>;
}
