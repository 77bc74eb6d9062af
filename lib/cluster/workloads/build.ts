import { query } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { engineArchitecture } from "../../docker/images/architecture.ts";
import { buildImage, type ImageBuild } from "../../docker/images/build.ts";
import { digestsOf, findImage } from "../../docker/images/pull.ts";
import type { UsedImage } from "../../docker/images/runningImage.ts";
import { requestIgnoringGone } from "../../docker/requests.ts";
import { withContainer } from "../../docker/temporary.ts";
import { baseImageLabel, roleLabel } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";

export interface MemberImageBuild extends ImageBuild {
  /** The user's image, to which the build adds Serf. Default: the build is not that of a workload's members. */
  readonly workloadImage?: string | undefined;
  /** Its ID, since its tag may have moved. Default: the name counts, as it does if the engine lacks this ID. */
  readonly workloadImageId?: string | undefined;
}

/** Builds any image. A Dockerfile cannot read what its base image runs, so that of a workload is told. */
export async function buildMemberImage(
  engine: Engine,
  { workloadImage, workloadImageId: id, ...build }: MemberImageBuild,
): Promise<UsedImage | undefined> {
  if (workloadImage === undefined) {
    await buildImage(engine, build);
    return undefined;
  }
  const named = await findImage(engine, workloadImage);
  const image = (id === undefined ? undefined : await findImage(engine, id)) ?? named;
  if (image === undefined) {
    throw new Error(
      `${build.setting!} needs the image ${workloadImage}, which was just removed; run \`up\` again.`,
    );
  }
  const { Entrypoint, Cmd, StopSignal, Shell, Healthcheck, Volumes, User, OnBuild } = image.Config;
  const architecture = image.Architecture || (await engineArchitecture(engine));
  const used = { name: workloadImage, id: image.Id, digest: digestsOf(image, workloadImage)[0] };
  const labels = { ...build.labels, [baseImageLabel]: JSON.stringify(used) };
  const buildFrom = (base: string) => {
    const buildArgs = {
      ...build.buildArgs,
      WORKLOAD_IMAGE: base,
      WORKLOAD_PLATFORM: ["linux", architecture, image.Variant].filter(Boolean).join("/"),
      WORKLOAD_PROGRAM: JSON.stringify({
        Entrypoint,
        Cmd,
        StopSignal,
        Shell,
        Healthcheck,
        Volumes,
      }),
      WORKLOAD_USER: User || "0",
    };
    return buildImage(engine, { ...build, buildArgs, labels });
  };
  if (OnBuild?.length || image.Id !== named?.Id) await withCopy(engine, image.Id, build, buildFrom);
  else await buildFrom(workloadImage);
  return used;
}

/**
 * Runs `work` with a temporary copy of an image. The copy has a name, which BuildKit's `FROM` needs. It also lacks the
 * `ONBUILD` lines: `FROM` would run those on the project's folder, and no builder has an option against that. An image
 * that is committed from a container does not inherit them.
 */
async function withCopy(
  engine: Engine,
  image: string,
  { image: built, labels }: ImageBuild,
  work: (copy: string) => Promise<void>,
): Promise<void> {
  // With the stack's repository and labels, a copy that an interruption leaves is removed with the stack.
  const copy = `${built}-base`;
  // The container never runs. It has no role, because the members' image inherits its labels.
  const spec = {
    Image: image,
    Entrypoint: [memberProgram],
    Labels: { ...labels, [roleLabel]: undefined },
  };
  await withContainer(engine, spec, (container) => {
    const path = `/commit?${query({ container, repo: copy })}`;
    return engine.client.request({ method: "POST", path, body: {}, timeout: 300_000 });
  });
  try {
    await work(copy);
  } finally {
    // Docker would also remove the user's image if that has no tag.
    await requestIgnoringGone(engine, { method: "DELETE", path: `/images/${copy}?noprune=1` });
  }
}
