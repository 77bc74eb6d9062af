/** What a rule is, and what it is given. */
import { isAgentRole, projectLabel, roleLabel, stackLabel } from "../../lib/naming/labels.ts";
import { containerType, imageType, serviceType } from "../../lib/naming/resourceTypes.ts";
import { isMap, parseJson } from "../../lib/host/json.ts";

/** A resource as the program declares it. */
export interface Declared {
  readonly type: string;
  readonly urn: string;
  readonly name: string;
  /** Secrets are plain here. A value that is not known before the change is {@link unknownValue}. */
  readonly inputs: Readonly<Record<string, unknown>>;
  /** The paths of the inputs that Pulumi knows to be secret, for example `envs.1`. */
  readonly secretInputs: readonly string[];
  readonly isProtected: boolean;
  readonly ignoredChanges: readonly string[];
  readonly secretOutputs: readonly string[];
}

/** A resource in the order of its stack. */
export interface Placed extends Declared {
  readonly dependencies: readonly string[];
  /** The URNs of what an input is made from, by input. */
  readonly sources: Readonly<Record<string, readonly string[]>>;
}

/** Stands for a value that only the change itself makes known. */
export const unknownValue = Symbol("not known before the change");

/** Something that breaks a rule, without `urn` by the stack as a whole. No message contains a secret. */
export interface Violation {
  readonly message: string;
  readonly urn?: string;
}

/** A rule for each resource by itself. */
export interface ResourceRule {
  /** The name in the settings and in a review. */
  readonly name: string;
  /** What must hold, as a sentence. */
  readonly description: string;
  /** Default: resources of any type. */
  readonly types?: readonly string[];
  readonly check: (resource: Declared) => readonly string[];
}

/** A rule for all resources of a stack together. */
export interface StackRule extends Omit<ResourceRule, "types" | "check"> {
  /** The rule's own settings: whole numbers, with their defaults. */
  readonly settings?: Readonly<Record<string, number>>;
  readonly check: (
    resources: readonly Placed[],
    settings: Readonly<Record<string, number>>,
  ) => readonly Violation[];
}

type Inputs = Declared["inputs"];

/** What breaks a rule, and `false` for each input that is as it must be. */
export type Findings = readonly (string | false)[];

interface ContainerRule extends Omit<ResourceRule, "types" | "check"> {
  /** Whether it is for the containers of apps as well. Default: it is. */
  readonly ofApps?: boolean;
  readonly container: (inputs: Inputs) => Findings;
  /** Gets what a service says of its tasks' containers, and all of its inputs. Default: no service can break the rule. */
  readonly service?: (spec: Inputs, inputs: Inputs) => Findings;
}

/** A rule about containers, also those of services. */
export function containerRule(rule: ContainerRule): ResourceRule {
  const { ofApps = true, container, service, ...named } = rule;
  return {
    ...named,
    types: [containerType, ...(service ? [serviceType] : [])],
    check: (resource) => {
      if (!ofApps && isOfApp(resource)) return [];
      const { type, inputs } = resource;
      const faults =
        type === serviceType ? service!(containerSpecIn(inputs), inputs) : container(inputs);
      return faults.filter((fault) => fault !== false);
    },
  };
}

/** The user of an app decides how it runs: ordinary images expect to start as root, and to write to their root file system. */
export function isOfApp({ urn }: Pick<Declared, "urn">): boolean {
  return /serf:(cluster:App|swarm:AppService)\$/.test(urn);
}

/** Whether an input is made from one of these resources. */
export function isMadeFrom({ sources }: Placed, input: string, from: readonly Placed[]): boolean {
  return from.some(({ urn }) => sources[input]?.includes(urn));
}

export function containerSpecIn(service: Inputs): Inputs {
  return mapIn(mapIn(service["taskSpec"])["containerSpec"]);
}

export function found(input: string, value: unknown, allowed: string): string {
  return `${input} is ${shown(value)}, allowed is ${allowed}.`;
}

function shown(value: unknown): string {
  if (value === undefined) return "not set";
  if (typeof value === "symbol") return value.description ?? "unknown";
  const text = JSON.stringify(value);
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}

export function listIn(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

export function mapIn(value: unknown): Inputs {
  return isMap(value) ? value : {};
}

export function jsonIn(text: unknown): Inputs {
  return mapIn(typeof text === "string" ? parseJson(text) : undefined);
}

/** The types of Docker that have labels, apart from that of an image. */
const labelled = /^docker:index\/(container|network|volume|service|secret|serviceConfig):/;

export const labels: ResourceRule = {
  name: "labelled",
  description: `Everything on an engine has the labels ${projectLabel} and ${stackLabel}.`,
  check: ({ type, urn, inputs, ignoredChanges }) => {
    const [stack = "", project = ""] = urn.replace(/^urn:pulumi:/, "").split("::");
    const isBuilt = type === imageType && inputs["build"] !== undefined;
    // A volume that outlives its stack is used as it is.
    const isKept = ignoredChanges.includes("labels");
    if (!isBuilt && (!labelled.test(type) || isKept)) return [];
    const places = {
      "": inputs,
      ...(type === serviceType && { " of the containers": containerSpecIn(inputs) }),
    };
    const wanted = Object.entries({ [projectLabel]: project, [stackLabel]: stack });
    return Object.entries(places).flatMap(([whose, labelled]) =>
      wanted.flatMap(([label, allowed]) => {
        const value = labelsIn(labelled).get(label);
        return value === allowed ? [] : [found(`the label ${label}${whose}`, value, allowed)];
      }),
    );
  },
};

export function isAgent(inputs: Inputs): boolean {
  return isAgentRole(labelsIn(inputs).get(roleLabel));
}

/** The labels of something on an engine, of a service's containers, or of an image that is built. */
export function labelsIn(inputs: Inputs): ReadonlyMap<string, unknown> {
  const listed = listIn(inputs["labels"]).map((one) => {
    const { label, value } = mapIn(one);
    return [String(label), value] as const;
  });
  return new Map([...listed, ...Object.entries(mapIn(mapIn(inputs["build"])["label"]))]);
}
