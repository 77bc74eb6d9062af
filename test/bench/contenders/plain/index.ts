import * as docker from "@pulumi/docker";
import { readFileSync } from "node:fs";

/** What `cluster.json` declares. */
export interface PlainCluster {
  readonly network: docker.NetworkArgs;
  /** By address. */
  readonly containers: Readonly<Record<string, docker.ContainerArgs & { readonly name: string }>>;
}

const declared = JSON.parse(readFileSync("cluster.json", "utf8")) as PlainCluster;
const network = new docker.Network("cluster", declared.network);
for (const [ipv4Address, container] of Object.entries(declared.containers)) {
  new docker.Container(container.name, {
    ...container,
    networksAdvanced: [{ name: network.name, ipv4Address }],
  });
}
