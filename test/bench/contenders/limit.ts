import { clientEngine } from "../../../lib/docker/engine.ts";
import { gossipPort as innerPort } from "../../../lib/serf/config.ts";
import { stopGrace } from "../../../lib/serf/stop.ts";
import { withWriter, writeConfigVolume } from "../../../lib/cluster/containers/configVolume.ts";
import { engineMounts, engineContainer } from "../../../lib/cluster/containers/description.ts";
import { query } from "../../../lib/docker/api.ts";
import { mapParallel } from "../../../lib/system/run.ts";
import { type Agent, agents, configFiles } from "../support/agents.ts";
import { commandTimeout } from "../support/child.ts";
import type { Contender } from "../support/contender.ts";
import { benchLabel, type Cluster, gossipPort, keptImage } from "../support/place.ts";
import { interrupted } from "../support/run.ts";

const labels = { [benchLabel]: "1" };

/** Stopping is mostly waiting for the agents to leave, so many can be stopped at once. */
const stopsAtOnce = 32;

/**
 * The engine's own limit: creates the same containers as our stack directly through the engine's HTTP API.
 *
 * @param atOnce how many containers are created, and later started, at the same time.
 */
export function limit(atOnce: number): Contender {
  return {
    name: "limit",
    prepare: (cluster) => {
      const wanted = agents(cluster);
      return Promise.resolve({
        up: async () => {
          const before = process.cpuUsage();
          await makeNetwork(cluster);
          await createVolumes(cluster);
          // Create all before starting the first, which is faster: running agents use CPU time.
          await mapParallel(wanted, atOnce, (agent) => make(agent, cluster));
          await mapParallel(wanted, atOnce, start);
          const { user, system } = process.cpuUsage(before);
          return (user + system) / 1e6;
        },
        destroy: async () => {
          await mapParallel(wanted, stopsAtOnce, async ({ name }) => {
            const path = `/containers/${name}/stop?t=${stopGrace}`;
            await clientEngine().client.request({ method: "POST", path, timeout: commandTimeout });
            await clientEngine().client.request({
              method: "DELETE",
              path: `/containers/${name}?v=1`,
            });
          });
          await clientEngine().client.request({
            method: "DELETE",
            path: `/networks/${cluster.prefix}`,
          });
          for (const volume of Object.values(volumesOf(cluster))) {
            await clientEngine().client.request({ method: "DELETE", path: `/volumes/${volume}` });
          }
        },
      });
    },
  };
}

function volumesOf({ prefix }: Cluster) {
  return { config: `${prefix}-config`, data: `${prefix}-data` };
}

async function makeNetwork({ prefix, subnet }: Cluster): Promise<void> {
  const range = { Subnet: subnet.cidr, Gateway: subnet.gateway, IPRange: subnet.dynamicRange };
  const body = { Name: prefix, Driver: "bridge", IPAM: { Config: [range] }, Labels: labels };
  await clientEngine().client.request({ method: "POST", path: "/networks/create", body });
}

async function createVolumes(cluster: Cluster): Promise<void> {
  const volumes = volumesOf(cluster);
  for (const volume of Object.values(volumes)) {
    const body = { Name: volume, Labels: labels };
    await clientEngine().client.request({ method: "POST", path: "/volumes/create", body });
  }
  await withWriter(clientEngine(), { image: keptImage, volumes, labels }, (writer) =>
    writeConfigVolume(clientEngine(), writer, configFiles(cluster)),
  );
}

async function make(agent: Agent, cluster: Cluster): Promise<void> {
  interrupted.throwIfAborted();
  const published = [{ HostIp: "127.0.0.1", HostPort: String(gossipPort) }];
  const ports = { [`${innerPort}/tcp`]: published, [`${innerPort}/udp`]: published };
  const container = engineContainer(agent.container, labels);
  const endpoint = { IPAMConfig: { IPv4Address: agent.address } };
  const body = {
    ...container,
    HostConfig: {
      ...container.HostConfig,
      NetworkMode: cluster.prefix,
      RestartPolicy: { Name: agent.container.restartPolicy },
      Mounts: engineMounts(volumesOf(cluster)),
      ...(agent.isSeed && { PortBindings: ports }),
    },
    NetworkingConfig: { EndpointsConfig: { [cluster.prefix]: endpoint } },
  };
  await clientEngine().client.request({
    method: "POST",
    path: `/containers/create?${query({ name: agent.name })}`,
    body,
  });
}

async function start({ name }: Agent): Promise<void> {
  interrupted.throwIfAborted();
  const path = `/containers/${name}/start`;
  await clientEngine().client.request({ method: "POST", path, timeout: commandTimeout });
}
