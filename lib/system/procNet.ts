import { readFile } from "node:fs/promises";

/**
 * The subnets and ports in use in this network namespace, according to the Linux kernel.
 *
 * Sources: https://www.kernel.org/doc/html/latest/networking/proc_net_tcp.html, proc_net_route(5)
 */
export async function readProcNet(): Promise<{
  readonly subnets: readonly string[];
  readonly ports: ReadonlySet<number>;
}> {
  const read = (name: string) => readFile(`/proc/self/net/${name}`, "utf8").catch(() => "");
  const [route, tcp, tcp6, udp, udp6] = await Promise.all(
    ["route", "tcp", "tcp6", "udp", "udp6"].map(read),
  );
  const listening = [tcp, tcp6].flatMap((text = "") => portsIn(text, tcpListen));
  const bound = [udp, udp6].flatMap((text = "") => portsIn(text));
  return { subnets: routesIn(route ?? ""), ports: new Set([...listening, ...bound]) };
}

/** The state LISTEN. */
export const tcpListen = "0A";

/** The local ports in a table such as /proc/net/tcp: optionally filtered by state and by socket inode. */
export function portsIn(table: string, state?: string, inodes?: ReadonlySet<string>): number[] {
  return rowsOf(table).flatMap(([, local = "", , rowState, , , , , , inode = ""]) => {
    const [, port] = /:([\dA-F]{4})$/.exec(local) ?? [];
    const isWanted = (state ?? rowState) === rowState && (inodes?.has(inode) ?? true);
    return port === undefined || !isWanted ? [] : [parseInt(port, 16)];
  });
}

/** The destinations in /proc/net/route, in CIDR notation. */
export function routesIn(table: string): string[] {
  return rowsOf(table)
    .slice(1)
    .map(([, destination = "", , , , , , mask = ""]) => {
      const bytes = destination.match(/../g) ?? [];
      const address = bytes.reverse().map((byte) => parseInt(byte, 16));
      const prefix = parseInt(mask, 16).toString(2).replaceAll("0", "").length;
      return `${address.join(".")}/${prefix}`;
    });
}

function rowsOf(table: string): string[][] {
  const lines = table.split("\n").filter((line) => line.trim() !== "");
  return lines.map((line) => line.trim().split(/\s+/));
}
