/** Brings the configuration of a running balancer up to date. */
import {
  readFiles,
  withWriter,
  writeFiles,
  type WriterArgs,
} from "../../cluster/containers/configVolume.ts";
import { EngineError } from "../../docker/api.ts";
import { execute } from "../../docker/exec.ts";
import type { NamedEngine } from "../../docker/scope.ts";
import type { SubnetPlan } from "../../docker/subnet.ts";
import { configFolder } from "../../serf/config.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import type { Balancer } from "../../settings/apps/balancer.ts";
import { statusPort } from "../../settings/apps/ports.ts";
import { settingOf, withoutAddresses } from "./backends.ts";
import { balancerConfig, balancerConfigFile, certificateFile } from "./config.ts";

/** A balancer's container, and how to write its configuration. */
export interface BalancerTarget extends Pick<WriterArgs, "image" | "volumes"> {
  readonly container: string;
  /** Default: the stack has one engine. */
  readonly engine?: NamedEngine | undefined;
  /** A new generation has the files written again; see `lib/cluster/observe/generations.ts`. */
  readonly generation: string;
}

/** The configuration, and who reads it. */
interface BalancerConfigInput extends WriterArgs, Pick<BalancerTarget, "generation"> {
  /** The content of {@link balancerConfigFile}. */
  readonly config: string;
  /** The certificates and the private key in PEM, a secret. Default: the balancer has no HTTPS. */
  readonly certificate?: string | undefined;
  /** The containers of the balancers that share these volumes. */
  readonly containers: readonly string[];
}

/** Milliseconds that HAProxy may take to start with a new configuration. */
const reloadTimeout = 30_000;

/** More connections than HAProxy takes in all. */
const unlimited = 1_000_000;

/**
 * Writes the files, and has the balancers reload them, which closes no connection that has a request.
 *
 * @throws EngineError that says why HAProxy refuses them. It goes on as before, also when its container starts again.
 */
export async function deliverConfig(input: BalancerConfigInput): Promise<void> {
  const { config, certificate, containers } = input;
  await withWriter(input, async (writer) => {
    const former = await readFiles(writer);
    const wanted = new Map([[balancerConfigFile, config]]);
    // Nobody keeps the private key of a certificate that is not used any more.
    if (former.has(certificateFile) || certificate !== undefined) {
      wanted.set(certificateFile, certificate ?? "");
    }
    try {
      await write(writer, wanted);
      const reloads = await Promise.allSettled(containers.map(reload));
      const refused = reloads.find((one) => one.status === "rejected");
      if (refused !== undefined) throw refused.reason;
      await write(writer, [[balancerConfigFile, withoutAddresses(config)]]);
    } catch (error) {
      await write(
        writer,
        [...former].filter(([name]) => wanted.has(name)),
      );
      // Also those that have refused it: one that only took too long may still go over to it.
      await Promise.allSettled(containers.map(reload));
      throw error;
    }
  });
}

/** The private key is for a group that only the balancer's image has, beside the agents' own; see its Dockerfile. */
async function write(
  writer: string,
  files: Iterable<readonly [name: string, content: string]>,
): Promise<void> {
  for (const [name, content] of files) {
    const access = name === certificateFile ? { uid: 0, gid: 7947, mode: 0o440 } : undefined;
    await writeFiles(writer, [[name, content]], access);
  }
}

/**
 * Lets HAProxy go on with the present files. The process that has the connections until then closes all that have no request
 * at that moment: one that has just been opened as well, whose first request is on its way. So new ones wait before HAProxy
 * for a moment. Its clients open a kept one again. It is one script, so that an interrupted `up` cannot leave them waiting.
 */
const reloadScript = `
hold() {
  command="set maxconn frontend http_in $1; set maxconn frontend https_in $1"
  timeout 5 nc 127.0.0.1 ${statusPort} -e sh -c 'echo "$0"; exec cat > /dev/null' "$command" 2> /dev/null
}
hold 1
sleep 0.1
balancer reload && exit
hold ${unlimited}
exit 1`;

