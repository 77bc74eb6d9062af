import { appsLayer } from "../../../components/apps/appsLayer.ts";
import { declareBase } from "../../../components/cluster/base.ts";
import { declareImages } from "../../../components/cluster/images.ts";
import { Joiners } from "../../../components/cluster/joiners.ts";
import { Seed } from "../../../components/cluster/seed.ts";
import { stackProgram } from "../../../components/program.ts";

/**
 * A Serf cluster: the image, the seed, the joiners, which join the seed's address, and the host agent, which joins
 * the seed's published port. Pulumi runs this as the stack; `SerfCluster` declares the same in other programs.
 */
export default stackProgram(appsLayer, (plan) => {
  const { nameOf, settings } = plan;
  const images = declareImages(plan);
  const image = images.memberImage;
  const base = declareBase(plan, images); // network, volumes and keys

  const seed = new Seed(nameOf("seed"), { image, base }, base.seedOptions);
  const joiners = new Joiners(
    nameOf("joiners"),
    {
      image,
      count: settings.joiners,
      groups: plan.agents.groups,
      joinAddress: base.configuredJoinAddress(seed) ?? seed.ip,
      base,
    },
    base.joinersOptions,
  );
  const host = base.joinHost(seed.endpoint, joiners); // a command resource

  return { images, base, seed, joiners, host };
});
