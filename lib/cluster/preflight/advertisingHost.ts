/** Preflight checks for a Docker host on which advertised members would start well, but be lost after a restart or a reboot. */
import type { Engine } from "../../docker/engine.ts";
import { isEngineOnThisHost } from "../../docker/engineInfo.ts";
import { listContainers } from "../../docker/inventory.ts";
import { findProxyDefect } from "../../docker/proxyDefects.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { lateAddressAdvice } from "../containers/lateAddress.ts";
import type { RecordedState } from "../state/recorded.ts";
import { hostAddresses } from "./ports.ts";

type Advertising = Pick<ClusterSettings, "advertise" | "publishAddress" | "gossipPort" | "peers">;

/** A stack that is already advertised gets no errors, so that it can still be changed. */
export async function checkAdvertisingHost(
  engine: Engine,
  settings: Advertising,
  { memberNames }: Pick<RecordedState, "memberNames">,
): Promise<{ errors: string[]; warnings: string[] }> {
  const { advertise, publishAddress } = settings;
  if (advertise === undefined) return { errors: [], warnings: [] };
  const isAdvertised = [...memberNames].some(([name, memberName]) => name !== memberName);
  const neighbour = isAdvertised ? undefined : await peerOnEngine(engine, settings);
  const defect = await findProxyDefect(engine, neighbour ? "isolatedNetworks" : "staleEntries");
  const subject = neighbour ? `peers has ${neighbour}` : `advertise is ${advertise}`;
  const messages = defect ? [`${subject}, but ${defect.text}`] : [];
  if (isAdvertised) return { errors: [], warnings: defect?.isCertain ? messages : [] };
  if (defect?.isCertain) return { errors: messages, warnings: [] };
  const late = (await isEngineOnThisHost(engine)) ? tunnelWarnings(publishAddress) : [];
  return { errors: [], warnings: [...messages, ...late] };
}

/** The first peer, other than the own seed, whose port a container on the same engine publishes. */
async function peerOnEngine(
  engine: Engine,
  { advertise, gossipPort, peers }: Advertising,
): Promise<string | undefined> {
  const here = peers.filter(
    (peer) => peer.split(":")[0] === advertise && !peer.endsWith(`:${gossipPort}`),
  );
  const containers = here.length === 0 ? [] : await listContainers(engine, {});
  const published = containers.flatMap((container) => container.published);
  return here.find((peer) =>
    published.some((port) => port.endsWith(`:${peer.split(":")[1]!}/udp`)),
  );
}

/** The interface of WireGuard or another VPN has no hardware address. */
function tunnelWarnings(wanted: string): string[] {
  const owners = hostAddresses().filter(({ address }) => address === wanted);
  const [tunnel] = owners;
  const isTunnel = owners.every(({ mac, internal }) => !internal && mac === "00:00:00:00:00:00");
  if (tunnel === undefined || !isTunnel) return [];
  return [
    `${wanted} is the address of the tunnel ${tunnel.name}. If a reboot starts Docker before that, the members stay down. ` +
      lateAddressAdvice(wanted),
  ];
}
