/** `build.pull`: the digests of the base images count towards a built image's name, so a moved tag is a new version. */
import * as pulumi from "@pulumi/pulumi";
import { commandInputs } from "../../../lib/cluster/state/commands.ts";
import type { RecordedState } from "../../../lib/cluster/state/recorded.ts";
import type { Engine } from "../../../lib/docker/engine.ts";
import type { ImageSource } from "../../../lib/docker/images/buildContext.ts";
import { dockerfileOf } from "../../../lib/docker/images/builder.ts";
import { taggedBases } from "../../../lib/docker/images/dockerfile.ts";
import { isImageName } from "../../../lib/docker/images/pull.ts";
import { queryRegistry } from "../../../lib/docker/images/registry.ts";
import { readText } from "../../../lib/system/localFiles.ts";
import { onOneLine } from "../../../lib/output/printable.ts";
import { programsOf } from "../../../lib/settings/program/program.ts";
import type { Settings } from "../../../lib/settings/types.ts";
import { isRefreshOrDestroy } from "../../runtime/runMode.ts";

/** @param engine undefined if it is unreachable. A digest that cannot be looked up stays as it was deployed. */
export async function withBaseDigests(
  settings: Settings,
  { resources }: RecordedState,
  engine: Engine | undefined,
): Promise<Settings> {
  // Groups with the same build get the same answer, and so the same version.
  const answers = new Map<string, string | undefined>();
  const basesOf = async (build: ImageSource, setting: string) => {
    const builds = commandInputs(resources, "imageBuild");
    const deployed = builds.find((other) => other.setting === setting)?.bases ?? {};
    const bases: Record<string, string> = {};
    for (const image of taggedBases(readText(dockerfileOf(build)) ?? "", build.args)) {
      if (engine && !isRefreshOrDestroy() && !answers.has(image))
        answers.set(image, await lookUp(engine, image));
      const digest = answers.get(image) ?? deployed[image];
      if (digest !== undefined) bases[image] = digest;
      if (image in deployed && digest !== deployed[image])
        void pulumi.log.info(`The tag ${image} has moved, so ${setting} runs again.`);
    }
    return bases;
  };
  const groups = [];
  for (let group of settings.groups) {
    for (const { kind, setting } of programsOf([group])) {
      const { build } = group[kind]!;
      if (!build?.pull || group.count === 0) continue;
      const bases = await basesOf(build, `${setting}.build`);
      group = { ...group, [kind]: { ...group[kind], build: { ...build, bases } } };
    }
    groups.push(group);
  }
  return { ...settings, groups };
}

/** Only warns of a failure, since other changes and a rollback have to work without the registry. */
async function lookUp(engine: Engine, image: string): Promise<string | undefined> {
  const { digest, failure } = isImageName(image) ? await queryRegistry(engine, image) : {};
  if (digest === undefined) {
    const reason = failure?.reason ?? "only the builder can expand that name";
    void pulumi.log.warn(
      onOneLine(
        `The base image ${image} could not be looked up, so build.pull may miss an update: ${reason}`,
      ),
    );
  }
  return digest;
}
