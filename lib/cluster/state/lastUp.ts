/** What a stack's last `up` made and wrote, which `npm run drift` compares with what there is. */
import { isAgentRole, releaseRole, roleLabel } from "../../naming/labels.ts";
import { nameOn } from "../../naming/names.ts";
import {
  clusterSecretsType,
  commandType,
  containerType,
  hostAgentType,
  imageType,
  labelIn,
  networkType,
  type Outputs,
  type RecordedResource,
  volumeType,
} from "../../naming/resourceTypes.ts";
import type { ContainerInputs } from "../containers/args.ts";
import type { HostAgentInput } from "../hostAgent/hostAgent.ts";
import type { ConfigurationsInput, Secrets } from "../membership/configurations.ts";
import type { ConvergenceInput } from "../membership/convergence.ts";
import { decodeSecret } from "./recorded.ts";

export type LastUp = ReturnType<typeof readLastUp>;

/** @param resources with their inputs, and their secrets in plain text. */
export function readLastUp(resources: readonly RecordedResource[]) {
  const all = (type: string) =>
    resources
      .filter((one) => one.type === type)
      .map(({ id = "", inputs = {} }) => ({ id, inputs, name: String(inputs["name"]) }));
  const component = (wanted: string) => resources.find(({ type }) => type === wanted)?.inputs;
  const command = (name: string) =>
    resources.find(({ urn }) => urn.endsWith(`${commandType}::${name}`))?.inputs ?? {};
  const stdinOf = (name: string) => parsed(decodeSecret(command(name)["stdin"]));
  const configurations = (name: string) => {
    const environment = command(name)["environment"] as Outputs | undefined;
    return parsed(environment?.["SERF_CONFIGURATIONS"]) as ConfigurationsInput | undefined;
  };
  const containers = all(containerType).map((one) => ({
    ...one,
    role: labelIn(one.inputs, roleLabel),
  }));
  const gate = stdinOf("convergence") as ConvergenceInput | undefined;
  // Of several engines the first one's files are compared: all have the same.
  const [first] = gate?.engines ?? [];
  const written = configurations(nameOn(first, "storage"));
  return {
    /** Without those that ran the command `release` of an app: they have ended, and may be gone. */
    containers: containers.filter(({ role }) => ![undefined, releaseRole].includes(role)),
    networks: all(networkType).map(({ id, name, inputs }) => {
      const plans = (inputs["ipamConfigs"] ?? []) as readonly { readonly subnet: string }[];
      return { id, name, subnets: plans.map(({ subnet }) => subnet) };
    }),
    // A volume's ID is its name.
    volumes: all(volumeType).map(({ id }) => id),
    // Those that the docker client has built have triggers.
    images: all(imageType)
      .filter(({ inputs }) => inputs["build"] !== undefined || inputs["triggers"] !== undefined)
      .map(({ name }) => name),
    /** The inputs of the agents' containers, by container name. */
    agents: new Map(
      containers
        .filter(({ role }) => isAgentRole(role))
        .map(({ name, inputs }) => [name, inputs as unknown as ContainerInputs]),
    ),
    /** The host's agent, where that is a process. */
    host: component(hostAgentType) as
      Pick<HostAgentInput, "name" | "generation" | "rpcPort"> | undefined,
    /** The number of the last rotation of the gossip key that was asked for. */
    keyRotation: Number(component(clusterSecretsType)?.["keyRotation"] ?? 0),
    /** The members that should be alive; undefined when no `up` has completed. */
    expected: gate?.expected,
    guests: gate?.guests,
    /** The files written for the agents, with the secrets; undefined when none were written. */
    storage: written && {
      ...written,
      fleets: ["storage", "joiners", "host-config", "hosts-config"].flatMap(
        (name) => configurations(nameOn(first, name))?.fleets ?? [],
      ),
      ...(stdinOf(nameOn(first, "storage")) as Secrets),
    },
  };
}

function parsed(text: unknown): unknown {
  return typeof text === "string" ? JSON.parse(text) : undefined;
}
