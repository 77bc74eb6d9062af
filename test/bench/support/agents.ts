import { randomBytes } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { configFile, groupConfig, keyringPath, tokenPath } from "../../../lib/serf/config.ts";
import { keyringFile } from "../../../lib/serf/keyring.ts";
import type { AgentStart } from "../../../lib/serf/start.ts";
import { addressOfIndex } from "../../../lib/docker/subnet.ts";
import {
  type ContainerDescription,
  describeContainer,
} from "../../../lib/cluster/containers/description.ts";
import { limitSettings } from "../../../lib/settings/limits.ts";
import { type Cluster, gossipPort, keptImage } from "./place.ts";

/** An agent with a fixed address. */
export interface Agent {
  /** The container's and the member's name. */
  readonly name: string;
  readonly address: string;
  readonly isSeed: boolean;
  readonly container: ContainerDescription;
}

/** The limits of all contenders' containers: our defaults. */
const limits = {
  memory: Number(limitSettings.memory.default),
  cpus: Number(limitSettings.cpus.default),
};

/** The secrets of all contenders: like ours, they encrypt gossip and protect RPC. */
const secrets = {
  gossipKey: randomBytes(32).toString("base64"),
  rpcToken: randomBytes(32).toString("base64"),
};

/** The ports that the seed publishes, as Terraform's provider and Pulumi's take them. */
export const seedPorts = ["tcp", "udp"].map((protocol) => ({
  internal: 7946,
  external: gossipPort,
  ip: "127.0.0.1",
  protocol,
}));

/** The files in the agents' configuration folder, the same as ours. */
export function configFiles({ subnet }: Cluster): [name: string, content: string][] {
  const config = (group: string) =>
    groupConfig({ tags: { role: group }, join: [subnet.seed] }, secrets.rpcToken);
  return [
    ...["seed", "joiner"].map((group): [string, string] => [configFile(group), config(group)]),
    [basename(keyringPath), keyringFile([secrets.gossipKey])],
    [basename(tokenPath), secrets.rpcToken],
  ];
}

/** Writes them into a new folder of the host. */
export async function writeConfigs(folder: string, cluster: Cluster): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const [name, content] of configFiles(cluster)) {
    await writeFile(join(folder, name), content, { mode: 0o644 });
  }
}

/** The description of an agent's container, the same as ours except for its network and volumes. */
export function describeAgent(
  agent: AgentStart & { readonly group: string },
): ContainerDescription {
  const elsewhere = { network: "none", volumes: { config: "", data: "" } };
  return describeContainer({ ...agent, ...elsewhere, image: keptImage, limits });
}

/** The seed, followed by the joiners. */
export function agents({ prefix, joiners, profile, subnet }: Cluster): Agent[] {
  return Array.from({ length: joiners + 1 }, (_, index) => {
    const isSeed = index === 0;
    const group = isSeed ? "seed" : "joiner";
    const name = isSeed ? `${prefix}-seed` : `${prefix}-joiner-${index}`;
    const address = addressOfIndex(subnet, index);
    const container = describeAgent({ name, address, group, profile });
    return { name, address, isSeed, container };
  });
}
