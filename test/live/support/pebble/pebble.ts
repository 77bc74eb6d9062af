import { readFileSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { run } from "../../../../lib/system/run.ts";
import { provideProgram } from "../../../bench/support/goProgram.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../baseImages.ts";
import { eventually } from "../hosts/eventually.ts";
import { addressesOf } from "../inspect.ts";

interface PebbleOptions {
  /** The container's name, which is also its name on the network. */
  readonly name: string;
  readonly network: string;
  /** Its address there. Default: it is found by its name. */
  readonly address?: string;
  /** The addresses of the hosts that it resolves. */
  readonly hosts: Readonly<Record<string, string>>;
  /** Where it sends HTTP challenges. */
  readonly httpPort: number;
  /** How many seconds its certificates are valid. */
  readonly validity: number;
  /** Receives its files. */
  readonly folder: string;
}

/** An ACME server in a container: Pebble, Let's Encrypt's test server, which rejects one nonce in twenty. */
export interface Pebble {
  /** Its address for `balancer.tls.directory`. */
  readonly directory: string;
  /** What the balancer has to trust when it asks for certificates, in PEM. */
  readonly directoryRoot: string;
  /** What browsers have to trust, in PEM. */
  readonly authority: string;
}

export async function startPebble(options: PebbleOptions): Promise<Pebble> {
  const { name, network, address, hosts, httpPort, validity, folder } = options;
  const programs = await provideProgram({
    entry: "test-pebble",
    folder: import.meta.dirname,
    package: "github.com/letsencrypt/pebble/v2/cmd/pebble",
    program: "pebble",
    versionOf: "github.com/letsencrypt/pebble/v2",
  });
  const { certificate } = await selfSigned(folder, name, address);
  const settings = {
    listenAddress: "0.0.0.0:14000",
    managementListenAddress: "0.0.0.0:15000",
    certificate: `/config/${name}.pem`,
    privateKey: `/config/${name}.key`,
    httpPort,
    tlsPort: 8443,
    profiles: { default: { description: "short", validityPeriod: validity } },
  };
  writeFileSync(join(folder, "pebble.json"), JSON.stringify({ pebble: settings }));
  const image = await busyboxImage();
  await docker([
    ...["run", "--detach", "--name", name, "--network", network],
    ...(address === undefined ? [] : ["--ip", address]),
    ...Object.entries(hosts).map(([host, address]) => `--add-host=${host}:${address}`),
    ...["--volume", `${programs}:/programs:ro`, "--volume", `${folder}:/config:ro`],
    ...["--entrypoint", "/programs/pebble", image, "-config", "/config/pebble.json"],
  ]);
  const [host] = await addressesOf(name);
  const root = { host, port: 15_000, path: "/roots/0", servername: name, ca: certificate };
  const authority = await eventually("Pebble", 20_000, () => get(root).catch(() => undefined));
  return {
    directory: `https://${address ?? name}:14000/dir`,
    directoryRoot: certificate,
    authority,
  };
}

/** A self-signed certificate with its key; both are also written to files in the folder. */
export async function selfSigned(
  folder: string,
  name: string,
  address?: string,
): Promise<{ certificate: string; key: string }> {
  const [keyFile, file] = [join(folder, `${name}.key`), join(folder, `${name}.pem`)];
  const names = [`DNS:${name}`, ...(address === undefined ? [] : [`IP:${address}`])].join(",");
  await run("openssl", [
    ...["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", keyFile, "-out", file],
    ...["-subj", `/CN=${name}`, "-addext", `subjectAltName=${names}`],
  ]);
  return { certificate: readFileSync(file, "utf8"), key: readFileSync(keyFile, "utf8") };
}

async function get(options: object): Promise<string> {
  return await new Promise((resolve, reject) => {
    const sent = request(options, (response) => resolve(text(response)));
    sent.on("error", reject).end();
  });
}
