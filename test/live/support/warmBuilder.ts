import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { buildImage } from "../../../lib/docker/images/build.ts";
import { buildArgsOf, defaultSerfVersion } from "../../../lib/serf/image.ts";

export const warmBuilder = "serf-e2e-warm-builder:1";

/** The builder image with Serf in Go's caches, so that each engine does not compile it again. */
export async function provideWarmBuilder(context: string): Promise<string> {
  const { env } = await toolchain(clientEngine());
  const builderImage = env["SERF_BUILDER_IMAGE"];
  const buildArgs = buildArgsOf({
    serfVersion: defaultSerfVersion,
    builderImage,
    runtimeImage: undefined,
  });
  const dockerfile = readFileSync("docker/Dockerfile", "utf8");
  writeFileSync(
    join(context, "Dockerfile"),
    dockerfile.slice(0, dockerfile.indexOf("COPY member")),
  );
  await buildImage(clientEngine(), { image: warmBuilder, context, buildArgs, labels: {} });
  return warmBuilder;
}
