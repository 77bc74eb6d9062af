/** Turns rules into policies of Pulumi's SDK. */
import {
  type Policies,
  type PolicyResource,
  type ResourceValidationPolicy,
  type StackValidationPolicy,
  Secret,
} from "@pulumi/policy";
import {
  type Declared,
  type StackResource,
  type ResourceRule,
  type StackRule,
  unknownValue,
} from "./rules/rule.ts";

export function policiesOf(
  resourceRules: readonly ResourceRule[],
  stackRules: readonly StackRule[],
): Policies {
  return [noteInputs, ...resourceRules.map(resourcePolicy), ...stackRules.map(stackPolicy)];
}

function resourcePolicy({ types, check, ...metadata }: ResourceRule): ResourceValidationPolicy {
  return {
    ...metadata,
    validateResource: ({ type, urn }, report) => {
      if (types?.includes(type) === false) return;
      for (const message of check(noted(urn))) report(message);
    },
  };
}

function stackPolicy({ settings, check, ...metadata }: StackRule): StackValidationPolicy {
  const properties = Object.fromEntries(
    Object.entries(settings ?? {}).map(([key, value]) => [
      key,
      { type: "integer" as const, minimum: 1, default: value },
    ]),
  );
  return {
    ...metadata,
    ...(settings && { configSchema: { properties } }),
    validateStack: (stack, report) => {
      const resources = stack.resources.filter(({ type }) => !type.startsWith("pulumi:"));
      for (const { message, urn } of check(resources.map(withDependencies), stack.getConfig())) {
        report(message, urn);
      }
    },
  };
}

function withDependencies({
  urn,
  dependencies,
  propertyDependencies,
}: PolicyResource): StackResource {
  const urnsOf = (resources: readonly PolicyResource[]) =>
    resources.map((resource) => resource.urn);
  return {
    ...noted(urn),
    dependencies: urnsOf(dependencies),
    sources: Object.fromEntries(
      Object.entries(propertyDependencies).map(([input, from]) => [input, urnsOf(from)]),
    ),
  };
}

// The policies' view of the resources. The SDK gives a policy neither which inputs are secret nor the inputs of a whole
// stack, and reading an unknown input aborts the policy. A remediation receives all of that before any policy runs, so
// a no-op remediation records it.

const recordedResources = new Map<string, Declared>();

export const noteInputs = {
  name: "inputs",
  description: "Notes what the other policies look at, and changes nothing.",
  enforcementLevel: "remediate",
  remediateResource: ({ type, urn, props, opts }) => {
    const secretInputs: string[] = [];
    const inputs = unwrap(props, "", secretInputs) as Declared["inputs"];
    recordedResources.set(urn, {
      type,
      urn,
      inputs,
      secretInputs,
      isProtected: opts.protect,
      ignoredChanges: opts.ignoreChanges,
      secretOutputs: opts.additionalSecretOutputs,
    });
  },
} as const satisfies ResourceValidationPolicy;

/** @throws Error if {@link noteInputs} was switched off, since then no policy could find anything. */
export function noted(urn: string): Declared {
  const resource = recordedResources.get(urn);
  if (resource !== undefined) return resource;
  throw new Error(
    `The policy "${noteInputs.name}" has another level than "remediate", so the others have nothing to look at. Add ` +
      `"${noteInputs.name}": "remediate" to the settings of the policies.`,
  );
}

/**
 * Copies inputs without the SDK's proxies, which hide secrets and throw when an unknown value is read. Property
 * descriptors bypass the proxies.
 *
 * @param secrets collects the paths of secrets.
 */
function unwrap(value: unknown, path: string, secrets: string[]): unknown {
  if (typeof value !== "object" || value === null) return value;
  // The Docker provider adds `__defaults` to every map, to remember which values it has filled in.
  const keys = Object.keys(value).filter((key) => key !== "__defaults");
  const entries = keys.map((key) => {
    const childPath = path === "" ? key : `${path}.${key}`;
    const isSecret = Object.getOwnPropertyDescriptor(value, key)?.value instanceof Secret;
    if (isSecret) secrets.push(childPath);
    const property = readProperty(value as Declared["inputs"], key);
    // The official command plugin uses an empty string for a secret that is not known yet.
    if (isSecret && property === "") return [key, unknownValue] as const;
    return [key, unwrap(property, childPath, secrets)] as const;
  });
  return Array.isArray(value) ? entries.map(([, inner]) => inner) : Object.fromEntries(entries);
}

function readProperty(value: Declared["inputs"], key: string): unknown {
  try {
    return value[key];
  } catch (error) {
    // The SDK does not export the error's class.
    if (error instanceof Error && "unknownTypeSentinel" in error) return unknownValue;
    throw error;
  }
}
