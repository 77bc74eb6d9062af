/** Runs a command of docker/member in an image, as the members would, but without a network. */
import type { Engine } from "../../docker/engine.ts";
import { containerLog } from "../../docker/logs.ts";
import { awaitExitCode, startContainer, withContainer } from "../../docker/requests.ts";
import { type Labels, roleLabel } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import { agentUser, type Edition } from "../../serf/config.ts";
import { addEdition } from "../editions/volume.ts";
import type { UploadedFile } from "../files/uploads.ts";
import { writeFiles } from "../files/volumePaths.ts";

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
    Labels: { ...labels, [roleLabel]: "trial" },
    Volumes: Object.fromEntries(mounts.map((folder) => [folder, {}])),
    HostConfig: {
      NetworkMode: "none",
      GroupAdd: [String(agentUser)],
      LogConfig: { Type: "json-file" },
    },
  };
  return await withContainer(engine, spec, async (container) => {
    const files = scripts.map((file) => ({
      ...file,
      content: Buffer.from(file.content, "base64"),
    }));
    await writeFiles(engine, container, files);
    if (edition !== undefined) await addEdition(engine, container, edition);
    await startContainer(engine, container);
    const code = await awaitExitCode(engine, container);
    return code === 0 ? undefined : (await containerLog(engine, container, lines)).split("\n");
  });
}
