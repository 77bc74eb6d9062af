/**
 * Refuses a port that two clusters of one program want. Docker cannot detect the conflict: the port is free until the
 * first cluster is created.
 */
import * as pulumi from "@pulumi/pulumi";
import { offlineEngine } from "../../../lib/cluster/preflight/offline.ts";
import { claim, type Cluster } from "../../runtime/cluster.ts";

/** The ports are on the first of the engines. */
type Claimant = Pick<Cluster, "engines" | "resourcePrefix">;

export function claimPorts(
  { engines: [{ address }], resourcePrefix }: Claimant,
  ports: readonly { readonly setting: string; readonly port: number }[],
): void {
  // In a preview, all machines that do not exist yet have the same placeholder address.
  if (address.host === offlineEngine) return;
  for (const { setting, port } of ports) {
    const name = resourcePrefix.slice(0, -1);
    const other = claim(`port ${port} of ${address.host}`, `the cluster ${name}`);
    if (other === undefined) continue;
    throw new pulumi.RunError(
      `${setting} ${setting === "advertisePorts" ? "has" : "is"} ${port}, but ${other} of this program has that port on the same engine; choose another one.`,
    );
  }
}

export function claimGossipPort(
  cluster: Claimant & Pick<Cluster, "configuration">,
  port: number,
): void {
  // An automatically chosen port already differs from those of other clusters.
  const isAutomatic = ["", "auto"].includes(cluster.configuration.values["gossipPort"] ?? "");
  if (!isAutomatic) claimPorts(cluster, [{ setting: "gossipPort", port }]);
}
