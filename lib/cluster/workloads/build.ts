import type { Engine } from "../../docker/engine.ts";
import { buildImage, type ImageBuild } from "../../docker/images/build.ts";
import { findImage } from "../../docker/images/pull.ts";
import { onOneLine, printNote } from "../../host/printable.ts";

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
  const { Entrypoint, Cmd, StopSignal, User, Volumes } = image.Config;
  const buildArgs = {
    ...build.buildArgs,
    WORKLOAD_IMAGE: workloadImage,
    WORKLOAD_PROGRAM: JSON.stringify({ Entrypoint, Cmd, StopSignal }),
    WORKLOAD_USER: User || "0",
  };
  await buildImage(engine, { ...build, buildArgs });
  const volumes = Object.keys(Volumes ?? {});
  if (volumes.length === 0) return;
  printNote(
    `The image of ${build.setting!} keeps data in ${onOneLine(volumes.join(", "))}, but a workload loses all its files ` +
      "when its member is replaced. If that data matters, use `app`, which has volumes.",
  );
}
