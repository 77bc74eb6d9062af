import { tryOrUndefined } from "../system/errors.ts";

export interface EngineHost {
  /** In the form of {@link formatEngineHost}. */
  readonly host: string;
  /** The folder with `ca.pem`, `cert.pem` and `key.pem` for TLS. Default: no TLS. */
  readonly certPath?: string | undefined;
}

/** An entry of the setting `engines`. */
export interface NamedEngine extends EngineHost {
  readonly name: string;
}

export type EngineAddress =
  | { readonly kind: "unix"; readonly path: string }
  | {
      readonly kind: "tcp";
      /** A name or an address; IPv6 without brackets. */
      readonly hostname: string;
      readonly port: number;
      /** A prefix of every API path, for example for a proxy that serves several engines. */
      readonly base: string;
    }
  | {
      readonly kind: "ssh";
      readonly user: string | undefined;
      readonly hostname: string;
      readonly port: number | undefined;
      /** The engine's socket on that host. Default: the docker client's default there. */
      readonly socket: string | undefined;
    };

export const defaultSocket = "/var/run/docker.sock";

export const defaultHost = `unix://${defaultSocket}`;

/** The formats that {@link parseEngineHost} accepts, for error messages. */
export const allowedEngineHosts =
  "unix:///PATH, tcp://HOST[:PORT] or ssh://[USER@]HOST[:PORT][/SOCKET], with an IPv6 HOST in brackets, or " +
  "empty for the docker client's engine";

/**
 * Parses an engine's address as the docker client does for `--host` and `DOCKER_HOST`. Ambiguous addresses, which
 * the client would interpret unexpectedly, are rejected, for example a path without `unix://`.
 *
 * Source: https://github.com/docker/cli/blob/v28.5.2/opts/hosts.go and, for SSH,
 * https://github.com/docker/cli/blob/v28.5.2/cli/connhelper
 */
export function parseEngineHost(text: string): EngineAddress | undefined {
  const [, scheme = "tcp", rest = ""] = /^(?:([^:/]*):\/\/)?(.*)$/s.exec(text.trim()) ?? [];
  // The client would read `unix:/path` as a TCP host with the name unix.
  if (/[\n\r\0]/.test(rest) || /^(unix|tcp|ssh):\//.test(rest)) return undefined;
  if (scheme === "unix") {
    const isPath = rest === "" || (rest.startsWith("/") && !rest.includes("://"));
    return isPath ? { kind: "unix", path: rest || defaultSocket } : undefined;
  }
  const groups = addressPattern.exec(rest)?.groups;
  const { user, v6, name, port, path = "" } = groups ?? {};
  const hostname = v6 ?? name;
  const portNumber = port ? Number(port) : undefined;
  const isValidPort = portNumber === undefined || (portNumber >= 1 && portNumber <= 65535);
  if (groups === undefined || !isValidPort) return undefined;
  if (scheme === "tcp") {
    // The client would treat a socket's path as an API path of an engine on this machine.
    if (user !== undefined || (hostname === undefined && path !== "")) return undefined;
    const base = path.replace(/\/+$/, "");
    // Without a port, the docker client uses the default port for unencrypted connections.
    return { kind: "tcp", hostname: hostname ?? "localhost", port: portNumber ?? 2375, base };
  }
  if (scheme !== "ssh" || hostname === undefined || /[^\w./@+,-]/.test(path)) return undefined;
  const socket = /[^/]/.test(path) ? path : undefined;
  const decodedUser = user && tryOrUndefined(() => decodeURIComponent(user));
  if (user !== undefined && decodedUser === undefined) return undefined;
  return { kind: "ssh", user: decodedUser, hostname, port: portNumber, socket };
}

/** Matches the part after `tcp://` or `ssh://`. */
const addressPattern = new RegExp(
  String.raw`^(?:(?<user>(?!-|%2[dD])[^\s/@:?#]+)@)?` +
    String.raw`(?:\[(?<v6>[\da-fA-F:.]+)\]|(?<name>[^\s/@:[\]?#%-][^\s/@:[\]?#%]*))?` +
    String.raw`(?::(?<port>\d*))?(?<path>/[^\s?#%]*)?$`,
);

/** Formats an address completely, so that the docker client and Pulumi's provider interpret it in the same way. */
export function formatEngineHost(address: EngineAddress): string {
  if (address.kind === "unix") return `unix://${address.path}`;
  const host = address.hostname.includes(":") ? `[${address.hostname}]` : address.hostname;
  if (address.kind === "tcp") return `tcp://${host}:${address.port}${address.base}`;
  const user = address.user === undefined ? "" : `${encodeURIComponent(address.user)}@`;
  const port = address.port === undefined ? "" : `:${address.port}`;
  return `ssh://${user}${host}${port}${address.socket ?? ""}`;
}

/** Whether the engine may be on this host. A local socket may also be forwarded to an engine elsewhere. */
export function isLocalEngine(host: string | undefined): boolean {
  return host === undefined || host.startsWith("unix:");
}

/** The arguments that make the docker client use this engine, for commands that users type. */
export function clientArguments({ host, certPath }: EngineHost): string[] {
  if (certPath === undefined) return ["--host", host];
  const files = { tlscacert: "ca", tlscert: "cert", tlskey: "key" };
  return [
    ...["--host", host, "--tlsverify"],
    ...Object.entries(files).map(([flag, file]) => `--${flag}=${certPath}/${file}.pem`),
  ];
}

/** The environment variables that make a program, and the docker client, use this engine. */
export function engineEnvironment({ host, certPath }: EngineHost): Record<string, string> {
  const tls = certPath === undefined ? "" : "1";
  return {
    DOCKER_HOST: host,
    DOCKER_TLS_VERIFY: tls,
    DOCKER_TLS: "",
    DOCKER_CERT_PATH: certPath ?? "",
  };
}
