/**
 * `forwardPorts.ts ADDRESS`: does what Docker Desktop does for its virtual machine. It listens on each TCP port that
 * the engine publishes, and passes the connections on to that port at the address.
 */
import { connect, createServer, type Server } from "node:net";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { pause } from "../../../../lib/system/run.ts";

interface Port {
  readonly IP?: string;
  readonly PublicPort?: number;
  readonly Type: string;
}

const [, , address = ""] = process.argv;
const { client } = clientEngine();
const servers = new Map<string, Server>();

for (;;) {
  const request = { method: "GET", path: "/containers/json", timeout: 120_000 } as const;
  const containers = (await client.request(request)) as { Ports: Port[] | null }[];
  const published = new Map<string, readonly [string, number]>(
    containers
      .flatMap(({ Ports }) => Ports ?? [])
      .flatMap(({ IP, PublicPort, Type }) =>
        Type === "tcp" && IP && PublicPort
          ? [[`${IP} ${PublicPort}`, [IP, PublicPort]] as const]
          : [],
      ),
  );
  for (const [key, server] of servers) {
    if (published.has(key)) continue;
    server.close();
    servers.delete(key);
  }
  for (const [key, [host, port]] of published) {
    if (!servers.has(key)) servers.set(key, forward(host, port));
  }
  await pause(250);
}

function forward(host: string, port: number): Server {
  const options = { allowHalfOpen: true, noDelay: true };
  return createServer(options, (near) => {
    const far = connect({ ...options, host: address, port });
    near.on("error", () => far.destroy()).pipe(far);
    far.on("error", () => near.destroy()).pipe(near);
  }).listen({ host, port, ipv6Only: true });
}
