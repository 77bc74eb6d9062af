import { tryReadFile } from "./optionalFiles.ts";

/** A table of this network namespace, such as `tcp`; empty if it cannot be read. */
export function netTable(name: string): string {
  return tryReadFile(`/proc/self/net/${name}`) ?? "";
}

/**
 * The subnets and ports in use in this network namespace, according to the Linux kernel.
 *
 * Sources: https://www.kernel.org/doc/html/latest/networking/proc_net_tcp.html, proc_net_route(5)
 */
export function readProcNet(): { subnets: readonly string[]; ports: ReadonlySet<number> } {
  const listening = ["tcp", "tcp6"].flatMap((name) => portsIn(netTable(name), tcpListen));
  const bound = ["udp", "udp6"].flatMap((name) => portsIn(netTable(name)));
  return { subnets: routesIn(netTable("route")), ports: new Set([...listening, ...bound]) };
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
