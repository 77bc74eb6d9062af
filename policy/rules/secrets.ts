/** Secrets that everybody could read who may look at containers, services or processes. */
import { stateLabel } from "../../lib/naming/labels.ts";
import {
  commandType,
  containerType,
  secretType,
  serviceConfigType,
  serviceType,
} from "../../lib/naming/resourceTypes.ts";
import {
  containerSpecIn,
  type Declared,
  isMadeFrom,
  isOfApp,
  jsonIn,
  listIn,
  mapIn,
  type ResourceRule,
  type StackRule,
  unknownValue,
} from "./rule.ts";

/** What `docker inspect` and the like or `ps` show, or what a state has in plain text, by type. */
const exposed: Readonly<Record<string, readonly string[]>> = {
  [containerType]: ["command", "entrypoints", "envs", "labels", "healthcheck"],
  [serviceType]: ["taskSpec", "labels"],
  [serviceConfigType]: ["data", "dataRaw", "labels"],
  [commandType]: ["create", "update", "delete", "environment"],
};

function allowedFor(type: string): string {
  return [serviceType, serviceConfigType].includes(type)
    ? "a docker.Secret that the service's containers get as a file"
    : "stdin of a command, or a file that only the agent reads";
}

export const plainSecrets: ResourceRule = {
  name: "no-secret-in-environment",
  description:
    "No secret is in the environment or in the command line of a container or a command, or in the configuration of a " +
    "service. What apps have there in plain text is their users' choice.",
  types: Object.keys(exposed),
  check: (resource) => {
    const inputs = exposed[resource.type]!;
    const allowed = allowedFor(resource.type);
    const marked = resource.secretInputs.filter((path) => inputs.includes(path.split(".")[0]!));
    return [
      ...marked.map((path) => `${path} is a secret, allowed is ${allowed}.`),
      ...namedSecrets(resource).map(
        (name) => `${name} has a value and is named like a secret, allowed is ${allowed}.`,
      ),
    ];
  },
};

export const derivedSecrets: StackRule = {
  name: "no-secret-from-output",
  description:
    "No container's environment or command line, and no configuration of a service, is made from a secret output.",
  check: (resources) => {
    const all = resources.filter(({ secretOutputs }) => secretOutputs.length > 0);
    // A service names the secrets whose content only its containers get.
    const others = all.filter(({ type }) => type !== secretType);
    return resources
      .filter(({ type }) => [containerType, serviceType, serviceConfigType].includes(type))
      .flatMap((resource) => {
        const { urn, type, inputs } = resource;
        const isService = type === serviceType;
        const made = exposed[type]!.filter((input) =>
          isMadeFrom(resource, input, isService ? others : all),
        );
        const mayBeMade =
          isService && made.length === 0 && isMadeFrom(resource, "taskSpec", all)
            ? unknownTexts(inputs)
            : [];
        return [
          ...made.map((input) => `${input} is made from a secret`),
          ...mayBeMade.map((input) => `${input} may be made from a secret that is not known yet`),
        ].map((fault) => ({ urn, message: `${fault}, allowed is ${allowedFor(type)}.` }));
      });
  },
};

/** The unknown texts of a service's containers: Pulumi does not say which of its parts are made from the secrets that it names. */
function unknownTexts(service: Declared["inputs"]): string[] {
  const spec = containerSpecIn(service);
  // The identity of a new state is not known yet either, and is no secret.
  const labels = listIn(spec["labels"]).filter((one) => mapIn(one)["label"] !== stateLabel);
  const texts: Declared["inputs"] = { ...spec, labels };
  return ["commands", "args", "env", "labels", "healthcheck"]
    .filter((part) => hasUnknown(texts[part]))
    .map((part) => `taskSpec.containerSpec.${part}`);
}

function hasUnknown(value: unknown): boolean {
  if (typeof value === "object" && value !== null) return Object.values(value).some(hasUnknown);
  return value === unknownValue;
}

/**
 * The names of variables, options and fields that have a value and are named like a secret. An app's are its users' own: many
 * images take a password only there, and no `up` refuses it.
 */
function namedSecrets(resource: Declared): string[] {
  if (isOfApp(resource)) return [];
  const { type, inputs } = resource;
  const { env, commands, args } = containerSpecIn(inputs);
  const { data, dataRaw } = inputs;
  const encoded = typeof data === "string" ? data : "";
  const values: readonly unknown[] = {
    [containerType]: [inputs["envs"], inputs["command"], inputs["entrypoints"]],
    [serviceType]: [env, [...listIn(commands), ...listIn(args)]],
    [serviceConfigType]: [dataRaw ?? Buffer.from(encoded, "base64").toString()],
    [commandType]: exposed[commandType]!.map((input) => inputs[input]),
  }[type]!;
  return values.flatMap((value) => {
    const words = typeof value === "string" ? value.split(/\s+/) : listIn(value);
    return [
      ...variables(value),
      ...fields(jsonIn(value)),
      ...assignments(words),
      ...options(words),
    ];
  });
}

/** The last words of names for secrets, as in `GOSSIP_KEY`, `rpcToken` and `--encrypt`. */
const secretWords = [
  ...["key", "apikey", "token", "auth", "encrypt", "secret", "credential", "credentials"],
  ...["password", "passwd", "passphrase"],
];

function isSecretName(name: string): boolean {
  const words = name.replaceAll(/([a-z0-9])([A-Z])/g, "$1-$2").split(/[-_]/);
  return secretWords.includes(words.at(-1)!.toLowerCase());
}

/** Also of the JSON in their values. */
function variables(environment: unknown): string[] {
  const all = Object.entries(mapIn(environment));
  return [
    ...all.filter(([name, value]) => isSecretName(name) && value !== "").map(([name]) => name),
    ...all.flatMap(([, value]) => fields(jsonIn(value))),
  ];
}

/** Of `NAME=value`. */
function assignments(words: readonly unknown[]): string[] {
  return words.flatMap((word) => {
    const [, name = "", value = ""] = /^(\w+)=(.*)$/s.exec(String(word)) ?? [];
    return isSecretName(name) && value !== "" ? [name] : [];
  });
}

/** Of `-name=value`, `--name=value` and `--name value`. */
function options(words: readonly unknown[]): string[] {
  return words.flatMap((word, index) => {
    const [, name = "", value] = /^--?([\w-]+)(?:=(.*))?$/s.exec(String(word)) ?? [];
    const next = words[index + 1];
    const isOperand =
      typeof next === "symbol" || (typeof next === "string" && !next.startsWith("-"));
    const isGiven = value === undefined ? isOperand : value !== "";
    return isSecretName(name) && isGiven ? [`-${name}`] : [];
  });
}

/** Of JSON, at any depth. */
function fields(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(fields);
  return Object.entries(mapIn(value)).flatMap(([name, inner]) =>
    typeof inner === "string" && inner !== "" && isSecretName(name) ? [name] : fields(inner),
  );
}
