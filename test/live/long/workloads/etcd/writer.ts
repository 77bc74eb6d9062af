import { CommandError, pause } from "../../../../../lib/system/run.ts";

/** Runs a script in a container on the cluster's network, and returns its output. */
type Shell = (script: string) => Promise<string>;

/**
 * Writes the keys from `$next` on for ten seconds, one after the other, and prints each that was acknowledged with the
 * time. After a failure it tries another member. etcd's JSON interface takes keys in base64, which eight digits are.
 */
const script = `end=$(($(date +%s) + 10)) endpoint=
while now=$(date +%s) && [ $now -lt $end ]; do
  [ -n "$endpoint" ] || endpoint=$(serf members -status alive -tag role=etcd | awk '{ print $2 }' | cut -d: -f1 | shuf -n 1)
  next=$((next + 1))
  case $(timeout 2 wget -qO- --post-data "{\\"key\\":\\"$next\\"}" "http://\${endpoint:-127.0.0.1}:2379/v3/kv/put" 2> /dev/null) in
    *revision*) echo $next $now ;;
    *) endpoint= ;;
  esac
  sleep 0.1
done`;

interface Write {
  readonly key: string;
  /** Seconds. */
  readonly time: number;
}

/** A client that writes new keys all the time, and remembers those that etcd has acknowledged. */
export class Writer {
  acknowledged: Write[] = [];
  #isStopped = false;
  readonly #done: Promise<void>;

  constructor(shell: Shell) {
    this.#done = this.#write(shell);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  /** The longest time in seconds without an acknowledged write, between the last one before `since` and the latest. */
  longestPause(since: number): number {
    const times = this.acknowledged.map(({ time }) => time);
    return Math.max(
      ...times.slice(1).map((time, index) => (time < since ? 0 : time - times[index]!)),
    );
  }

  async #write(shell: Shell): Promise<void> {
    for (let next = 10_000_000; !this.#isStopped; next += 1000) {
      // The container is gone while the stack is. What it has printed until then still counts.
      const output = await shell(`next=${next}; ${script}`).catch(async (error: unknown) => {
        await pause(1000);
        return error instanceof CommandError ? error.stdout : "";
      });
      for (const [, key, time] of output.matchAll(/^(\d{8}) (\d+)\n/gm))
        this.acknowledged.push({ key: key!, time: Number(time) });
    }
  }
}
