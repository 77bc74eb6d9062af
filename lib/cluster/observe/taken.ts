/** Finds the subnets and ports that others use, on the engine and on its host. */
import { access, constants, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import type { Engine } from "../../docker/engine.ts";
import {
  autoPortsLabel,
  portsLabel,
  type Labelled,
  type Owner,
  owns,
} from "../../naming/labels.ts";
import { prefixOf } from "../../docker/subnet.ts";
import { isEngineOnThisHost } from "../../docker/engineInfo.ts";
import type { Inventory } from "../../docker/found.ts";
import { listContainers, listNetworks, listVolumes } from "../../docker/inventory.ts";
import { parseJson } from "../../system/json.ts";
import { withLock } from "../../system/lock.mjs";
import { startTimeOf } from "../../system/startTime.mjs";
import {
  noUsedAddresses,
  type UsedAddresses,
  subnetPool,
  type Allocation,
  type AutoPorts,
  mergeUsedAddresses,
} from "../../settings/allocate.ts";
import { readProcNet } from "../../system/procNet.ts";

/**
 * The subnets and ports that others use, according to the Docker engine and, if it is on this Linux host, the kernel.
 */
export async function readUsedAddresses(engine: Engine, owner: Owner): Promise<UsedAddresses> {
  const [containers, networks, volumes, host] = await Promise.all([
    listContainers(engine, {}),
    listNetworks(engine),
    listVolumes(engine),
    isEngineOnThisHost(engine).then((isHere) => (isHere ? readProcNet() : noUsedAddresses)),
  ]);
  return usedAddressesIn({ containers, networks, volumes, host }, owner);
}

/** @param found all objects on the Docker engine, and the addresses that its host's kernel reports. */
export function usedAddressesIn(
  found: Pick<Inventory, "containers" | "networks" | "volumes"> & { readonly host: UsedAddresses },
  owner: Owner,
): UsedAddresses {
  const isForeign = (object: Labelled) => !owns(owner, object);
  const published = found.containers.filter(isForeign).flatMap((container) => container.published);
  // Only the ownership records reveal the ports of stopped stacks, and ports on the loopback address of another host.
  const recordedPorts = found.volumes
    .filter(({ name, labels }) => isForeign({ id: name, labels }))
    .flatMap(({ labels }) => [
      ...(labels[portsLabel]?.split(",") ?? []),
      ...(labels[autoPortsLabel]?.match(/(?<=:)\d+/g) ?? []),
    ]);
  return {
    subnets: [
      ...found.networks.filter(isForeign).flatMap(({ subnets }) => subnets),
      // A route to a network that contains the whole pool, such as the default route, leaves nothing to choose.
      ...found.host.subnets.filter((subnet) => prefixOf(subnet) > prefixOf(subnetPool)),
    ],
    ports: new Set([
      ...published.map((binding) => Number(/:(\d+)\/\w+$/.exec(binding)?.[1])),
      ...recordedPorts.map(Number),
      ...found.host.ports,
    ]),
  };
}

// Reservations keep stacks that are deployed concurrently on one machine from choosing the same subnet or ports. A
// reservation lasts until its process exits; by then the Docker engine has the network and the containers.

/** In the user's cache, which all clones of a user share. */
const reservationsPath = "serf-cluster/reservations";

/** How many choices this process has reserved: a program can have several clusters. */
let reservationCount = 0;

interface Reservation {
  readonly born: string | undefined;
  readonly subnet: string;
  readonly ports: readonly number[];
}

/** Calls `choose` with the existing reservations and reserves its result. Only one process chooses at a time. */
export async function reserve<Choice extends Allocation & { readonly autoPorts?: AutoPorts }>(
  choose: (reserved: UsedAddresses) => Promise<Choice>,
  folder = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), reservationsPath),
): Promise<Choice> {
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await access(folder, constants.W_OK);
  } catch {
    // An unwritable folder should not fail the deployment: Docker still rejects a subnet or port that is in use.
    return await choose(noUsedAddresses);
  }
  return await withLock(
    join(folder, "lock"),
    async () => {
      const choice = await choose(await readReservations(folder));
      const { subnet, gossipPort, rpcPort, autoPorts = {} } = choice;
      const ports = [gossipPort, rpcPort, ...Object.values(autoPorts)];
      const born = startTimeOf(process.pid);
      const reservation: Reservation = { born, subnet: subnet.cidr, ports };
      await writeFile(
        join(folder, `${process.pid}-${++reservationCount}.json`),
        JSON.stringify(reservation),
      );
      return choice;
    },
    { isQuiet: true },
  );
}

/** The reservations of running processes. Stale reservations are removed. */
async function readReservations(folder: string): Promise<UsedAddresses> {
  const fileNames = (await readdir(folder)).filter((name) => name.endsWith(".json"));
  const taken = fileNames.map(async (name): Promise<UsedAddresses> => {
    const pid = Number.parseInt(name);
    const text = await readFile(join(folder, name), "utf8").catch(() => "");
    // A full disk or a crash may have left the file incomplete.
    const reservation = parseJson(text) as Reservation | undefined;
    if (reservation && startTimeOf(pid) === reservation.born) {
      return { subnets: [reservation.subnet], ports: new Set(reservation.ports) };
    }
    await rm(join(folder, name), { force: true });
    return noUsedAddresses;
  });
  return mergeUsedAddresses(...(await Promise.all(taken)));
}
