/** Explains images that the Docker engine's processor cannot run. */
import { onOneLine } from "../../output/printable.ts";
import type { Labels } from "../../naming/labels.ts";
import { ignoreEngineError } from "../api.ts";
import { type ArchivedFile, putFiles } from "../archive.ts";
import type { Engine } from "../engine.ts";
import { containerLog } from "../logs.ts";
import { runToExit, withContainer } from "../temporary.ts";
import type { EngineImage } from "./pull.ts";

/** What the container runtime prints if the kernel can neither run a program nor hand it to an emulator. */
export const execFormatError = "exec format error";

/** In the words that images use, for example `amd64`. */
export async function engineArchitecture({ client }: Engine): Promise<string> {
  const { Arch } = (await client.request({ method: "GET", path: "/version" })) as { Arch: string };
  return Arch;
}

export interface ProgramStart {
  readonly program: string;
  /** The variable `PATH`. */
  readonly path: string;
  readonly workingDir: string;
  /** What the container has in addition to the image's files. */
  readonly files: readonly ArchivedFile[];
}

/** Milliseconds. A program that cannot be executed ends at once. */
const trialTime = 2000;

/**
 * Why the engine cannot run a program of an image of another architecture, as a clause with advice; undefined if it can.
 *
 * Only a trial can tell: the engine does not report its emulators, and an image that was cross-compiled often names the
 * architecture of the machine that built it. The trial has no arguments, network, mounts or privileges.
 */
export async function architectureProblem(
  engine: Engine,
  { Id, Architecture }: EngineImage,
  { program, path, workingDir, files }: ProgramStart,
  labels: Labels,
): Promise<string | undefined> {
  if (!Architecture) return undefined;
  const native = await engineArchitecture(engine);
  if (Architecture === native) return undefined;
  const spec = {
    Image: Id,
    Entrypoint: [program],
    Env: [`PATH=${path}`],
    WorkingDir: workingDir,
    User: "65534:65534",
    Healthcheck: { Test: ["NONE"] },
    Labels: labels,
    HostConfig: {
      CapDrop: ["ALL"],
      SecurityOpt: ["no-new-privileges"],
      Memory: 256 * 2 ** 20,
      PidsLimit: 100,
    },
  };
  const log = await withContainer(engine, spec, async (id) => {
    await putFiles(engine, id, files);
    // A start that fails and a program that keeps running say nothing against the architecture.
    await runToExit(engine, id, trialTime).catch(ignoreEngineError);
    return await containerLog(engine, id);
  });
  if (!log.toLowerCase().includes(execFormatError)) return undefined;
  const foreign = onOneLine(Architecture);
  return (
    `its image is for ${foreign}, and the Docker engine runs on ${native} without an emulator for ${foreign}; ` +
    `use an image for linux/${native}`
  );
}
