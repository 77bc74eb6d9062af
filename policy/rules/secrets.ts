/** Forbids secrets that anyone who can inspect containers, services or processes could read. */
import { isComponentType } from "../../lib/naming/identity.ts";
import { roleLabel, schedulerRole, stateLabel } from "../../lib/naming/labels.ts";
import {
  commandType,
  containerType,
  secretType,
  serviceConfigType,
  serviceType,
} from "../../lib/naming/resourceTypes.ts";
import { partsOf } from "../../lib/naming/urn.ts";
import {
  containerSpecIn,
  type Declared,
  declaredLabels,
  hasUnknown,
  inputDependsOn,
  belongsToApp,
  isImageBuild,
  jsonIn,
  listIn,
  mapIn,
  type ResourceRule,
  type StackRule,
  unknownValue,
} from "./rule.ts";

/** The inputs that `docker inspect`, `ps` and the like show, or that the state has in plain text, by type. */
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
    "service. What apps have there is their users' choice, and an image build gets its secrets there.",
  types: Object.keys(exposed),
  check: (declared) => {
    const resource = withoutBuildSecrets(declared);
    const inputs = exposed[resource.type]!.filter((input) => !isUserFile(resource, input));
    const allowed = allowedFor(resource.type);
    const marked = resource.secretInputs.filter((path) => inputs.includes(path.split(".")[0]!));
    return [
      ...marked.map((path) => `${path} is a secret, which must be passed as ${allowed}.`),
      ...namedSecrets(resource).map(
        (name) =>
          `${name} has a value and is named like a secret, which must be passed as ${allowed}.`,
      ),
    ];
  },
};

/** Only warns: such a value is usually an ID or an address, and the other rules refuse what is marked or named as a secret. */
export const unknownEnvironment: ResourceRule = {
  name: "known-environment",
  description: `A preview knows the values that ${plainSecrets.name} searches.`,
  enforcementLevel: "advisory",
  types: Object.keys(exposed),
  check: (resource) => {
    if (plainSecrets.check(resource).length > 0) return [];
    return unknownInputs(withoutBuildSecrets(resource)).map(
      (input) =>
        `${input} is not known before the change and may hold a secret, which must be passed as ${allowedFor(resource.type)}.`,
    );
  },
};

/** Where the content of `files` and the values of `envFile` go, by type. */
const fromUserFiles: Readonly<Record<string, readonly string[]>> = {
  [containerType]: ["uploads", "envs", "command", "entrypoints"],
  [serviceType]: ["taskSpec"],
  [serviceConfigType]: ["data"],
};

/** Whether an input or an output may have the content of a user's file, which is encrypted whatever it is. */
function isUserFile(resource: Declared, property: string): boolean {
  return (fromUserFiles[resource.type]?.includes(property) ?? false) && belongsToApp(resource);
}

/** Whether an output is a helper script's plain input, which is marked as secret only to shorten diffs. */
function isFoldedInput({ type, urn, secretInputs }: Declared, output: string): boolean {
  const isHelperScript = type === commandType && partsOf(urn).parentTypes.some(isComponentType);
  return isHelperScript && output === "stdin" && !secretInputs.includes("stdin");
}

/**
 * Leaves out an app's `build.secrets`. The docker client reads a build secret from a variable or from a file, and a
 * variable leaves nothing on the disk. Only variables that the state stores encrypted are exempt.
 */
function withoutBuildSecrets(resource: Declared): Declared {
  if (!isImageBuild(resource)) return resource;
  const { inputs, secretInputs } = resource;
  // Pulumi marks the whole map as secret if the program has added the engine's variables to it.
  const isEncrypted = (name: string) =>
    secretInputs.includes("environment") || secretInputs.includes(`environment.${name}`);
  const variables = Object.entries(mapIn(inputs["environment"]));
  const exempt = variables
    .map(([name]) => name)
    .filter((name) => /^SERF_BUILD_SECRET_\d+$/.test(name) && isEncrypted(name));
  if (exempt.length === 0) return resource;
  const exemptPaths = ["environment", ...exempt.map((name) => `environment.${name}`)];
  const environment = Object.fromEntries(variables.filter(([name]) => !exempt.includes(name)));
  return {
    ...resource,
    inputs: { ...inputs, environment },
    secretInputs: secretInputs.filter((path) => !exemptPaths.includes(path)),
  };
}

export const derivedSecrets: StackRule = {
  name: "no-secret-from-output",
  description:
    "No container's environment or command line, and no configuration of a service, is made from a secret output.",
  check: (resources) => {
    const all = resources.filter((resource) =>
      resource.secretOutputs.some(
        (output) => !isUserFile(resource, output) && !isFoldedInput(resource, output),
      ),
    );
    // A service only references its Docker secrets; only its containers get their content.
    const nonDockerSecrets = all.filter(({ type }) => type !== secretType);
    return resources
      .filter(({ type }) => [containerType, serviceType, serviceConfigType].includes(type))
      .flatMap((resource) => {
        const { urn, type } = resource;
        const isService = type === serviceType;
        const derivedInputs = exposed[type]!.filter((input) =>
          inputDependsOn(resource, input, isService ? nonDockerSecrets : all),
        );
        const possiblyDerivedInputs =
          isService && derivedInputs.length === 0 && inputDependsOn(resource, "taskSpec", all)
            ? unknownSpecFields(resource)
            : [];
        return [
          ...derivedInputs.map((input) => `${input} is made from a secret`),
          ...possiblyDerivedInputs.map(
            (input) => `${input} may be made from a secret that is not known yet`,
          ),
        ].map((problem) => ({
          urn,
          message: `${problem}; a secret must be passed as ${allowedFor(type)}.`,
        }));
      });
  },
};

