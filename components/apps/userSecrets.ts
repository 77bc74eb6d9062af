import * as pulumi from "@pulumi/pulumi";
import { usedSecrets } from "../../lib/apps/plan/swarmObjects.ts";
import { declareSecret, type SwarmSecret } from "../swarm/files.ts";
import type { AppsPlan } from "./layer.ts";

/** The entries of the setting `secrets` that apps and the balancer use, as Swarm secrets. */
export class UserSecrets extends pulumi.ComponentResource {
  readonly byName: ReadonlyMap<string, SwarmSecret>;

  constructor(name: string, { settings, labels }: AppsPlan, opts: pulumi.ComponentResourceOptions) {
    super("serf:swarm:UserSecrets", name, {}, opts);

    this.byName = new Map(
      usedSecrets(settings).map((key) => [
        key,
        declareSecret(`${name}-${key}`, settings.secrets[key]!, labels, this),
      ]),
    );
    this.registerOutputs();
  }
}
