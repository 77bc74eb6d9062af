/** The types of rules and of their inputs. */
import {
  isAgentRole,
  projectLabel,
  roleLabel,
  stackLabel,
  workloadLabel,
} from "../../lib/naming/labels.ts";
import {
  appServiceType,
  appType,
  commandType,
  containerType,
  imageType,
  joinersType,
  networkType,
  serviceType,
  volumeType,
  workloadImageType,
} from "../../lib/naming/resourceTypes.ts";
import { partsOf } from "../../lib/naming/urn.ts";
import { isMap, parseJson } from "../../lib/system/json.ts";

/** A resource as the program declares it. */
export interface Declared {
  readonly type: string;
  readonly urn: string;
  /** Secrets are plain here. A value that is not known before the change is {@link unknownValue}. */
  readonly inputs: Readonly<Record<string, unknown>>;
  /** The paths of the inputs that Pulumi knows to be secret, for example `envs.1`. */
  readonly secretInputs: readonly string[];
  readonly isProtected: boolean;
  readonly ignoredChanges: readonly string[];
  readonly secretOutputs: readonly string[];
}

/** A resource with its dependencies in the stack. */
export interface StackResource extends Declared {
  readonly dependencies: readonly string[];
  /** The URNs of the resources that each input depends on. */
  readonly sources: Readonly<Record<string, readonly string[]>>;
}

/** Placeholder for a value that is unknown until the update runs. */
export const unknownValue = Symbol("not known before the change");

/** A rule violation; without `urn`, by the stack as a whole. Messages never contain secrets. */
interface Violation {
  readonly message: string;
  readonly urn?: string;
}

/** A rule that checks each resource separately. */
export interface ResourceRule {
  /** The name in the settings and in a review. */
  readonly name: string;
  /** What must hold, as a sentence. */
  readonly description: string;
  /** Default: mandatory. */
  readonly enforcementLevel?: "advisory";
  /** Default: resources of any type. */
  readonly types?: readonly string[];
  readonly check: (resource: Declared) => readonly string[];
}

/** A rule for all resources of a stack together. */
export interface StackRule extends Omit<ResourceRule, "types" | "check"> {
  /** The rule's own settings: whole numbers, with their defaults. */
  readonly settings?: Readonly<Record<string, number>>;
  readonly check: (
    resources: readonly StackResource[],
    settings: Readonly<Record<string, number>>,
  ) => readonly Violation[];
}

type Inputs = Declared["inputs"];

/** A message for each violation, and `false` for each compliant input. */
export type Findings = readonly (string | false)[];

interface ContainerRule extends Omit<ResourceRule, "types" | "check"> {
  /** Whether the rule also applies to app containers. Default: true. */
  readonly ofApps?: boolean;
  readonly container: (inputs: Inputs, isApp: boolean) => Findings;
  /** Receives a service's container spec and all its inputs. Default: services cannot violate the rule. */
  readonly service?: (spec: Inputs, inputs: Inputs, isApp: boolean) => Findings;
  /** Default: the rule does not concern volumes. */
  readonly volume?: (volume: Declared) => Findings;
  /** Default: the rule does not concern networks. */
  readonly network?: (network: Declared) => Findings;
}

/** A rule about containers, also those of services, and about the volumes and networks that they use. */
export function containerRule(rule: ContainerRule): ResourceRule {
  const { ofApps = true, container, service, volume, network, ...metadata } = rule;
  const checks: Readonly<Record<string, (resource: Declared, isApp: boolean) => Findings>> = {
    [containerType]: ({ inputs }, isApp) => container(inputs, isApp),
    ...(service && {
      [serviceType]: ({ inputs }, isApp) => service(containerSpecIn(inputs), inputs, isApp),
    }),
    ...(volume && { [volumeType]: volume }),
    ...(network && { [networkType]: network }),
  };
  return {
    ...metadata,
    types: Object.keys(checks),
    check: (resource) => {
      const isApp = belongsToApp(resource);
      if (isApp && !ofApps) return [];
      return checks[resource.type]!(resource, isApp).filter((finding) => finding !== false);
    },
  };
}

/** Whether a component of one of these types has declared the resource. A policy has no state to look that up in. */
export function isInComponent(
  { urn }: Pick<Declared, "urn">,
  ...types: readonly string[]
): boolean {
  return partsOf(urn).parentTypes.some((type) => types.includes(type));
}

