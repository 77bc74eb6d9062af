/** Brings the configuration of a running balancer up to date. */
import {
  readConfigVolume,
  withWriter,
  writeConfigFiles,
  type WriterArgs,
} from "../../cluster/containers/configVolume.ts";
import {
  exposedFiles,
  refuseEarlierBalancers,
  withPrivatePaths,
} from "../../migrations/balancerFiles.ts";
import type { Engine } from "../../docker/engine.ts";
import { privateFolder } from "../../serf/config.ts";
import { balancerConfigFile } from "./config.ts";
import { queryBalancer, isStopped } from "./control.ts";
import { certificateFile } from "./frontends.ts";

/** A balancer's container, and how to write its configuration. */
export interface BalancerTarget extends Pick<WriterArgs, "image" | "volumes"> {
  readonly container: string;
  readonly engine: Engine;
  /** A new generation has the files written again; see `lib/cluster/observe/generations.ts`. */
  readonly generation: string;
}

/** The configuration, and who reads it. */
interface BalancerConfigInput extends WriterArgs {
  /** The content of {@link balancerConfigFile}. */
  readonly config: string;
  /** The certificates and the private key in PEM, a secret. Default: the balancer has no HTTPS. */
  readonly certificate?: string | undefined;
  /** The addresses at which the instances have just passed their health checks, by host name. Default: none. */
  readonly checked?: Readonly<Record<string, string>>;
  /** The containers of the balancers that share these volumes. */
  readonly containers: readonly string[];
}

/** @param isNeeded for a caller that does not know yet. Everything is prepared meanwhile. Default: true. */
export type Undo = (isNeeded?: Promise<boolean>) => Promise<void>;

/** Milliseconds that a balancer may take to apply a configuration. */
const applyTimeout = 30_000;

/**
 * Writes the files and makes the balancers use them, without closing any connection that has a request.
 *
 * @returns a function that brings back the previous configuration, if there was one.
 * @throws EngineError with HAProxy's reason for rejecting the files. The previous configuration stays active, even
 * after a container restart.
 */
export async function deliverConfig(engine: Engine, input: BalancerConfigInput): Promise<Undo> {
  const { config, certificate, containers } = input;
  const writerArgs = { ...input, hasPrivateVolume: true };
  return await withWriter(engine, writerArgs, async (writer) => {
    await moveExposedFiles(engine, writer, containers);
    const previousFiles = await readConfigVolume(engine, writer, privateFolder);
    const wanted = new Map([[balancerConfigFile, config]]);
    // Erase the private key of a certificate that is no longer used.
    if (previousFiles.has(certificateFile) || certificate !== undefined) {
      wanted.set(certificateFile, certificate ?? "");
    }
    const previous = [...previousFiles].filter(([name]) => wanted.has(name));
    // A certificate that stayed behind would keep the balancer from serving the issued ones for its hosts.
    if (previous.length > 0 && certificate !== undefined && !previousFiles.has(certificateFile))
      previous.push([certificateFile, ""]);
    try {
      await write(engine, writer, wanted);
      await apply(engine, containers, input.checked);
    } catch (error) {
      await write(engine, writer, previous);
      // Also in the balancers that failed: one that only timed out may still switch to the new configuration.
      await apply(engine, containers).catch(() => undefined);
      throw error;
    }
    return async (isNeeded = Promise.resolve(true)) => {
      if (!previousFiles.has(balancerConfigFile)) return;
      // Creating and removing the writer takes seconds on a busy host, and requests may be failing.
      await withWriter(engine, writerArgs, async (laterWriter) => {
        if (!(await isNeeded)) return;
        await write(engine, laterWriter, previous);
        await apply(engine, containers);
      });
    };
  });
}

/** Waits for all balancers, even if one fails, so that none is still reading when the files are restored. */
async function apply(
  engine: Engine,
  containers: readonly string[],
  checked: BalancerConfigInput["checked"] = {},
): Promise<void> {
  const results = await Promise.allSettled(
    containers.map((container) =>
      queryBalancer(engine, container, { command: "apply", checked }, applyTimeout),
    ),
  );
  for (const result of results) {
    // A stopped container reads the files when it starts.
    if (result.status === "rejected" && !isStopped(result.reason)) throw result.reason;
  }
}

function write(engine: Engine, writer: string, files: Iterable<[string, string]>): Promise<void> {
  return writeConfigFiles(engine, writer, files, privateFolder);
}

async function moveExposedFiles(
  engine: Engine,
  writer: string,
  containers: readonly string[],
): Promise<void> {
  const exposed = exposedFiles(await readConfigVolume(engine, writer));
  if (exposed.length === 0) return;
  await refuseEarlierBalancers(engine, containers);
  await write(engine, writer, withPrivatePaths(exposed));
  await writeConfigFiles(engine, writer, new Map(exposed.map(([name]) => [name, ""])));
}