/**
 * The unknown fields of a service's container spec. Pulumi does not say which fields depend on the secrets that the
 * service references.
 */
function unknownSpecFields(service: Declared): string[] {
  const spec = containerSpecIn(service.inputs);
  // The identity of a new state is not known yet either, and is no secret.
  const labels = listIn(spec["labels"]).filter((entry) => mapIn(entry)["label"] !== stateLabel);
  // The arguments of an app with secrets include its image's command, which is not known before the image exists.
  return ["commands", ...(belongsToApp(service) ? [] : ["args"]), "env", "labels", "healthcheck"]
    .filter((part) => hasUnknown(part === "labels" ? labels : spec[part]))
    .map((part) => `taskSpec.containerSpec.${part}`);
}

/**
 * The values in which names are looked for, by input. Apps are exempt: many images accept a password only that way, and
 * `up` does not reject it.
 */
function searchedInputs(resource: Declared): Declared["inputs"] {
  if (belongsToApp(resource)) return {};
  const { type, inputs } = resource;
  const { env, commands, args } = containerSpecIn(inputs);
  const { envs, command, entrypoints, data, dataRaw } = inputs;
  const decoded = typeof data === "string" ? Buffer.from(data, "base64").toString() : data;
  return {
    [containerType]: { envs, command, entrypoints },
    [serviceType]: {
      "taskSpec.containerSpec.env": env,
      "taskSpec.containerSpec.commands or args": [...listIn(commands), ...listIn(args)],
    },
    [serviceConfigType]: { data: decoded, dataRaw },
    [commandType]: Object.fromEntries(exposed[commandType]!.map((input) => [input, inputs[input]])),
  }[type]!;
}

/**
 * The inputs that cannot be searched yet. Exempt are the variables in which the helper scripts and the scheduler get the
 * stack's labels, since one of those is the identity of a new state.
 */
function unknownInputs(resource: Declared): string[] {
  const isScheduler = declaredLabels(resource.inputs).get(roleLabel) === schedulerRole;
  return Object.entries(searchedInputs(resource)).flatMap(([input, value]) => {
    if (input === "envs" && isScheduler) return [];
    if (input !== "environment" || value === unknownValue) return hasUnknown(value) ? [input] : [];
    return Object.entries(mapIn(value))
      .filter(([name, text]) => text === unknownValue && !name.startsWith("SERF_"))
      .map(([name]) => `environment.${name}`);
  });
}

/** The names of variables, options and fields that have a value and are named like a secret. */
function namedSecrets(resource: Declared): string[] {
  return Object.values(searchedInputs(resource)).flatMap((value) => {
    const words = typeof value === "string" ? value.split(/\s+/) : listIn(value);
    return [
      ...secretVariables(value),
      ...secretFields(jsonIn(value)),
      ...secretAssignments(words),
      ...secretOptions(words),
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

/** Secret-like names of environment variables, and of JSON fields in their values. */
function secretVariables(environment: unknown): string[] {
  // A group's tags are exempt, as in `secretFields`. So are the hashes of the handlers, whose keys are file names.
  const all = Object.entries(mapIn(environment)).filter(
    ([name]) => !/^SERF_GROUP_\w+_(tags|scriptHashes)$/.test(name),
  );
  return [
    ...all.filter(([name, value]) => isSecretName(name) && value !== "").map(([name]) => name),
    ...all.flatMap(([, value]) => secretFields(jsonIn(value))),
  ];
}

/** Secret-like names in `NAME=value`. */
function secretAssignments(words: readonly unknown[]): string[] {
  return words.flatMap((word) => {
    const [, name = "", value = ""] = /^(\w+)=(.*)$/s.exec(String(word)) ?? [];
    return isSecretName(name) && value !== "" ? [name] : [];
  });
}

/** Secret-like names in `-name=value`, `--name=value` and `--name value`. */
function secretOptions(words: readonly unknown[]): string[] {
  return words.flatMap((word, index) => {
    const [, name = "", value] = /^--?([\w-]+)(?:=(.*))?$/s.exec(String(word)) ?? [];
    const next = words[index + 1];
    const isOperand =
      typeof next === "symbol" || (typeof next === "string" && !next.startsWith("-"));
    const hasValue = value === undefined ? isOperand : value !== "";
    return isSecretName(name) && hasValue ? [`-${name}`] : [];
  });
}

/** Secret-like names of JSON fields, at any depth. Users name their tags freely, and Serf shows them to every member. */
function secretFields(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(secretFields);
  const fields = Object.entries(mapIn(value)).filter(([name]) => name !== "tags");
  return fields.flatMap(([name, inner]) =>
    typeof inner === "string" && inner !== "" && isSecretName(name) ? [name] : secretFields(inner),
  );
}
