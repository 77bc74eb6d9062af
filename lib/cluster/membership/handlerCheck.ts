/** Finds handlers that cannot run in an image, before any member gets them. */
import type { Engine } from "../../docker/engine.ts";
import { containerLog } from "../../docker/logs.ts";
import { withContainer } from "../../docker/requests.ts";
import { onOneLine } from "../../host/printable.ts";
import { type Labels, roleLabel } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import type { UploadedFile } from "../files/uploads.ts";
import { writeFiles } from "../files/volumePaths.ts";

export interface HandlerCheckInput {
  readonly image: string;
  /** What the image is to the user, for example `groups.lb.workload`. */
  readonly subject: string;
  /** The setting of each handler, by the handler's name. */
  readonly handlers: Readonly<Record<string, string>>;
  /** The `PATH` of the members' containers. Default: the image's. */
  readonly path?: string | undefined;
  /** The user of the members' containers. Default: the image's. */
  readonly user?: string | undefined;
  /** What the setting `files` adds to the handlers of the image. Default: nothing. */
  readonly scripts?: readonly UploadedFile[];
  readonly labels: Labels;
}

/** @throws Error that names each handler that cannot run in the image, and says why. */
export async function checkHandlers(engine: Engine, input: HandlerCheckInput): Promise<void> {
  const { image, subject, handlers, path, user, scripts = [], labels } = input;
  const names = Object.keys(handlers);
  const spec = {
    Image: image,
    Entrypoint: [memberProgram, "check-handlers", ...names],
    Env: path === undefined ? [] : [`PATH=${path}`],
    User: user,
    Labels: { ...labels, [roleLabel]: "trial" },
    HostConfig: { NetworkMode: "none", LogConfig: { Type: "json-file" } },
  };
  const { code, output } = await withContainer(engine, spec, async (container) => {
    const post = (action: string) =>
      engine.client.request({
        method: "POST",
        path: `/containers/${container}/${action}`,
        timeout: 60_000,
      });
    const files = scripts.map((file) => ({
      ...file,
      content: Buffer.from(file.content, "base64"),
    }));
    await writeFiles(engine, container, files);
    await post("start");
    const { StatusCode: code } = (await post("wait")) as { readonly StatusCode: number };
    return { code, output: await containerLog(engine, container, names.length) };
  });
  if (code === 0) return;
  const problems = output.split("\n").map((line) => {
    const [name = "", ...problem] = line.split(" ");
    return `\n  - ${onOneLine([handlers[name] ?? name, ...problem].join(" "))}`;
  });
  throw new Error(
    `Some handlers cannot run in the image of ${subject}, so no member was changed:${problems.join("")}\n` +
      "Fix the script or the image, or set the handler only for groups whose image can run it.",
  );
}
