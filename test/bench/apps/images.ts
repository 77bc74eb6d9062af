import { resolve } from "node:path";
import { run } from "../../../lib/host/run.ts";
import { benchLabel, keptImage } from "../support/place.ts";
import { type Version, versions, webImage } from "./place.ts";

/** What each version adds to the web server of `examples/web`. */
const changes: Readonly<Record<Version, string>> = {
  first: "ENV GREETING=First",
  second: "ENV GREETING=Second",
  broken: String.raw`
USER root
RUN printf '#!/bin/sh\necho "there is no configuration" >&2\nexit 1\n' > /usr/local/bin/serve
USER 1000`,
};

/** The images of the peer whose web servers and balancer have agents of their own. */
export const handlerImages = {
  web: (version: Version) => `serf-benchmark-handler-web:${version}`,
  balancer: "serf-benchmark-handler-balancer",
};

/**
 * Builds the images that the contenders share, so that no measured deployment includes a build.
 *
 * @param runtimeImage the fallback for the base image of `examples/web`. Default: the image that its Dockerfile names.
 */
export async function buildWebImages(
  haproxyImage: string,
  runtimeImage: string | undefined,
): Promise<void> {
  const example = resolve(import.meta.dirname, "../../../examples/web");
  const base = runtimeImage === undefined ? {} : { RUNTIME_IMAGE: runtimeImage };
  await build("serf-benchmark-web:base", example, base);
  for (const version of versions) {
    await build(webImage(version), "-", {}, `FROM serf-benchmark-web:base\n${changes[version]}\n`);
  }
  const folder = resolve(import.meta.dirname, "handler");
  const args = { SERF_IMAGE: keptImage, HAPROXY_IMAGE: haproxyImage };
  for (const version of versions) {
    const ofVersion = { ...args, WEB_IMAGE: webImage(version) };
    await build(handlerImages.web(version), folder, ofVersion, "", "--target=web");
  }
  const ofBalancer = { ...args, WEB_IMAGE: webImage("first") };
  await build(handlerImages.balancer, folder, ofBalancer, "", "--target=balancer");
}

async function build(
  tag: string,
  context: string,
  args: Readonly<Record<string, string>>,
  input = "",
  ...options: readonly string[]
): Promise<void> {
  const given = Object.entries(args).map(([name, value]) => `--build-arg=${name}=${value}`);
  const command = ["build", "--quiet", `--label=${benchLabel}=1`, `--tag=${tag}`];
  await run("docker", [...command, ...given, ...options, context], { input, timeout: 300_000 });
}
