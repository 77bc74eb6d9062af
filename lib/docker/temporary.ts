/** Temporary containers. The engine reaches the files of an image or a volume only through a container. */
import { roleLabel } from "../naming/labels.ts";
import { printNote } from "../output/printable.ts";
import type { Engine } from "./engine.ts";
import { containerLog } from "./logs.ts";
import { awaitExitCode, createContainer, requestIgnoringGone, startContainer } from "./requests.ts";

/** The body of the engine's create request. Without `Entrypoint` and `Cmd`, the container cannot be started. */
export interface TemporarySpec extends Readonly<Record<string, unknown>> {
  readonly Image: string;
  /** With the stack's labels, a destroy removes the container that a killed process has left. */
  readonly Labels: Readonly<Record<string, string | undefined>>;
  readonly HostConfig?: Readonly<Record<string, unknown>> & { readonly Mounts?: readonly object[] };
}

export const temporaryRole = "writer";

/** Creates a container without a network, and returns its ID. */
export function createTemporary(engine: Engine, spec: TemporarySpec): Promise<string> {
  return createContainer(engine, {
    // Docker wants a command, and some images have none.
    ...(!("Entrypoint" in spec) && { Cmd: ["-"] }),
    ...spec,
    Labels: { [roleLabel]: temporaryRole, ...spec.Labels },
    // The engine's default driver may send the log elsewhere.
    HostConfig: { NetworkMode: "none", LogConfig: { Type: "json-file" }, ...spec.HostConfig },
  });
}

/**
 * A container's anonymous volumes go with it. A busy engine may be slow to answer, which must not undo the work or hide
 * why it failed.
 */
export async function removeTemporary(
  engine: Engine,
  kind: "container" | "image",
  id: string,
): Promise<void> {
  const path = `/${kind}s/${id}?force=1&v=1`;
  await requestIgnoringGone(engine, { method: "DELETE", path }).catch((error: unknown) => {
    printNote(
      `A temporary ${kind} may be left (${(error as Error).message}); \`docker ${kind} rm --force ${id}\` removes it.`,
    );
  });
}

/** Runs `work` with a temporary container, which runs only if `work` starts it. */
export async function withContainer<T>(
  engine: Engine,
  spec: TemporarySpec,
  work: (container: string) => Promise<T>,
): Promise<T> {
  const id = await createTemporary(engine, spec);
  try {
    return await work(id);
  } finally {
    await removeTemporary(engine, "container", id);
  }
}

/** Starts a container, and returns its exit code. The timeout is in milliseconds. */
export async function runToExit(engine: Engine, id: string, timeout = 60_000): Promise<number> {
  await startContainer(engine, id);
  return await awaitExitCode(engine, id, timeout);
}

interface RunOptions {
  /** Runs before the container starts, for example to put files into it. */
  readonly prepare?: (container: string) => Promise<void>;
  /** As for {@link runToExit}. */
  readonly timeout?: number;
  /** As for {@link containerLog}. */
  readonly lines?: number;
}

/** Runs a program in a temporary container. Only a failure has a log. */
export function runContainer(
  engine: Engine,
  spec: TemporarySpec,
  { prepare, timeout, lines }: RunOptions = {},
): Promise<{ readonly code: number; readonly log: string }> {
  return withContainer(engine, spec, async (id) => {
    await prepare?.(id);
    const code = await runToExit(engine, id, timeout);
    return { code, log: code === 0 ? "" : await containerLog(engine, id, lines) };
  });
}
