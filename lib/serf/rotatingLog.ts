import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import type { Writable } from "node:stream";

/**
 * A shell, since Node.js would take more memory than the agent. It ignores signals and ends with its input: without a
 * reader, the agent would die at its next line instead of leaving the cluster.
 */
const script = `trap '' HUP INT TERM
umask 077
exec >> "$1"
size=$(wc -c < "$1")
while IFS= read -r line || [ -n "$line" ]; do
  if [ $size -ge "$2" ] && mv -f "$1" "$1.1"; then
    command exec >> "$1"
    size=0
  fi
  printf '%s\\n' "$line"
  size=$((size + \${#line} + 1))
done`;

/** A log for a process that outlives this one. A full file replaces `PATH.1`. Serf cannot rotate its own log. */
export async function openRotatingLog(path: string, maxBytes = 5_000_000): Promise<Writable> {
  await appendFile(path, "", { mode: 0o600 });
  const writer = spawn("/bin/sh", ["-c", script, "serf-log", basename(path), String(maxBytes)], {
    cwd: dirname(path),
    env: { PATH: process.env["PATH"] },
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  await once(writer, "spawn");
  writer.unref();
  return writer.stdin;
}
