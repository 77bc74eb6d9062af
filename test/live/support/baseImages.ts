/** The base images that the setup has provided: the pinned ones, or their fallbacks if no registry is reachable. */
import { pinnedImage } from "../../../cli/setup/parts/baseImages.ts";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { buildImage } from "../../../lib/docker/images/build.ts";
import { defaultSerfVersion, programBuild } from "../../../lib/serf/image.ts";

export async function busyboxImage(): Promise<string> {
  const { env } = await toolchain(clientEngine());
  return env["SERF_RUNTIME_IMAGE"] ?? pinnedImage("docker", "RUNTIME_IMAGE");
}

export async function haproxyImage(): Promise<string> {
  const { env } = await toolchain(clientEngine(), { haproxy: true });
  return env["SERF_HAPROXY_IMAGE"] ?? pinnedImage("docker/balancer", "HAPROXY_IMAGE");
}

/** The official busybox is linked dynamically, and needs these folders. The fallback is static, and lacks them. */
export const busyboxLibraries = ["/lib", "/lib64"];

/** After a first stage with busybox, the steps of an image without a shell, whose entrypoint is `/busybox`. */
export const bareImageSteps = [
  "RUN mkdir /bare && cp /bin/busybox /bare",
  ...busyboxLibraries.map((folder) => `RUN [ ! -e ${folder} ] || cp -a ${folder} /bare`),
  "FROM scratch",
  "COPY --from=0 /bare /",
  'ENTRYPOINT ["/busybox"]',
];

/** Builds the image of one of the project's Go programs, as a default stack does. */
export async function buildProgram(
  program: Parameters<typeof programBuild>[0],
  image: string,
  args: Readonly<Record<string, string>> = {},
): Promise<void> {
  const builderImage = (await toolchain(clientEngine())).env["SERF_BUILDER_IMAGE"];
  const choice = { serfVersion: defaultSerfVersion, builderImage, runtimeImage: undefined };
  await buildImage(clientEngine(), {
    ...programBuild(program, "", choice, args),
    image,
    labels: {},
  });
}
