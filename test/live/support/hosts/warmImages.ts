/**
 * Base images for the engines of simulated hosts. Without them each engine would make its own, and then compile Serf and
 * the project's Go programs from nothing, which takes many minutes.
 */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { goPrograms } from "../../../../cli/development/goPrograms.ts";
import { toolchain } from "../../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { buildImage } from "../../../../lib/docker/images/build.ts";
import { fallbackImages } from "../../../../lib/docker/images/fallbackImages.ts";
import { buildArgsOf, defaultSerfVersion } from "../../../../lib/serf/image.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage, haproxyImage } from "../baseImages.ts";
import { madeOnce } from "../run/once.ts";

/** Milliseconds to save or load the images. */
const timeout = 600_000;

/** The images' names in the archive. They are not the fallback images' own, which this machine's engine may use. */
const inArchive = (kind: string) => `serf-e2e-warm:${kind}`;

/** Gives an engine the fallback images, with a builder that has everything compiled in Go's caches. */
export async function loadWarmImages(
  dockerThere: (args: readonly string[], timeout: number) => Promise<string>,
): Promise<void> {
  const folder = await madeOnce("warm-images", saveImages);
  await dockerThere(["load", "--input", join(folder, "images.tar")], timeout);
  for (const [kind, name] of Object.entries(fallbackImages)) {
    await dockerThere(["tag", inArchive(kind), name], timeout);
  }
}

async function saveImages(folder: string): Promise<void> {
  await buildWarmBuilder(inArchive("builderImage"), join(folder, "context"));
  await docker(["tag", await busyboxImage(), inArchive("runtimeImage")]);
  await docker(["tag", await haproxyImage(), inArchive("haproxyImage")]);
  const images = Object.keys(fallbackImages).map(inArchive);
  await docker(["save", "--output", join(folder, "images.tar"), ...images], timeout);
}

async function buildWarmBuilder(image: string, context: string): Promise<void> {
  const { env } = await toolchain(clientEngine());
  const buildArgs = buildArgsOf({
    serfVersion: defaultSerfVersion,
    builderImage: env["SERF_BUILDER_IMAGE"],
    runtimeImage: undefined,
  });
  const dockerfile = readFileSync("docker/Dockerfile", "utf8");
  const steps = [dockerfile.slice(0, dockerfile.indexOf("COPY member"))];
  cpSync("docker", context, { recursive: true });
  // With `-trimpath`, as in the programs' Dockerfiles, the cache does not depend on the folder.
  steps.push(
    "COPY . /warm/docker",
    ...goPrograms().map(
      (program) => `RUN cd /warm/${program} && go build -trimpath -o /dev/null .`,
    ),
  );
  writeFileSync(join(context, "Dockerfile"), steps.join("\n"));
  await buildImage(clientEngine(), { image, context, buildArgs, labels: {} });
}