/**
 * Users decide how their apps and workloads run: ordinary images expect to start as root and write to their root file
 * system. The rules treat a workload's image, and the container of its member, as those of an app.
 */
export function belongsToApp({ urn, inputs }: Pick<Declared, "urn" | "inputs">): boolean {
  const hasWorkload =
    isInComponent({ urn }, joinersType) && declaredLabels(inputs).has(workloadLabel);
  return hasWorkload || isInComponent({ urn }, appType, workloadImageType, appServiceType);
}

/** Whether the resource is the command that builds an image with the docker client. */
export function isImageBuild({ type, inputs }: Declared): boolean {
  return type === commandType && /[/ ]imageBuild(\.ts)?$/.test(String(inputs["create"]));
}

/** Whether an input depends on one of these resources. */
export function inputDependsOn(
  { sources }: StackResource,
  input: string,
  from: readonly StackResource[],
): boolean {
  return from.some(({ urn }) => sources[input]?.includes(urn));
}

export function containerSpecIn(service: Inputs): Inputs {
  return mapIn(mapIn(service["taskSpec"])["containerSpec"]);
}

export function found(input: string, value: unknown, allowed: string): string {
  return `${input} must be ${allowed}, but is ${formatValue(value)}.`;
}

function formatValue(value: unknown): string {
  if (value === undefined) return "not set";
  if (typeof value === "symbol") return value.description ?? "unknown";
  const text = JSON.stringify(value);
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}

/** An unknown list has an unknown item, so that it does not pass for an empty one. */
export function listIn(value: unknown): readonly unknown[] {
  if (value === unknownValue) return [unknownValue];
  return Array.isArray(value) ? value : [];
}

const unknownMap: Inputs = new Proxy({}, { get: () => unknownValue });

/** Every field of an unknown map is unknown, so that none passes for unset. */
export function mapIn(value: unknown): Inputs {
  if (value === unknownValue) return unknownMap;
  return isMap(value) ? value : {};
}

export function hasUnknown(value: unknown): boolean {
  if (typeof value === "object" && value !== null) return Object.values(value).some(hasUnknown);
  return value === unknownValue;
}

export function jsonIn(text: unknown): Inputs {
  return mapIn(typeof text === "string" ? parseJson(text) : undefined);
}

/** The Docker resource types that have labels, except for images. */
const labelled = /^docker:index\/(container|network|volume|service|secret|serviceConfig):/;

export const labels: ResourceRule = {
  name: "labelled",
  description: `Everything on an engine has the labels ${projectLabel} and ${stackLabel}.`,
  check: ({ type, urn, inputs, ignoredChanges }) => {
    const { stack, project } = partsOf(urn);
    const isBuilt = type === imageType && inputs["build"] !== undefined;
    // A volume that outlives its stack is used as it is.
    const isKept = ignoredChanges.includes("labels");
    if (!isBuilt && (!labelled.test(type) || isKept)) return [];
    const labelOwners = {
      "": inputs,
      ...(type === serviceType && { " of the containers": containerSpecIn(inputs) }),
    };
    const requiredLabels = Object.entries({ [projectLabel]: project, [stackLabel]: stack });
    return Object.entries(labelOwners).flatMap(([suffix, labelled]) =>
      requiredLabels.flatMap(([label, allowed]) => {
        const value = declaredLabels(labelled).get(label);
        return value === allowed ? [] : [found(`the label ${label}${suffix}`, value, allowed)];
      }),
    );
  },
};

/** Also true if the role is not known. */
export function isAgent(inputs: Inputs): boolean {
  const role = labelOf(inputs, roleLabel);
  return role === unknownValue || isAgentRole(role);
}

/** The value of a label; unknown if it may be a label whose name is not known. */
export function labelOf(inputs: Inputs, label: string): unknown {
  const labels = declaredLabels(inputs);
  return labels.get(label) ?? (labels.has(String(unknownValue)) ? unknownValue : undefined);
}

/** The labels of a Docker object, of a service's containers, or of an image build. */
export function declaredLabels(inputs: Inputs): ReadonlyMap<string, unknown> {
  const listed = listIn(inputs["labels"]).map((entry) => {
    const { label, value } = mapIn(entry);
    return [String(label), value] as const;
  });
  return new Map([...listed, ...Object.entries(mapIn(mapIn(inputs["build"])["label"]))]);
}
