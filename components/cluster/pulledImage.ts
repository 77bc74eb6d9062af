import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { Engine } from "../../lib/docker/engine.ts";
import type { ImagePullInput } from "../../lib/docker/images/pull.ts";
import { pulledMark, type ResolvedTag, stableId } from "../../lib/docker/images/tags.ts";
import { loginVariable, type RegistryLogin } from "../../lib/docker/images/logins.ts";
import { storedVariables } from "../../lib/docker/storedEngines.ts";
import { perEngineName } from "../../lib/naming/names.ts";
import { unknownString } from "../../lib/naming/resourceTypes.ts";
import type { EngineLink } from "../planning/engine/engineLink.ts";
import { runScript } from "../runtime/runScript.ts";

export interface ImageEngine extends Engine {
  readonly link: EngineLink;
}

interface PulledImageArgs {
  readonly pull: ImagePullInput;
  /** Undefined if the docker client's login is used. */
  readonly login: RegistryLogin | undefined;
  /** What the tag resolves to on an engine, by the engine's name, and the ID of the image that containers have there. */
  readonly tagOn: (
    engine: string | undefined,
  ) => ResolvedTag & { readonly deployedId?: string | undefined };
}

interface PulledImage {
  readonly resource: pulumi.Resource;
  /** The image's ID on the Docker engine. */
  readonly id: pulumi.Output<string>;
  /** `repository@digest`; empty if no registry has the image. */
  readonly repoDigest: pulumi.Output<string>;
  /** Whether the cluster pulled the image, and so may remove it. */
  readonly isPulled: pulumi.Output<boolean>;
}

/** Pulumi accepts its unknown-value marker for any type. */
const unknownList = unknownString as unknown as string[];

/** Declares a user's image on one engine. Pulumi resolves a tag again only if the image's `pullTriggers` change. */
export function declarePulledImage(
  name: string,
  { pull: input, login, tagOn }: PulledImageArgs,
  engine: ImageEngine,
  parent: pulumi.Resource,
): PulledImage {
  const resourceName = perEngineName(engine, name);
  const { image } = input;
  const { triggers, selected, deployedId } = tagOn(engine.name);
  const environment = {
    ...storedVariables(engine),
    ...(login && { [loginVariable]: pulumi.secret(JSON.stringify(login)) }),
  };
  const hasEnvironment = Object.keys(environment).length > 0;
  const run = {
    identity: { engine: engine.name },
    create: "imagePull",
    input,
    ...(hasEnvironment && { environment }),
  };
  const puller = runScript(`${resourceName}-pull`, run, { parent });
  const knownTriggers = triggers.length > 0 ? [...triggers] : undefined;
  // If another resource provides the image name, the tag may or may not have moved; a saved plan must allow both.
  const pullTriggers = image === unknownString ? unknownList : knownTriggers;
  const resource = new docker.RemoteImage(
    resourceName,
    { name: image, keepLocally: true, ...(pullTriggers && { pullTriggers }) },
    { parent, provider: engine.link.providers.docker, dependsOn: puller },
  );
  // A preview knows the URN even if the resource is to be created.
  const id = selected ? resource.urn.apply(() => selected.id) : resource.imageId;
  return {
    resource,
    id: id.apply((imageId) => stableId(engine, imageId, deployedId)),
    repoDigest: resource.repoDigest.apply((digest) => selected?.repoDigest ?? digest),
    // A recorded command may have printed nothing.
    isPulled: puller.stdout.apply((printed) =>
      triggers.length > 0 ? triggers.includes(pulledMark) : printed === "true",
    ),
  };
}
