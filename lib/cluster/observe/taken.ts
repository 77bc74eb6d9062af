/** Finds the subnets and ports that others use, on the engine and on its host. */
import { access, constants, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { portsLabel, type Labelled, type Owner, owns } from "../../naming/labels.ts";
import { prefixOf } from "../../docker/subnet.ts";
import { isEngineHere } from "../../docker/engineInfo.ts";
import type { Inventory } from "../../docker/found.ts";
import { listContainers, listNetworks, listVolumes } from "../../docker/inventory.ts";
import { parseJson } from "../../host/json.ts";
import { withLock } from "../../host/lock.mjs";
import { startTimeOf } from "../../host/startTime.mjs";
import { noUsedAddresses, type UsedAddresses, subnetPool, type Allocation, together } from "../../settings/allocate.ts";
import { readProcNet } from "../../host/procNet.ts";

/** What others than the owner use, according to the engine and, if it is on this Linux host, to the kernel. */
export async function readUsedAddresses(owner: Owner): Promise<UsedAddresses> {
  const [containers, networks, volumes, host] = await Promise.all([
    listContainers({}),
    listNetworks(),
    listVolumes(),
    isEngineHere().then((isHere) => (isHere ? readProcNet() : noUsedAddresses)),
  ]);
  return usedAddressesIn({ containers, networks, volumes, host }, owner);
}

/** @param found everything on the engine, and what its host's kernel says. */
export function usedAddressesIn(
  found: Pick<Inventory, "containers" | "networks" | "volumes"> & { readonly host: UsedAddresses },
  owner: Owner,
): UsedAddresses {
  const isOther = (one: Labelled) => !owns(owner, one);
  const published = found.containers.filter(isOther).flatMap((one) => one.published);
  // Ports of stacks that are stopped, and those on the loopback of another host, show in no other way.
  const leased = found.volumes
    .filter(({ name, labels }) => isOther({ id: name, labels }))
    .flatMap(({ labels }) => labels[portsLabel] ?? []);
  return {
    subnets: [
      ...found.networks.filter(isOther).flatMap(({ subnets }) => subnets),
      // A route to a network that contains the whole pool, such as the default route, leaves nothing to choose.
      ...found.host.subnets.filter((one) => prefixOf(one) > prefixOf(subnetPool)),
    ],
    ports: new Set([
      ...published.map((one) => Number(/:(\d+)\/\w+$/.exec(one)?.[1])),
      ...leased.flatMap((ports) => ports.split(",").map(Number)),
      ...found.host.ports,
    ]),
  };
}

// Keeps stacks that are brought up on this machine at the same moment from choosing the same. A choice is reserved
// until its process ends; by then the engine has the network and the containers.

/** In the user's cache, which all clones of a user share. */
const reservations = "serf-cluster/reservations";

/** How many choices this process has reserved: a program can have several clusters. */
let reserved = 0;

interface Reservation {
  readonly born: string | undefined;
  readonly subnet: string;
  readonly ports: readonly number[];
}

/** Reserves a choice, which is made knowing what others have reserved. Only one process at a time chooses. */
export async function reserve<Choice extends Allocation>(
  choose: (reserved: UsedAddresses) => Promise<Choice>,
  folder = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), reservations),
): Promise<Choice> {
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await access(folder, constants.W_OK);
  } catch {
    // A folder that cannot be written to is no reason to refuse the stack; the engine refuses what is taken.
    return await choose(noUsedAddresses);
  }
  return await withLock(
    join(folder, "lock"),
    async () => {
      const choice = await choose(await reservedIn(folder));
      const { subnet, gossipPort, rpcPort } = choice;
      const born = startTimeOf(process.pid);
      const own: Reservation = { born, subnet: subnet.cidr, ports: [gossipPort, rpcPort] };
      await writeFile(join(folder, `${process.pid}-${++reserved}.json`), JSON.stringify(own));
      return choice;
    },
    { isQuiet: true },
  );
}

/** The reservations of running processes. Those of others are removed. */
async function reservedIn(folder: string): Promise<UsedAddresses> {
  const all = (await readdir(folder)).filter((name) => name.endsWith(".json"));
  const taken = all.map(async (name): Promise<UsedAddresses> => {
    const pid = Number.parseInt(name);
    const text = await readFile(join(folder, name), "utf8").catch(() => "");
    // A full disk or a crash may have left it incomplete.
    const reservation = parseJson(text) as Reservation | undefined;
    if (reservation && startTimeOf(pid) === reservation.born) {
      return { subnets: [reservation.subnet], ports: new Set(reservation.ports) };
    }
    await rm(join(folder, name), { force: true });
    return noUsedAddresses;
  });
  return together(...(await Promise.all(taken)));
}
