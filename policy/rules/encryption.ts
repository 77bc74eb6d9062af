/** Requires encrypted gossip. Agents in Swarm services get the keys as a file. */
import {
  clusterSecretsType,
  commandType,
  containerType,
  hostAgentType,
  secretType,
  serviceType,
} from "../../lib/naming/resourceTypes.ts";
import { parseJson } from "../../lib/system/json.ts";
import {
  containerSpecIn,
  isAgent,
  inputDependsOn,
  belongsToApp,
  jsonIn,
  listIn,
  mapIn,
  type StackResource,
  type StackRule,
  unknownValue,
  type Violation,
} from "./rule.ts";

/** The file with the gossip keys in a service's container. */
const keyringFile = "/etc/serf/config/keyring";

const keyLengths = [16, 24, 32];

export const encryption: StackRule = {
  name: "encrypted-gossip",
  description: "Every agent gets a gossip key.",
  check: (resources) => {
    // This variable lists the configurations that a command writes, or whose agents leave when the command is deleted.
    const writers = resources.filter(
      ({ type, inputs }) =>
        type === commandType &&
        mapIn(inputs["environment"])["SERF_CONFIGURATIONS"] !== undefined &&
        inputs["create"] !== undefined,
    );
    const hostCommandUrnPart = `${hostAgentType}$${commandType}::`;
    const starters = resources.filter(
      ({ urn, inputs }) => urn.includes(hostCommandUrnPart) && inputs["create"] !== undefined,
    );
    const hasContainers = resources.some(
      ({ type, inputs }) => type === containerType && isAgent(inputs),
    );
    const services = resources.filter((item) => item.type === serviceType && !belongsToApp(item));
    const withoutKeyring = services.filter(
      (service) => keyringsOf(service, resources).length === 0,
    );
    const keyrings = new Set(services.flatMap((service) => keyringsOf(service, resources)));
    return [
      ...(hasContainers && writers.length === 0
        ? [{ message: "No command writes a gossip key for the containers." }]
        : []),
      ...[...writers, ...starters].flatMap((command) => keyViolations(command, "stdin", resources)),
      ...withoutKeyring.map(({ urn }) => ({
        urn,
        message: `taskSpec.containerSpec.secrets has no docker.Secret of this stack as ${keyringFile}.`,
      })),
      ...[...keyrings].flatMap((keyring) => keyViolations(keyring, "data", resources)),
    ];
  },
};

/** The secret that a service's containers get as their keyring. */
function keyringsOf(
  service: StackResource,
  resources: readonly StackResource[],
): readonly StackResource[] {
  const files = listIn(containerSpecIn(service.inputs)["secrets"]).map(mapIn);
  const keyringFiles = files.filter(({ fileName }) => fileName === keyringFile);
  return resources.filter(
    (resource) =>
      resource.type === secretType &&
      keyringFiles.some(({ secretName }) => secretName === resource.inputs["name"]) &&
      inputDependsOn(service, "taskSpec", [resource]),
  );
}

/** Validates the keys in a command's `stdin` or in a keyring's `data`. */
function keyViolations(
  resource: StackResource,
  input: "stdin" | "data",
  resources: readonly StackResource[],
): Violation[] {
  const { urn, inputs } = resource;
  const value = inputs[input];
  const turnedOff = `${input} has no gossipKey: encryptGossip must be true, but is false.`;
  if (value === unknownValue) {
    const generated = resources.filter((other) => other.urn.includes(`${clusterSecretsType}$`));
    if (!inputDependsOn(resource, input, generated)) {
      return [
        { urn, message: `${input} is not known, and is not made from the cluster's secrets.` },
      ];
    }
    // The RPC token of a new stack is generated in any case, and hides the key next to it.
    const isOff = resources.some(
      (other) =>
        other.type === clusterSecretsType && (other.inputs["encryptGossip"] ?? true) !== true,
    );
    return isOff ? [{ urn, message: turnedOff }] : [];
  }
  const isKeyring = input === "data";
  if (!isKeyring && jsonIn(value)["gossipKey"] === "") return [{ urn, message: turnedOff }];
  const keys = isKeyring
    ? parseJson(Buffer.from(String(value), "base64").toString())
    : [jsonIn(value)["gossipKey"] || undefined];
  if (!isStringArray(keys) || keys.length === 0) {
    const noKeysMessage = "data must be a JSON list of gossip keys in base64, but has no keys.";
    return [{ urn, message: isKeyring ? noKeysMessage : "stdin has no gossipKey." }];
  }
  const lengths = keys.map((key) => Buffer.from(key, "base64").length);
  const invalidLength = lengths.find((length) => !keyLengths.includes(length));
  if (invalidLength === undefined) return [];
  const subject = isKeyring ? "A key in data" : "The gossipKey in stdin";
  return [
    {
      urn,
      message: `${subject} must have 16, 24 or 32 bytes in base64, but has ${invalidLength}.`,
    },
  ];
}

function isStringArray(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === "string");
}