/** A container that does not run reads them when it starts. */
async function reload(container: string): Promise<void> {
  try {
    await execute(container, ["sh", "-c", reloadScript], reloadTimeout);
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const isStopped = [404, 409].includes(error.status ?? 0);
    if (!isStopped) throw new EngineError(`balancer reload in ${container}`, error.reason);
  }
}

/** Whether a balancer runs, but has no configuration yet. */
export async function isUnconfigured(container: string): Promise<boolean> {
  const look = execute(container, ["test", "!", "-e", `${configFolder}/${balancerConfigFile}`]);
  return await look.then(
    () => true,
    () => false,
  );
}

/** Whether a balancer can listen for containers that hold its ports. One of the first versions cannot. */
export async function hasReadinessMarker(container: string): Promise<boolean> {
  const look = execute(container, ["sh", "-c", 'test -d "$SERF_DATA/sockets"']);
  return await look.then(
    () => true,
    () => false,
  );
}

/** Why one of several balancers does not take the connections of the host's ports; undefined if it does. See `components/apps/images/balancer/door.go`. */
export async function whyNotReady(container: string): Promise<string | undefined> {
  const script = 'test -e "$SERF_DATA/ports" && echo open || cat /run/serf/reload';
  const said = await execute(container, ["sh", "-c", script]).catch(() => "");
  return said.trim() === "open" ? undefined : said.trim() || "it does not know its servers yet";
}

// Lets HAProxy itself check the lines that users have set, before anything is changed.

/** The engine passes up to 128 KiB on as one word. */
const checking = ["sh", "-c", `printf %s "$@" | haproxy -c -f /dev/stdin`, "sh"];

/**
 * @param container a balancer. One that does not run checks nothing.
 * @returns a sentence for each line that HAProxy refuses.
 */
export async function lineErrors(
  container: string,
  balancer: Balancer,
  apps: readonly BalancedApp[],
  subnet: Pick<SubnetPlan, "cidr" | "gateway">,
): Promise<string[]> {
  const owners = [balancer, ...apps].filter(({ haproxy }) => haproxy !== undefined);
  if (owners.length === 0) return [];
  // Some faults show only with a server. There may be no certificate yet.
  const instances = [{ id: "any", host: "any", address: "127.0.0.1" }];
  const { config } = JSON.parse(
    balancerConfig(
      { ...balancer, tls: undefined, maintenance: false },
      apps.map((app) => ({ ...app, hosts: [], guests: [], instances })),
      subnet,
    ),
  ) as { readonly config: string };
  try {
    await execute(container, [...checking, ...config.match(/[^]{1,30000}/g)!]);
    return [];
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    if ([404, 409].includes(error.status ?? 0)) return [];
    const faults = errorsOfLines(config, error.reason);
    if (faults.length > 0) return faults;
    // The first of its messages is the cause.
    const alert = /^\[ALERT\] +\(\d+\) : (?:config : )?(.*)$/m.exec(error.reason)?.[1];
    return [`HAProxy refuses ${owners.map(settingOf).join(" or ")}: ${alert ?? error.reason}`];
  }
}

/**
 * @param config what HAProxy has read.
 * @param said what it says against it.
 */
export function errorsOfLines(config: string, said: string): string[] {
  const lines = config.split("\n");
  // An open `.if` is at the end of the file for it.
  const alerts = /^\[ALERT\].*? parsing \[[^\]]*:(\d+)\] ?:(?! ?non-terminated) ?(.*)$/gm;
  return [...said.matchAll(alerts)].flatMap(([, number, fault]) => {
    const line = /^ *(.*) # (\S+), line (\d+)$/.exec(lines[Number(number) - 1] ?? "");
    if (line === null) return [];
    const [, text, setting, place] = line;
    // It counts the position in its own file.
    const reason = fault!.replace(/ at position \d+:$/, "");
    return [
      `${setting!} has ${JSON.stringify(text)} in line ${place!}, which HAProxy refuses: ${reason}`,
    ];
  });
}
