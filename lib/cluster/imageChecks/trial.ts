/** Runs a command of docker/member in an image, as the members would, but without a network. */
import { putFiles } from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { runContainer } from "../../docker/temporary.ts";
import type { Labels } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import { agentUser, type Edition } from "../../serf/config.ts";
import { addEdition } from "../editions/volume.ts";
import { decoded, type UploadedFile } from "../files/uploads.ts";

export interface Trial {
  readonly image: string;
  /** The `PATH` of the members' containers. Default: the image's. */
  readonly path?: string | undefined;
  /** The user of the members' containers. Default: the image's. */
  readonly user?: string | undefined;
  /** What the setting `files` adds to the handlers of the image. Default: nothing. */
  readonly scripts?: readonly UploadedFile[];
  /** What the setting `handlerFolder` adds to them. Default: nothing. */
  readonly edition?: Edition | undefined;
  /** The folders that are volumes in the members. Default: none. */
  readonly mounts?: readonly string[];
  readonly labels: Labels;
}

/** @returns the last lines of the command's output if it fails; undefined if it succeeds. */
export async function runTrial(
  engine: Engine,
  { image, path, user, scripts = [], edition, mounts = [], labels }: Trial,
  command: readonly string[],
  lines: number,
): Promise<string[] | undefined> {
  const handlerFiles = scripts.map((script) => script.path);
  const spec = {
    Image: image,
    Entrypoint: [memberProgram, ...command],
    Env: [
      ...(path === undefined ? [] : [`PATH=${path}`]),
      ...(scripts.length > 0 ? [`SERF_WORKLOAD=${JSON.stringify({ handlerFiles })}`] : []),
    ],
    User: user,
    Labels: labels,
    Volumes: Object.fromEntries(mounts.map((folder) => [folder, {}])),
    HostConfig: { GroupAdd: [String(agentUser)] },
  };
  const prepare = async (container: string) => {
    await putFiles(engine, container, scripts.map(decoded));
    if (edition !== undefined) await addEdition(engine, container, edition);
  };
  const { code, log } = await runContainer(engine, spec, { prepare, lines });
  return code === 0 ? undefined : log.split("\n");
}
