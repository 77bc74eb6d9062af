import { docker } from "../../../support/docker.ts";
import { runChild } from "../../support/child.ts";
import { benchLabel } from "../../support/place.ts";
import {
  type AppContender,
  type Deployment,
  existing,
  running,
  stopAndRemove,
} from "../contender.ts";
import { checkPath, prefix, webImage, webPort } from "../names.ts";
import { balancerLabel, type PeerBalancer, startBalancer } from "../peerBalancer.ts";

const label = `${benchLabel}=1`;

/**
 * Swarm services whose new tasks must be healthy before the old ones stop. Swarm's own balancer needs IP_VS in the
 * kernel, so HAProxy is a plain container that discovers the tasks through Docker's DNS server.
 *
 * The Docker engine forms its own Swarm, unless it is in one, and leaves it afterwards.
 */
export function swarm(haproxy: PeerBalancer): AppContender {
  const startHaproxy = () =>
    startBalancer(
      `--volume=${haproxy.dnsConfigFile}:/etc/haproxy.cfg:ro`,
      ...["--entrypoint=haproxy", haproxy.image, "-W", "-db", "-f", "/etc/haproxy.cfg"],
    );
  const services = new Set<string>();
  return {
    name: "Swarm",
    deploy: async (deployment) => {
      const service = `${prefix}-${deployment.app}`;
      if (services.has(service)) return updateService(service, deployment);
      if (services.size === 0) {
        await joinSwarm();
        const options = ["--driver=overlay", "--attachable", `--label=${label}`];
        await docker(["network", "create", ...options, prefix]);
        await startHaproxy();
      }
      await createService(service, deployment);
      services.add(service);
    },
    instances: () => running(`com.docker.swarm.service.name=${prefix}-web`),
    balancers: () => running(balancerLabel),
    replaceBalancers: async () => {
      await stopAndRemove(await existing(balancerLabel));
      await startHaproxy();
    },
    remove: async () => {
      await stopAndRemove(await existing(balancerLabel));
      for (const service of services) await docker(["service", "rm", service]);
      await leaveSwarm();
    },
  };
}

async function createService(service: string, { app, count, version }: Deployment): Promise<void> {
  const check = `wget -q -O /dev/null http://localhost:${webPort}${checkPath}`;
  await runChild([
    ...["docker", "service", "create", `--name=${service}`, `--replicas=${count}`],
    ...[`--network=name=${prefix},alias=${app}`, "--endpoint-mode=dnsrr", "--no-resolve-image"],
    ...[`--health-cmd=${check}`, "--health-interval=1s", `--container-label=${label}`],
    // All tasks at once, as with the other contenders.
    ...["--update-order=start-first", "--update-parallelism=0", "--update-failure-action=rollback"],
    ...["--rollback-order=start-first", "--rollback-parallelism=0", "--restart-delay=0s"],
    webImage(version),
  ]);
}

async function updateService(service: string, { count, version }: Deployment): Promise<void> {
  const change = [`--image=${webImage(version)}`, `--replicas=${count}`, "--no-resolve-image"];
  const { output } = await runChild(["docker", "service", "update", ...change, service]);
  // Older clients exit with 0 after a rollback.
  if (output.includes("rollback")) throw new Error(`${service} was rolled back`);
}

/** Does nothing if the engine is in a Swarm already. */
async function joinSwarm(): Promise<void> {
  if ((await ofSwarm("LocalNodeState")) !== "inactive") return;
  await docker(["swarm", "init", "--advertise-addr=127.0.0.1"], 60_000);
  // A killed run leaves its Swarm behind; the next run recognizes it by this.
  await docker(["node", "update", `--label-add=${label}`, await ofSwarm("NodeID")]);
}

/** Removes the Swarm that a contender created, with its services and networks. */
export async function leaveSwarm(): Promise<void> {
  if ((await ofSwarm("LocalNodeState")) !== "active") return;
  const format = `{{index .Spec.Labels "${benchLabel}"}}`;
  const mark = await docker(["node", "inspect", await ofSwarm("NodeID"), "--format", format]);
  if (mark.trim() === "1") await docker(["swarm", "leave", "--force"], 60_000);
}

async function ofSwarm(fact: "LocalNodeState" | "NodeID"): Promise<string> {
  return (await docker(["info", "--format", `{{.Swarm.${fact}}}`])).trim();
}
