import { appsLayer } from "../../../components/apps/appsLayer.ts";
import { declareBase } from "../../../components/cluster/base.ts";
import { declareImages } from "../../../components/cluster/images.ts";
import { Joiners } from "../../../components/cluster/joiners.ts";
import { joinHost } from "../../../components/cluster/joinHost.ts";
import { Seed } from "../../../components/cluster/seed.ts";
import { stackProgram } from "../../../components/program.ts";

// `stackProgram` reads the settings and inspects Docker, and then calls this with its plan. `appsLayer` adds apps.
// Your own resources belong in here too: see docs/reference/pulumi.md.
export default stackProgram(appsLayer, (plan) => {
  const images = declareImages(plan);
  const image = images.memberImage;
  const base = declareBase(plan, images); // network, volumes and keys
  const count = plan.settings.joiners; // beside those in the setting `groups`

  const seed = new Seed("seed", { image, base });
  const joiners = new Joiners("joiners", { image, base, count, joinAddress: seed.ip });
  const host = joinHost("host", { base, joinAddress: seed.endpoint, after: joiners }); // a command resource

  return { base, seed, joiners, host, outputs: {} };
});
