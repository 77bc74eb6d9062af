import type * as pulumi from "@pulumi/pulumi";
import { appsLayer } from "../../../components/apps/appsLayer.ts";
import { declareBase } from "../../../components/cluster/base.ts";
import { declareImages } from "../../../components/cluster/images.ts";
import { Joiners, type JoinersArgs } from "../../../components/cluster/joiners.ts";
import { joinHost } from "../../../components/cluster/joinHost.ts";
import { Seed } from "../../../components/cluster/seed.ts";
import type { DeclaredMembers } from "../../../components/cluster/topology.ts";
import { stackProgram } from "../../../components/program.ts";

export interface Edits {
  readonly args?: Partial<Pick<JoinersArgs, "count" | "image">>;
  readonly seedOptions?: pulumi.ComponentResourceOptions;
  readonly joinersOptions?: (seed: Seed) => pulumi.ComponentResourceOptions;
  /** Runs before the `return`, and returns more keys for it. */
  readonly atEnd?: (declared: DeclaredMembers, args: JoinersArgs) => object;
}

/** index.ts, as a user has edited it. */
export function editedProgram(edits: Edits) {
  return stackProgram(appsLayer, (plan) => {
    const images = declareImages(plan);
    const { image = images.memberImage, count = plan.settings.joiners } = edits.args ?? {};
    const base = declareBase(plan, images);
    const seed = new Seed("seed", { image, base }, edits.seedOptions);
    const args = { image, base, count, joinAddress: seed.ip };
    const joiners = new Joiners("joiners", args, edits.joinersOptions?.(seed));
    const host = joinHost("host", { base, joinAddress: seed.endpoint, after: joiners });
    const declared = { base, seed, joiners, host };
    return { ...declared, ...edits.atEnd?.(declared, args) };
  });
}
