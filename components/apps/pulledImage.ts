import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import { pulledMark, pullTriggers, type RecordedImage } from "../../lib/apps/recorded.ts";
import { plannedTriggers, readSavedPlan } from "../../lib/apps/savedPlan.ts";
import { nameOn } from "../../lib/cluster/names.ts";
import { unknownText } from "../../lib/cluster/resourceTypes.ts";
import { engineEnvironment } from "../../lib/engine/host.ts";
import { onEngine } from "../../lib/engine/scope.ts";
import { pulumiCommand } from "../../lib/host/pulumiCommand.ts";
import {
  currentImage,
  type EngineImage,
  findImage,
  type ImagePullInput,
  loginFor,
  loginVariable,
  pullImage,
  type RegistryLogin,
  repositoryOf,
} from "../../lib/image/pull.ts";
import type { StackEngine } from "../members/engines.ts";
import type { StackPlan } from "../stack/plan.ts";
import { runProgram } from "../stack/runProgram.ts";
import { changesNothing } from "../stack/unitTest.ts";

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
  { engineState, cluster }: StackPlan,
  { group, image, followsTag }: WantedImage,
  { named, link }: ImageEngine,
  parent: pulumi.Resource,
): PulledImage {
  const resourceName = nameOn(named, name);
  const input = { image, setting: `groups.${group}.app.image` };
  const login = loginFor(image, cluster.logins ?? []);
  const recorded = engineState.recorded.appImages.get(
    resourceName.slice(cluster.resourcePrefix.length),
  );
  const lookup = { input, login, resourceName, isOffline: engineState.isOffline, followsTag };
  const resolved = onEngine(named, () => resolveTag(recorded, lookup));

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
  return {
    id: resource.imageId.apply(async (id) => (await resolved).reviewed?.id ?? id),
    repoDigest: resource.repoDigest.apply(
      async (digest) => (await resolved).reviewed?.repoDigest ?? digest,
    ),
    // States from before the command printed it have nothing there.
    isPulled: pulumi
      .all([puller.stdout, triggers])
      .apply(([printed, all]) => (all.length > 0 ? all.includes(pulledMark) : printed === "true")),
  };
}

interface TagLookup {
  readonly input: ImagePullInput;
  readonly login: RegistryLogin | undefined;
  readonly resourceName: string;
  readonly isOffline: boolean;
  readonly followsTag: boolean;
}

interface ResolvedTag {
  readonly triggers: readonly string[];
  /** The image of a saved plan, if the tag has moved on since. */
  readonly reviewed?: { readonly id: string; readonly repoDigest: string };
}

/** Decides which image a tag stands for in this run: the one of the saved plan if there is one, else the latest. */
async function resolveTag(
  recorded: RecordedImage | undefined,
  { input, login, resourceName, isOffline, followsTag }: TagLookup,
): Promise<ResolvedTag> {
  if (recorded === undefined) return { triggers: [] };
  const { image } = input;
  const unchanged = { triggers: recorded.triggers };
  if (isOffline || image === unknownText) return unchanged;
  const isUpdate = !changesNothing();
  // Somebody may have removed it since, and Pulumi would go on with its ID.
  if (isUpdate && (await findImage(recorded.id)) === undefined) await pullImage(input, login);
  // A digest and an ID always name the same image.
  if (!followsTag || /@|^sha256:/.test(image)) return unchanged;

  const { planFile } = pulumiCommand();
  const planned =
    planFile && plannedTriggers(readSavedPlan(planFile), resourceName, recorded.triggers);
  if (!planned)
    return { triggers: pullTriggers(recorded, await currentImage(image, isUpdate, login)) };
  const hadMoved = !isDeepStrictEqual(planned, recorded.triggers);
  if (!isUpdate || (!hadMoved && image === recorded.name)) return { triggers: planned };
  const current = await currentImage(image, true, login);
  const [digest] = planned;
  if (!hadMoved || digest === undefined || current?.id === digest) return { triggers: planned };
  const repoDigest = `${repositoryOf(image)}@${digest}`;
  const { Id: id } =
    (await findImage(digest)) ?? (await pullByDigest({ ...input, image: repoDigest }, login));
  return { triggers: planned, reviewed: { id, repoDigest } };
}

async function pullByDigest(
  input: ImagePullInput,
  login: RegistryLogin | undefined,
): Promise<EngineImage> {
  await pullImage(input, login).catch((error: unknown) => {
    throw new pulumi.RunError(`The image of the saved plan is gone. ${(error as Error).message}`);
  });
  return (await findImage(input.image))!;
}
