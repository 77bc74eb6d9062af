import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { PulledImagePlan } from "../../lib/apps/plan/images.ts";
import { pulledMark } from "../../lib/apps/recorded.ts";
import { stableId } from "../../lib/apps/tags.ts";
import { engineEnvironment } from "../../lib/docker/host.ts";
import { loginVariable } from "../../lib/docker/images/logins.ts";
import { onEngine } from "../../lib/docker/scope.ts";
import { nameOn } from "../../lib/naming/names.ts";
import { unknownText } from "../../lib/naming/resourceTypes.ts";
import type { StackEngine } from "../cluster/engines.ts";
import { runProgram } from "../stack/runProgram.ts";

export type ImageEngine = Pick<StackEngine, "named" | "link">;

interface PulledImage {
  /** On the Docker engine. */
  readonly id: pulumi.Output<string>;
  /** `repository@digest`; empty if no registry has the image. */
  readonly repoDigest: pulumi.Output<string>;
  /** Whether the cluster has pulled it, and so may remove it. */
  readonly isPulled: pulumi.Output<boolean>;
}

/** Pulumi takes its marker for an unknown value of any type. */
const unknownList = unknownText as unknown as string[];

/** Declares an app's image on one engine. Pulumi looks at a tag again only if the image's `pullTriggers` change. */
export function declarePulledImage(
  name: string,
  { pull: input, login, tagOn }: PulledImagePlan,
  { named, link }: ImageEngine,
  parent: pulumi.Resource,
): PulledImage {
  const resourceName = nameOn(named, name);
  const { image } = input;
  const { triggers, reviewed, deployedId } = tagOn(named?.name);
  const environment = {
    ...(named && engineEnvironment(named)),
    ...(login && { [loginVariable]: pulumi.secret(JSON.stringify(login)) }),
  };
  const hasEnvironment = Object.keys(environment).length > 0;
  const run = { create: "imagePull", input, ...(hasEnvironment && { environment }) };
  const puller = runProgram(`${resourceName}-pull`, run, { parent });
  const knownTriggers = triggers.length > 0 ? [...triggers] : undefined;
  // An image that another resource provides may or may not turn out to have moved; a saved plan has to allow both.
  const pullTriggers = image === unknownText ? unknownList : knownTriggers;
  const resource = new docker.RemoteImage(
    resourceName,
    { name: image, keepLocally: true, ...(pullTriggers && { pullTriggers }) },
    { parent, provider: link.providers.docker, dependsOn: puller },
  );
  return {
    id: resource.imageId.apply((found) =>
      onEngine(named, () => stableId(reviewed?.id ?? found, deployedId)),
    ),
    repoDigest: resource.repoDigest.apply((digest) => reviewed?.repoDigest ?? digest),
    // In older states the command has printed nothing.
    isPulled: puller.stdout.apply((printed) =>
      triggers.length > 0 ? triggers.includes(pulledMark) : printed === "true",
    ),
  };
}
