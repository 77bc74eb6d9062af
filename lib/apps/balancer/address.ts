import { parseEngineHost } from "../../docker/host.ts";
import type { Balancer } from "../../settings/apps/balancer.ts";
import { addressesOf } from "./ports.ts";

/** Where clients reach a balancer. */
export interface BalancerAddress {
  readonly address: string;
  readonly url: string;
}

/** @param engine the address of the balancer's engine. */
export function balancerAddress(
  { balancer }: { readonly balancer?: Balancer | undefined },
  engine: string,
): BalancerAddress | undefined {
  if (balancer === undefined) return undefined;
  const { tls, port } = balancer;
  const address = reachableAddress(balancer.address, engine);
  const authority = `${address.includes(":") ? `[${address}]` : address}:${tls?.port ?? port}`;
  // Without a port that the scheme implies.
  const { origin: url } = new URL(`${tls ? "https" : "http"}://${authority}`);
  return { address, url };
}

/** The host at which clients reach a port that an engine publishes on an address. */
export function reachableAddress(address: string, engine: string): string {
  const host = parseEngineHost(engine);
  const hostname = host !== undefined && "hostname" in host ? host.hostname : "127.0.0.1";
  return addressesOf(address).includes("0.0.0.0") ? hostname : address;
}
