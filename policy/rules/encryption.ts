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
  belongsToApp,
  containerSpecIn,
  inputDependsOn,
  isAgent,
  isInComponent,
  jsonIn,
  listIn,
  mapIn,
  type StackResource,
  type StackRule,
  unknownValue,
} from "./rule.ts";

/** The file with the gossip keys in a service's container. */
const keyringFile = "/etc/serf/config/keyring";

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
    const starters = resources.filter(
      (resource) =>
        resource.type === commandType &&
        isInComponent(resource, hostAgentType) &&
        resource.inputs["create"] !== undefined,
    );
    const hasContainers = resources.some(
      ({ type, inputs }) => type === containerType && isAgent(inputs),
    );
    const services = resources.filter((item) => item.type === serviceType && !belongsToApp(item));
    const withoutKeyring = services.filter(
      (service) => keyringsOf(service, resources).length === 0,
    );
    const keyrings = new Set(services.flatMap((service) => keyringsOf(service, resources)));
    const checkKeys = (holder: StackResource, input: "stdin" | "data") =>
      keyProblems(holder, input, resources).map((message) => ({ urn: holder.urn, message }));
    return [
      ...(hasContainers && writers.length === 0
        ? [{ message: "No command writes a gossip key for the containers." }]
        : []),
      ...[...writers, ...starters].flatMap((command) => checkKeys(command, "stdin")),
      ...withoutKeyring.map(({ urn }) => ({
        urn,
        message: `taskSpec.containerSpec.secrets has no docker.Secret of this stack as ${keyringFile}.`,
      })),
      ...[...keyrings].flatMap((keyring) => checkKeys(keyring, "data")),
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
function keyProblems(
  resource: StackResource,
  input: "stdin" | "data",
  resources: readonly StackResource[],
): string[] {
  const value = resource.inputs[input];
  const turnedOff = `${input} has no gossipKey: encryptGossip must be true, but is false.`;
  if (value === unknownValue) {
    const generated = resources.filter((other) => isInComponent(other, clusterSecretsType));
    if (!inputDependsOn(resource, input, generated))
      return [`${input} is not known, and is not made from the cluster's secrets.`];
    // The RPC token of a new stack is generated in any case, and hides the key next to it.
    const isOff = resources.some(
      ({ type, inputs }) =>
        type === clusterSecretsType && (inputs["encryptGossip"] ?? true) !== true,
    );
    return isOff ? [turnedOff] : [];
  }
  if (input === "stdin") {
    const { gossipKey } = jsonIn(value);
    if (typeof gossipKey !== "string") return ["stdin has no gossipKey."];
    return gossipKey === "" ? [turnedOff] : lengthProblems("The gossipKey in stdin", [gossipKey]);
  }
  const keys = listIn(parseJson(Buffer.from(String(value), "base64").toString()));
  if (keys.length > 0 && keys.every((key) => typeof key === "string"))
    return lengthProblems("A key in data", keys);
  return ["data must be a JSON list of gossip keys in base64, but has no keys."];
}

function lengthProblems(subject: string, keys: readonly string[]): string[] {
  const lengths = keys.map((key) => Buffer.from(key, "base64").length);
  const invalid = lengths.find((length) => ![16, 24, 32].includes(length));
  if (invalid === undefined) return [];
  return [`${subject} must have 16, 24 or 32 bytes in base64, but has ${invalid}.`];
}
