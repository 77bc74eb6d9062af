import { basename } from "node:path";
import { goPrograms } from "../../../../cli/development/goPrograms.ts";
import { toolchain } from "../../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { buildImage } from "../../../../lib/docker/images/build.ts";
import { hashBuild } from "../../../../lib/docker/images/buildContext.ts";
import { imageNames } from "../../../../lib/docker/images/fallbackImages.ts";
import { buildArgsOf, defaultSerfVersion } from "../../../../lib/serf/image.ts";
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
  const memberArgs = buildArgsOf({
    serfVersion: defaultSerfVersion,
    builderImage: env["SERF_BUILDER_IMAGE"],
    runtimeImage: env["SERF_RUNTIME_IMAGE"],
  });
  const baseArgs = {
    ...memberArgs,
    ...(haproxyImage !== undefined && { HAPROXY_IMAGE: haproxyImage }),
  };
  const present = (await imageNames(engine)).filter((name) => name.startsWith(`${repository}:`));
  const provide = async (context: string, buildArgs: Readonly<Record<string, string>>) => {
    const image = `${repository}:${basename(context)}-${hashBuild(context, buildArgs)}`;
    if (!present.includes(image))
      await buildImage(engine, { image, context, buildArgs, labels: {} });
    return image;
  };
  const serf = await provide("docker", memberArgs);
  if (images === "member") return;
  const contexts = goPrograms().filter((folder) => folder !== "docker/member");
  const others = await Promise.all(
    contexts.map((context) => provide(context, { ...baseArgs, SERF_IMAGE: serf })),
  );
  const outdated = present.filter((image) => image !== serf && !others.includes(image));
  if (outdated.length > 0) await docker(["image", "rm", "--force", ...outdated]);
}
