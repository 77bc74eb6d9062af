import { resolve } from "node:path";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { runChild } from "../../support/child.ts";
import {
  type AppContender,
  type Deployment,
  existing,
  running,
  stopAndRemove,
} from "../contender.ts";
import { balancerPort, prefix, type Version, webImage } from "../names.ts";
import type { PeerBalancer } from "../peerBalancer.ts";

/** Milliseconds until HAProxy has noticed that an instance drains: one check interval, and a margin. */
const drainDelay = 750;

/**
 * Docker Compose with the rolling update that its users script: add the new containers, wait until they are healthy,
 * drain the old containers and stop them.
 *
 * @param program the path of the built docker-compose.
 */
export function compose(program: string, haproxy: PeerBalancer): AppContender {
  const call = (version: Version, ...args: string[]) =>
    runChild([program, `--project-name=${prefix}`, "--progress=quiet", ...args], {
      cwd: resolve(import.meta.dirname, ".."),
      env: {
        ...process.env,
        WEB_IMAGE: webImage(version),
        HAPROXY_IMAGE: haproxy.image,
        HAPROXY_CONFIG: haproxy.dnsConfigFile,
        PORT: String(balancerPort),
      },
    });
  const up = (version: Version, ...args: string[]) =>
    call(version, "up", "--detach", "--wait", "--wait-timeout=15", ...args);
  const labelsOf = (service: string) => [
    `com.docker.compose.project=${prefix}`,
    `com.docker.compose.service=${service}`,
  ];
  const balancers = () => running(...labelsOf("balancer"));
  const deployedVersions = new Map<string, Version>();

  async function deploy({ app, count, version }: Deployment): Promise<void> {
    const before = await existing(...labelsOf(app));
    const isUpdate = deployedVersions.get(app) !== version;
    const obsolete = isUpdate ? before : before.slice(count);
    if (deployedVersions.size === 0) await up(version, "balancer");
    try {
      await up(version, "--no-recreate", `--scale=${app}=${obsolete.length + count}`, app);
    } catch (error) {
      const added = (await existing(...labelsOf(app))).filter((id) => !before.includes(id));
      await stopAndRemove(added);
      throw error;
    }
    deployedVersions.set(app, version);
    await drain(obsolete);
    await stopAndRemove(obsolete);
  }

  return {
    name: "Compose",
    deploy,
    instances: () => running(...labelsOf("web")),
    balancers,
    replaceBalancers: () => up("first", "--force-recreate", "balancer"),
    remove: () => call("first", "down", "--timeout=2"),
  };
}

/** Makes the instances' health checks tell HAProxy to send no new requests; see `server/main.go`. */
async function drain(ids: readonly string[]): Promise<void> {
  if (ids.length === 0) return;
  await Promise.all(ids.map((id) => docker(["exec", "--user=0", id, "touch", "/tmp/drain"])));
  await pause(drainDelay);
}
