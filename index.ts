import { refuseDataLoss } from "./components/apps/instanceData.ts";
import { declareApps } from "./components/apps/release.ts";
import { ClusterNetwork } from "./components/cluster/clusterNetwork.ts";
import { ClusterSecrets } from "./components/cluster/clusterSecrets.ts";
import { declareImages } from "./components/cluster/images.ts";
import { declareEngines, declareLease } from "./components/cluster/engines.ts";
import { declareConvergence } from "./components/cluster/convergence.ts";
import { declareHostAgent } from "./components/cluster/hostAgentArgs.ts";
import { Joiners } from "./components/cluster/joiners.ts";
import {
  joinerArgs,
  joinersOptions,
  seedArgs,
  seedOptions,
} from "./components/cluster/memberArgs.ts";
import { Seed } from "./components/cluster/seed.ts";
import { memberOutput, type StackOutputs } from "./components/stack/outputs.ts";
import { after } from "./components/stack/plan.ts";
import { declareCleanup, declareProtection } from "./components/cluster/protection.ts";
import { stackProgram } from "./components/stack/stackProgram.ts";
import { declareServices } from "./components/swarm/declareServices.ts";

/**
 * A cluster: the image, the seed, the joiners, which join the seed's address, the agent of the host, which joins the seed's
 * published port, and the wait until all are alive. Pulumi runs it as the stack; `SerfCluster` has it declared in other
 * programs.
 */
export default stackProgram((plan) => {
  const { agents, change, nameOf, settings } = plan;
  refuseDataLoss(plan);
  const images = declareImages(plan);
  const secrets = new ClusterSecrets(plan);
  if (settings.swarm === "services") return declareServices(plan, images, secrets);

  // Both come before the network, so that a destroy deletes them last.
  const lease = declareLease(plan);
  const cleanup = declareCleanup(plan);
  const network = new ClusterNetwork(plan, after(plan, lease, cleanup));
  const engines = declareEngines(plan, images, secrets, network);

  // With `join: gateway` the roles are swapped: the host's agent comes first, and the containers join it.
  const firstHost = agents.isHostFirst
    ? declareHostAgent(plan, engines, { joinAddress: agents.gateway, secrets })
    : undefined;
  const seed = new Seed(
    nameOf("seed"),
    seedArgs(plan, engines),
    seedOptions(plan, engines, firstHost),
  );
  const joiners = new Joiners(
    nameOf("joiners"),
    {
      count: agents.joiners.length,
      joinAddress: { ip: seed.ip, dns: seed.memberName, gateway: agents.gateway }[settings.join],
      joiner: (index) => joinerArgs(plan, engines, index),
      groups: agents.joinerGroups,
      engines,
    },
    joinersOptions(plan, engines, firstHost),
  );
  const host =
    firstHost ?? declareHostAgent(plan, engines, { joinAddress: seed.endpoint, secrets, joiners });
  const gate = declareConvergence(plan, engines, seed, joiners, host);

  const apps = declareApps(plan, images, engines, gate.formed);
  const storages = engines.map(({ storage }) => storage);
  const others = [secrets, lease, network, ...storages, ...gate.resources];
  declareProtection(plan, [...images.all, ...others, ...apps.resources]);

  const [hostAgent] = agents.hosts;
  const outputs: StackOutputs = {
    image: images.main.id,
    seed: { name: seed.memberName, ip: seed.ip, endpoint: seed.endpoint },
    joiners: agents.joiners.map(memberOutput),
    host: hostAgent ? { name: hostAgent.name, address: hostAgent.address } : null,
    members: gate.members,
  };
  const isDone = Promise.all([change?.run(), apps.isReleased]);
  return { outputs, network: network.networkName, isDone };
});
