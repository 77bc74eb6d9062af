/**
 * Tunnels from the containers of version 0.2 and earlier, which have BusyBox instead of docker/member. An upgrade talks to
 * them until it has replaced them.
 *
 * The builds of BusyBox differ in when their `nc` exits and what it reports. So `nc` only connects, and then hands the
 * socket to a script (`-e`).
 */

/**
 * The relay script has the socket as standard input and output, and the tunnel as descriptors 8 and 9: some builds of
 * `nc` use 3 and 4 themselves. `cat` would copy with `sendfile`, which locks the pipe while it waits for the socket.
 * `kill 0` ends the other direction.
 */
const relay = `exec 2> /dev/null; echo "tunnel: connected" >&9; { dd bs=16k <&8; kill 0; } & dd bs=16k >&9; kill 0`;

/** The commands of docker/member/connect.go as shell functions. An `nc` that knows `-v` gives no reason without it. */
const script = `connect() {
  case $(nc --help 2>&1) in *-v*) verbose=-vv ;; *) verbose= ;; esac
  exec nc $verbose -w 5 "\${1%:*}" "\${1##*:}" -e sh -c '${relay}' 8<&0 9>&1 2>&1
}
rpc() {
  [ $# -eq 0 ] || find "$@" -type f 2> /dev/null | while IFS= read -r file; do
    printf 'file %s %s\\n' "$(base64 "$file" | tr -d '\\n')" "$file"
  done
  token=$(cat /etc/serf/config/rpc-token) || exit
  echo "token $token"
  connect "\${SERF_RPC_ADDR:-127.0.0.1:7373}"
}
"$@"`;

export function legacyTunnelCommand(command: readonly string[]): string[] {
  return ["sh", "-c", script, "sh", ...command];
}
