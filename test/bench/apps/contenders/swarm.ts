import { resolve } from "node:path";
import { docker } from "../../../../lib/host/run.ts";
import { runChild } from "../../support/child.ts";
import { benchLabel } from "../../support/place.ts";
import { type AppContender, running } from "../contender.ts";
import { balancerPort, prefix, webImage, webPort } from "../place.ts";

const config = resolve(import.meta.dirname, "../dns/haproxy.cfg");
const service = `${prefix}-web`;
const balancer = `${prefix}-balancer`;
const label = `${benchLabel}=1`;

/**
 * A service of a Swarm whose new tasks start before the old ones are stopped, with a HAProxy that finds them by the
 * engine's DNS server. Swarm's own balancer needs IP_VS in the kernel.
 *
 * The engine becomes a Swarm of its own, unless it is in one, and leaves it again.
 */
export function swarm(haproxyImage: string): AppContender {
  const startBalancer = () =>
    docker([
      ...["run", "--detach", "--restart=always", `--name=${balancer}`, `--label=${label}`],
      ...[`--network=${prefix}`, `--publish=127.0.0.1:${balancerPort}:8080`],
      ...[`--volume=${config}:/etc/haproxy.cfg:ro`, "--entrypoint=haproxy", haproxyImage],
      ...["-W", "-db", "-f", "/etc/haproxy.cfg"],
    ]);
  return {
    name: "Swarm",
    deploy: async (count, version) => {
      const image = webImage(version);
      if ((await running(`com.docker.swarm.service.name=${service}`)).length > 0) {
        const change = [`--image=${image}`, `--replicas=${count}`, "--no-resolve-image"];
        // Its output says that the update was paused, the exit code does not.
        const { output } = await runChild(["docker", "service", "update", ...change, service]);
        if (output.includes("paused")) throw new Error(output);
        return;
      }
      await joinSwarm();
      const attachable = ["--driver=overlay", "--attachable", `--label=${label}`];
      await docker(["network", "create", ...attachable, prefix]);
      const check = `wget -q -O /dev/null http://localhost:${webPort}`;
      await runChild([
        ...["docker", "service", "create", `--name=${service}`, `--replicas=${count}`],
        ...[`--network=name=${prefix},alias=web`, "--endpoint-mode=dnsrr", "--no-resolve-image"],
        ...["--update-order=start-first", `--health-cmd=${check}`, "--health-interval=1s"],
        ...[`--container-label=${label}`, "--stop-grace-period=5s", image],
      ]);
      await startBalancer();
    },
    instances: () => running(`com.docker.swarm.service.name=${service}`),
    balancer: () => Promise.resolve(balancer),
    renewBalancer: async () => {
      await docker(["stop", balancer], 20_000);
      await docker(["rm", balancer]);
      await startBalancer();
    },
    remove: async () => {
      await docker(["rm", "--force", balancer]);
      const services = await docker(["service", "ls", "--quiet", `--filter=name=${service}`]);
      if (services !== "") await docker(["service", "rm", service]);
      await leaveSwarm();
    },
  };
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
