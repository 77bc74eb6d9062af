import { resolve } from "node:path";
import { runChild } from "../../support/child.ts";
import { type AppContender, only, running } from "../contender.ts";
import { balancerPort, prefix, type Version, webImage } from "../place.ts";

const folder = resolve(import.meta.dirname, "../dns");

/**
 * Docker Compose, with a HAProxy that finds the instances by the engine's DNS server.
 *
 * @param program the path of the built docker-compose.
 */
export function compose(program: string, haproxyImage: string): AppContender {
  const call = (count: number, version: Version, ...args: string[]) =>
    runChild([program, `--project-name=${prefix}`, "--progress=quiet", ...args], {
      cwd: folder,
      env: {
        ...process.env,
        COUNT: String(count),
        WEB_IMAGE: webImage(version),
        HAPROXY_IMAGE: haproxyImage,
        PORT: String(balancerPort),
      },
    });
  const service = (name: string) => [
    `com.docker.compose.project=${prefix}`,
    `com.docker.compose.service=${name}`,
  ];
  return {
    name: "Compose",
    deploy: (count, version) =>
      call(count, version, "up", "--detach", "--wait", "--wait-timeout=30"),
    instances: () => running(...service("web")),
    balancer: () => only(...service("balancer")),
    renewBalancer: () =>
      call(3, "first", "up", "--detach", "--wait", "--no-deps", "--force-recreate", "balancer"),
    remove: () => call(1, "first", "down", "--timeout=2"),
  };
}
