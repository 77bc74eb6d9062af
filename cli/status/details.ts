/** The sentences below the notes of `status`. */
import type { BalancedServer, HostCertificate } from "../../lib/apps/balancer/control.ts";
import { agentDrift } from "../../lib/cluster/observe/observedCluster.ts";
import type { DriftRow } from "../drift/rows.ts";

export function describeServer({ member, address, port, status, check }: BalancedServer): string {
  const place = address && ` at ${address}:${port}`;
  return `${member}${place} is ${status === "drain" ? "draining" : status}${check && `: ${check}`}.`;
}

export function describeCertificate({ host, until, fault: orderError }: HostCertificate): string {
  const pending = orderError ? "is missing" : "has been ordered";
  const state = until ? `is valid until ${until.slice(0, 10)}` : pending;
  return `The certificate of ${host} ${state}.${orderError && ` The last order failed: ${orderError}`}`;
}

export function describeDrift({ what, declared, found }: DriftRow): string {
  const [, member] = /^container (.+): agent$/.exec(what) ?? [];
  if (member !== undefined && found === agentDrift.silent.found)
    return `The agent of ${member} does not answer. Its container is replaced, with any workload in it.`;
  const subject = `The ${what.replace(/^the /, "")}`;
  if (["exited", "failed", "left", "wrong tags"].includes(found)) return `${subject} has ${found}.`;
  if (["removed", "changed"].includes(found)) return `${subject} was ${found}.`;
  if (["missing", "paused", "dead", "leaving"].includes(found)) return `${subject} is ${found}.`;
  return `${subject} has drifted: ${found} (expected: ${declared}).`;
}
