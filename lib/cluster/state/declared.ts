/**
 * The part of `RecordedState` that comes from the resources' inputs: what the last `up` declared, which `npm run drift`
 * compares with the observed state. The program gets no inputs, and so has only what command resources repeat in their outputs.
 */
import type { Role } from "../../naming/identity.ts";
import { isAgentRole, releaseRole, roleLabel } from "../../naming/labels.ts";
import {
  clusterSecretsType,
  commandType,
  containerType,
  convergenceType,
  hostAgentType,
  imageType,
  labelIn,
  networkType,
  serfImageType,
  storageType,
  volumeType,
} from "../../naming/resourceTypes.ts";
import { isEarlierImage } from "../../serf/image.ts";
import type { ExpectedMember } from "../../serf/members.ts";
import { endpointTag, roleTag } from "../../serf/tags.ts";
import type { ExpectedContainer } from "../containers/edits.ts";
import type { HostAgentInput } from "../hostAgent/hostAgent.ts";
import type { ConfigurationsInput } from "../configuration/configurations.ts";
import { configurationsIn } from "../configuration/configurationVariables.ts";
import { commandInputs } from "./commands.ts";
import { select, type StateResource } from "./resources.ts";

export type DeclaredState = Readonly<ReturnType<typeof declaredIn>>;

/** @param resources with their inputs, and their secrets in plain text. */
export function declaredIn(resources: readonly StateResource[]) {
  const resourcesOfType = (type: string) =>
    resources
      .filter((resource) => resource.type === type && resource.inputs !== undefined)
      .map(({ id = "", inputs = {} }) => ({ id, inputs, name: String(inputs["name"]) }));
  const componentInputs = (wanted: string) => resources.find(({ type }) => type === wanted)?.inputs;
  const containers = resourcesOfType(containerType).map((container) => ({
    ...container,
    role: labelIn(container.inputs, roleLabel),
  }));
  const convergence = commandInputs(resources, convergenceType).at(0);
  const first = writtenOn(convergence?.engines?.[0]?.name, resources);
  const tags = new Map(first.groupConfigs.map(({ group, tags }) => [group, tags]));
  const engines = select(resources, { type: commandType, role: storageType }).map(
    ({ identity }) => identity!.engine,
  );
  const hostProcess = commandInputs(resources, hostAgentType).at(0);
  if (hostProcess !== undefined) tags.set("host", hostProcess.tags);
  return {
    /** Excludes the containers that ran an app's `release` command: they have exited and may be gone. */
    containers: containers.filter(({ role }) => ![undefined, releaseRole].includes(role)),
    networks: resourcesOfType(networkType).map(({ id, name, inputs }) => {
      const ipamConfigs = (inputs["ipamConfigs"] ?? []) as readonly { readonly subnet: string }[];
      return { id, name, subnets: ipamConfigs.map(({ subnet }) => subnet) };
    }),
    // A volume's ID is its name.
    volumes: resourcesOfType(volumeType).map(({ id }) => id),
    // Images that the Docker CLI built have triggers.
    images: resourcesOfType(imageType)
      .filter(({ inputs }) => inputs["build"] !== undefined || inputs["triggers"] !== undefined)
      .map(({ name }) => name),
    /** The inputs of the agents' containers, by container name. */
    agents: new Map(
      containers
        .filter(({ role }) => isAgentRole(role))
        .map(({ name, inputs }) => [
          name,
          inputs as Partial<ExpectedContainer> as ExpectedContainer,
        ]),
    ),
    /** The host agent, if it runs as a process. */
    host: componentInputs(hostAgentType) as
      Pick<HostAgentInput, "name" | "generation" | "rpcPort"> | undefined,
    /** The input of the command that has started or reloaded that process. */
    hostProcess,
    /** Whether an earlier version has deployed the members, and has given them other files. */
    hasEarlierImage: isEarlierImage(resources.find(({ type }) => type === serfImageType)?.outputs),
    /** The number of the last requested gossip key rotation. */
    keyRotation: Number(componentInputs(clusterSecretsType)?.["keyRotation"] ?? 0),
    /** The members that should be alive; undefined when no `up` has completed. */
    expected: convergence?.expected.map((member) => withWrittenTags(member, tags)),
    guests: convergence?.guests,
    /** The files written for the agents on the first Docker engine, with the secrets; undefined when none were written. */
    storage: first.storage,
    /** The same for each engine, by its name. They differ if an `up` has ended between two engines. */
    storages: new Map(engines.map((engine) => [engine, writtenOn(engine, resources).storage])),
  };
}

/** What the commands of a Docker engine have written into its configuration volume. */
function writtenOn(engine: string | undefined, resources: readonly StateResource[]) {
  const writtenBy = (role: Role) =>
    select(resources, { type: commandType, role, engine }).flatMap(
      ({ inputs, outputs }) =>
        (configurationsIn((inputs ?? outputs)["environment"]) as ConfigurationsInput | undefined) ??
        [],
    );
  const withKeys = writtenBy(storageType).at(0);
  const groupConfigs = [withKeys, ...writtenBy("configuration")].flatMap(
    (written) => written?.groupConfigs ?? [],
  );
  const [secrets] = commandInputs(resources, storageType, { engine });
  return { groupConfigs, storage: withKeys && { ...withKeys, groupConfigs, ...secrets! } };
}

/**
 * Pulumi records the convergence check only if it passes. So after a failed `up` the check has the previous tags, while
 * the member was told to take new ones.
 *
 * @param written the tags in the agents' configurations, by group.
 */
function withWrittenTags(
  member: ExpectedMember,
  written: ReadonlyMap<string | undefined, ExpectedMember["tags"]>,
): ExpectedMember {
  const { [roleTag]: group, [endpointTag]: endpoint } = member.tags;
  const tags = written.get(group);
  if (tags === undefined) return member;
  // An advertised member gets that tag as an argument.
  const hasEndpoint = member.memberName !== undefined && endpoint !== undefined;
  return { ...member, tags: { ...(hasEndpoint && { [endpointTag]: endpoint }), ...tags } };
}
