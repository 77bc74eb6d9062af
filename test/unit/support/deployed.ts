/** The state of a small cluster that is up, as the commands read it. */
import type { SealedPart } from "../../../lib/serf/keyring.ts";
import type { RecordedResource } from "../../../lib/naming/resourceTypes.ts";
import { containerArgs, containerLabels } from "../../../lib/cluster/containers/args.ts";
import {
  type AgentContainer,
  describeContainer,
} from "../../../lib/cluster/containers/description.ts";
import { urnOf } from "./urns.ts";

export const volumes = { config: "serf-test-config", data: "serf-test-data" };
const limits = { memory: 128, cpus: 1 };
const generation = { label: "serf.generation", value: "2" };
export const configOf = (group: string) => ({ group, tags: {}, join: ["10.9.0.2"] });
const labels = { "serf.project": "serf", "serf.stack": "test" };
const place = { image: "serf-test:1", network: "serf-test", volumes, limits };
export const seed: AgentContainer = {
  ...place,
  name: "serf-test-seed",
  address: "10.9.0.2",
  group: "seed",
  publish: { address: "127.0.0.1", port: 0 },
};
export const joiner: AgentContainer = {
  ...place,
  name: "serf-test-joiner-1",
  address: "10.9.0.3",
  group: "joiner",
};

const resource = (type: string, name: string, other: object): RecordedResource => ({
  urn: urnOf(type, name),
  type,
  ...other,
});
const command = (name: string, inputs: object) =>
  resource("command:local:Command", name, { id: `${name}-id`, inputs });

function container(role: "seed" | "joiner", of: AgentContainer): RecordedResource {
  const description = describeContainer(of);
  const marks = { role, group: of.group, generation: "2" };
  const inputs = containerArgs(of.name, description, containerLabels(labels, description, marks));
  return resource("docker:index/container:Container", role, { id: `${role}-id`, inputs });
}

function configurations(part: SealedPart, group: string): Record<string, string> {
  const input = {
    part,
    image: "serf-test:1",
    volumes,
    labels,
    fleets: [configOf(group)],
    generation: "6",
  };
  return { SERF_CONFIGURATIONS: JSON.stringify(input) };
}

/** The resources of the state, with their inputs. */
export const resources: RecordedResource[] = [
  resource("pulumi:providers:docker", "default", { id: "provider" }),
  resource("docker:index/network:Network", "network", {
    id: "net-id",
    inputs: { name: "serf-test", labels: [generation], ipamConfigs: [{ subnet: "10.9.0.0/24" }] },
  }),
  resource("docker:index/volume:Volume", "storage-config", {
    id: volumes.config,
    inputs: { labels: [generation] },
  }),
  resource("docker:index/remoteImage:RemoteImage", "image", {
    id: "sha",
    inputs: { name: "serf-test:1", build: { label: { "serf.generation": "2" } } },
  }),
  container("seed", seed),
  container("joiner", joiner),
  // A user's own container, without a role.
  resource("docker:index/container:Container", "own", { id: "own-id", inputs: { name: "own" } }),
  command("storage", {
    environment: configurations("members", "seed"),
    stdin: {
      "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
      plaintext: JSON.stringify(JSON.stringify({ gossipKey: "key", rpcToken: "token" })),
    },
  }),
  command("joiners", { environment: configurations("joiners", "joiner") }),
  resource("serf:cluster:HostAgent", "host", {
    inputs: { name: "serf-test-host", generation: "3", rpcPort: 7373 },
  }),
  command("convergence", {
    stdin: JSON.stringify({
      expected: [{ name: "serf-test-seed", address: "10.9.0.2", tags: {} }],
    }),
  }),
];
