import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { pulledMark } from "../../lib/apps/recorded.ts";
import { plannedTriggers, readSavedPlan } from "../../lib/apps/savedPlan.ts";
import { type ResolvedTag, resolveTag, stableId } from "../../lib/apps/tags.ts";
import { engineLabel, groupLabel } from "../../lib/naming/labels.ts";
import { nameOn } from "../../lib/naming/names.ts";
import { unknownText } from "../../lib/naming/resourceTypes.ts";
import { engineEnvironment } from "../../lib/docker/host.ts";
import { onEngine } from "../../lib/docker/scope.ts";
import { pulumiCommand } from "../../lib/host/pulumiCommand.ts";
import { loginFor, loginVariable } from "../../lib/docker/images/logins.ts";
import type { StackEngine } from "../cluster/engines.ts";
import { throwInputError } from "../stack/inputError.ts";
import type { StackPlan } from "../stack/plan.ts";
import { runProgram } from "../stack/runProgram.ts";
import { isReadOnlyRun } from "../stack/runMode.ts";

export type ImageEngine = Pick<StackEngine, "named" | "link">;

interface WantedImage {
  readonly group: string;
  /** Its name with a tag or a digest. */
  readonly image: string;
  /** Whether a tag that has moved since the last `up` is a new version. */
  readonly followsTag: boolean;
}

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
  { generations, cluster }: StackPlan,
  { group, image, followsTag }: WantedImage,
  { named, link }: ImageEngine,
  parent: pulumi.Resource,
): PulledImage {
  const resourceName = nameOn(named, name);
  const input = { image, setting: `groups.${group}.app.image` };
  const login = loginFor(image, cluster.logins ?? []);
  const recorded = generations.recorded.appImages.get(
    resourceName.slice(cluster.resourcePrefix.length),
  );
  const resolve = async (): Promise<ResolvedTag> => {
    if (recorded === undefined || generations.isOffline)
      return { triggers: recorded?.triggers ?? [] };
    const { planFile } = pulumiCommand();
    const savedPlan = planFile === undefined ? undefined : readSavedPlan(planFile);
    const planned = plannedTriggers(savedPlan, resourceName, recorded.triggers);
    const mayPull = !isReadOnlyRun();
    return await resolveTag({ ...input, recorded, login, followsTag, planned, mayPull });
  };
  const resolved = onEngine(named, resolve).catch(throwInputError);

  const environment = {
    ...(named && engineEnvironment(named)),
    ...(login && { [loginVariable]: pulumi.secret(JSON.stringify(login)) }),
  };
  const hasEnvironment = Object.keys(environment).length > 0;
  const run = { create: "imagePull", input, ...(hasEnvironment && { environment }) };
  const puller = runProgram(`${resourceName}-pull`, run, { parent });
  const triggers = resolved.then(({ triggers }) => triggers);
  const resource = new docker.RemoteImage(
    resourceName,
    {
      name: image,
      keepLocally: true,
      // An image that another resource provides may or may not turn out to have moved; a saved plan has to allow both.
      pullTriggers:
        image === unknownText
          ? unknownList
          : triggers.then((all) => (all.length > 0 ? [...all] : undefined)),
    },
    { parent, provider: link.providers.docker, dependsOn: puller },
  );
  const deployed = [...generations.recorded.apps.values()].find(
    ({ labels }) => labels.get(groupLabel) === group && labels.get(engineLabel) === named?.name,
  );
  return {
    id: resource.imageId.apply(async (found) => {
      const id = (await resolved).reviewed?.id ?? found;
      return generations.isOffline
        ? id
        : await onEngine(named, () => stableId(id, deployed?.image));
    }),
    repoDigest: resource.repoDigest.apply(
      async (digest) => (await resolved).reviewed?.repoDigest ?? digest,
    ),
    // States from before the command printed it have nothing there.
    isPulled: pulumi
      .all([puller.stdout, triggers])
      .apply(([printed, all]) => (all.length > 0 ? all.includes(pulledMark) : printed === "true")),
  };
}
