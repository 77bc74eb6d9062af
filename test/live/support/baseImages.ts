/** The base images that the setup has provided: the pinned ones, or their fallbacks if no registry is reachable. */
import { pinnedImage } from "../../../cli/setup/parts/baseImages.ts";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";

export async function busyboxImage(): Promise<string> {
  const { env } = await toolchain(clientEngine());
  return env["SERF_RUNTIME_IMAGE"] ?? pinnedImage("docker", "RUNTIME_IMAGE");
}

export async function haproxyImage(): Promise<string> {
  const { env } = await toolchain(clientEngine(), { haproxy: true });
  return (
    env["SERF_HAPROXY_IMAGE"] ?? pinnedImage("components/apps/images/balancer", "HAPROXY_IMAGE")
  );
}
