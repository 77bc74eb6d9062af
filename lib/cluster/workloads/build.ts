import { query } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { buildImage, type ImageBuild } from "../../docker/images/build.ts";
import { findImage } from "../../docker/images/pull.ts";
import { requestIgnoringGone, withContainer } from "../../docker/requests.ts";
import { onOneLine, printNote } from "../../host/printable.ts";
import { memberProgram } from "../../naming/names.ts";

export interface MemberImageBuild extends ImageBuild {
  /** The user's image, to which the build adds Serf. Default: the build is not that of a workload's members. */
  readonly workloadImage?: string | undefined;
}

/** Builds any image. A Dockerfile cannot read what its base image runs, so that of a workload is told. */
export async function buildMemberImage(
  engine: Engine,
  { workloadImage, ...build }: MemberImageBuild,
): Promise<void> {
  if (workloadImage === undefined) {
    await buildImage(engine, build);
    return;
  }
  const image = await findImage(engine, workloadImage);
  if (image === undefined) {
    throw new Error(
      `${build.setting!} needs the image ${workloadImage}, which was just removed; run \`up\` again.`,
    );
  }
  const { Entrypoint, Cmd, StopSignal, User, Volumes, OnBuild } = image.Config;
  const buildFrom = (base: string) => {
    const buildArgs = {
      ...build.buildArgs,
      WORKLOAD_IMAGE: base,
      WORKLOAD_PROGRAM: JSON.stringify({ Entrypoint, Cmd, StopSignal }),
      WORKLOAD_USER: User || "0",
    };
    return buildImage(engine, { ...build, buildArgs });
  };
  if (OnBuild?.length) await withoutTriggers(engine, image.Id, build, buildFrom);
  else await buildFrom(workloadImage);
  const volumes = Object.keys(Volumes ?? {});
  if (volumes.length === 0) return;
  printNote(
    `The image of ${build.setting!} keeps data in ${onOneLine(volumes.join(", "))}, but a workload loses all its files ` +
      "when its member is replaced. If that data matters, use `app`, which has volumes.",
  );
}

/**
 * Runs `work` with a temporary copy of an image that lacks its `ONBUILD` lines. `FROM` would run those on the project's
 * folder, and no builder has an option against that. An image that is committed from a container does not inherit them.
 */
async function withoutTriggers(
  engine: Engine,
  image: string,
  { image: built, labels }: ImageBuild,
  work: (copy: string) => Promise<void>,
): Promise<void> {
  // With the stack's repository and labels, a copy that an interruption leaves is removed with the stack.
  const copy = `${built}-base`;
  // The container never runs. It has no role, because the members' image inherits its labels.
  const spec = { Image: image, Entrypoint: [memberProgram], Labels: labels };
  await withContainer(engine, spec, (container) => {
    const path = `/commit?${query({ container, repo: copy })}`;
    return engine.client.request({ method: "POST", path, body: {}, timeout: 300_000 });
  });
  try {
    await work(copy);
  } finally {
    await requestIgnoringGone(engine, { method: "DELETE", path: `/images/${copy}` });
  }
}
