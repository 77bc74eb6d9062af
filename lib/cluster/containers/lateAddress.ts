/**
 * Docker cannot publish a port on an address that the host does not have yet, and does not try again.
 *
 * Source: https://github.com/moby/moby/issues/39559
 */
import type { FoundContainer } from "../../docker/found.ts";
import { inspect } from "../../docker/inventory.ts";

/** The address for lack of which Docker could not start a container; undefined if that is not why it has exited. */
export async function missingAddressOf({
  id,
  engine,
}: FoundContainer): Promise<string | undefined> {
  const { State } = await inspect(engine, id);
  return /(\d+(?:\.\d+){3}):\d\S* (?:bind: )?cannot assign requested address/.exec(
    State.Error,
  )?.[1];
}

/**
 * `net.ipv4.ip_nonlocal_bind` would start the containers too. But their first packets to each other would leave the host, and without
 * the userland proxy the conntrack entries of those would keep them apart, even on Docker 29.
 */
export function lateAddressAdvice(address: string): string {
  return (
    "To give the host that address before Docker starts, run `sudo systemctl edit docker`, and add " +
    `\`ExecStartPre=ip address replace ${address}/32 dev lo\` under \`[Service]\`.`
  );
}
