/** The addresses and names of the bed, and the configuration of its engines. */
import { delimiter, join } from "node:path";
import { addressOf, subnetOf } from "../../support/hosts/network.ts";
import { siteFolder } from "../../support/hosts/site.ts";

/** Each of vitest's workers has a bed of its own, so that files can run together. */
const worker = Number(process.env["VITEST_POOL_ID"] ?? 0);

/** The network of the bed's hosts. */
export const bedNetwork = { name: `serf-bed${worker || ""}`, prefix: `10.214.${77 + worker}` };

/** The folder for everything of the bed. */
export const bedFolder = siteFolder(bedNetwork);

/** The registry's host, by the last byte of its address. */
export const registryNumber = 2;

/** `ADDRESS:PORT` of the registry. */
export const registryAddress = `${addressOf(bedNetwork, registryNumber)}:5000`;

/** The addresses that the Swarm gives to overlay networks. Its default contains the bed's network. */
export const overlayPool = "10.215.0.0/16";

/** How many engines a bed has, up to 5, and how many of them are managers of the Swarm. */
export interface BedSize {
  readonly engines: number;
  /** The first ones are managers; 1 or 3. */
  readonly managers: number;
  /** How many entries of the kernel's neighbour table, which all engines share, it claims. Default: none. */
  readonly entries?: number;
}

/** An engine's place in the bed. */
export interface EnginePlan {
  /** The host's name, which is the node's name in the Swarm as well. */
  readonly name: string;
  /** The last byte of its address. */
  readonly number: number;
  readonly address: string;
  /** The engine's socket on this machine. */
  readonly socket: string;
  /** The folder for its images, containers and part of the Swarm's state. */
  readonly dataRoot: string;
}

/**
 * @param index from 1.
 * @param diskFolder where the engine has its data. Default: the bed's folder, with which the data is removed.
 */
export function planEngine(index: number, diskFolder = bedFolder): EnginePlan {
  const name = `${bedNetwork.name}-${index}`;
  const number = 10 + index;
  return {
    name,
    number,
    address: addressOf(bedNetwork, number),
    socket: join(bedFolder, `${name}.sock`),
    dataRoot: join(diskFolder, name),
  };
}

/** An engine's configuration, in addition to the settings common to all engines on simulated hosts. */
export function engineConfig({ number, address, socket }: EnginePlan) {
  return {
    // The second one is where containers look for it.
    hosts: [`unix://${socket}`, "unix:///run/docker.sock", `tcp://${address}:2375`],
    // Without this setting, an engine refuses to listen without TLS, or delays doing so.
    tls: false,
    bip: `10.214.${90 + number}.1/24`,
    "default-address-pools": [{ base: `10.214.${(number - 2) * 16}.0/20`, size: 24 }],
    // Without the scheme, the BuildKit of Docker 20.10 asks for a base image with TLS.
    "insecure-registries": [`http://${registryAddress}`],
  };
}

/**
 * The environment of the engines' programs.
 *
 * @param env this process's. `SERF_TEST_DOCKERD` names a folder with another dockerd than the one on the `PATH`, and with
 *   the programs that belong to it.
 */
export function engineEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const folders = [env["SERF_TEST_DOCKERD"], env["PATH"]].filter(Boolean);
  const direct = [env["NO_PROXY"], subnetOf(bedNetwork)].filter(Boolean);
  return { ...env, PATH: folders.join(delimiter), NO_PROXY: direct.join() };
}
