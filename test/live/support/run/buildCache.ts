import { toolchain } from "../../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { buildImage, type ImageBuild } from "../../../../lib/docker/images/build.ts";
import { imageNames } from "../../../../lib/docker/images/fallbackImages.ts";
import { defaultSerfVersion, programBuild, serfBuild } from "../../../../lib/serf/image.ts";
import { docker } from "../../../support/docker.ts";

/** The images stay on the engine, and tell the next run that it has nothing to build. */
const repository = "serf-e2e-cache";

/**
 * Builds the project's images, so that the stacks' builds find every step in the engine's cache. On a new engine
 * the Go programs take minutes to compile, which would count against the timeouts of the first tests.
 */
export async function fillBuildCache(images: "member" | "all"): Promise<void> {
  const engine = clientEngine();
  const { env } = await toolchain(engine, { haproxy: images === "all" });
  const haproxyImage = env["SERF_HAPROXY_IMAGE"];
  const choice = {
    serfVersion: defaultSerfVersion,
    builderImage: env["SERF_BUILDER_IMAGE"],
    runtimeImage: env["SERF_RUNTIME_IMAGE"],
  };
  const present = (await imageNames(engine)).filter((name) => name.startsWith(`${repository}:`));
  const provide = async (build: Omit<ImageBuild, "labels">) => {
    if (!present.includes(build.image)) await buildImage(engine, { ...build, labels: {} });
    return build.image;
  };
  const serf = await provide(serfBuild(repository, choice));
  if (images === "member") return;
  const balancerArgs = {
    SERF_IMAGE: serf,
    ...(haproxyImage !== undefined && { HAPROXY_IMAGE: haproxyImage }),
  };
  const others = await Promise.all([
    provide(programBuild("balancer", `${repository}:balancer`, choice, balancerArgs)),
    provide(programBuild("proxy", `${repository}:proxy`, choice)),
    provide(programBuild("scheduler", `${repository}:scheduler`, choice)),
  ]);
  const outdated = present.filter((image) => image !== serf && !others.includes(image));
  if (outdated.length > 0) await docker(["image", "rm", "--force", ...outdated]);
}
