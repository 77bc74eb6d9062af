import * as pulumi from "@pulumi/pulumi";
import { planBuild } from "../../lib/cluster/builds/builds.ts";
import { workloadData } from "../../lib/cluster/data/instanceData.ts";
import { workloadCheckInputs } from "../../lib/cluster/imageChecks/inputs.ts";
import { imageOnEngines, specOf } from "../../lib/cluster/plan/agents.ts";
import { handlerCheckOf } from "../../lib/cluster/plan/handlers.ts";
import { select } from "../../lib/cluster/state/resources.ts";
import { registryImageName, registryOf } from "../../lib/docker/images/registry.ts";
import { serfImageType, workloadImageType } from "../../lib/naming/resourceTypes.ts";
import {
  imageChoice,
  type ImageChoice,
  imageLayout,
  imageRef,
  isEarlierImage,
  serfBuild,
  upgradeNote,
} from "../../lib/serf/image.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";
import { baseImageResource } from "../planning/images/workloadImages.ts";
import { identify } from "../runtime/resourceRecord.ts";
import { type BuiltImage, MemberImage } from "./memberImage.ts";
import { PushedImage } from "./pushedImage.ts";
import { declareTemplateCheck } from "./templateCheck.ts";
import { WorkloadImage } from "./workloadImage.ts";
import { hasBudget } from "../../lib/settings/maxUnavailable.ts";

export interface Images {
  /** The image of the seed, of the host agent and of every group that does not choose its own. */
  readonly main: MemberImage;
  /** The name by which the engines know the main image. */
  readonly memberImage: string;
  readonly all: readonly (BuiltImage & pulumi.Resource)[];
  /** The images of the groups with a workload, by group. */
  readonly workloads: ReadonlyMap<string, WorkloadImage>;
  /** The names by which the engines know the images, the main one first. */
  readonly refs: readonly string[];
  /** The images in the registry, by their `ref`; empty if all members run on the engine that builds them. */
  readonly pushed: ReadonlyMap<string, PushedImage>;
  /** The resources that must exist before a container is created from these images. */
  readonly ready: readonly pulumi.Resource[];
}

/** Declares the main Serf image, the Serf images of groups with their own image settings, the derived images and those of workloads. */
export function declareImages(plan: StackPlan): Images {
  const { nameOf, settings, extension, labels } = plan;
  const main = declareSerfImage(plan, "image", settings);
  const recorded = plan.recorded.resources.find(({ type }) => type === serfImageType)?.outputs;
  if (isEarlierImage(recorded) && !plan.recorded.images.has(main.ref))
    void pulumi.log.info(upgradeNote);
  const serfImages = new Map([[main.ref, main]]);
  for (const { name, image } of settings.groups) {
    const choice = { ...settings, ...image };
    const ref = refOf(plan, choice);
    if (!serfImages.has(ref)) serfImages.set(ref, declareSerfImage(plan, `image-${name}`, choice));
  }
  const derived = extension.images.map(({ id, type, source, outputs }) => {
    const build = planBuild(plan, source);
    return new MemberImage(nameOf(id), { type, build, baseImages: [main], outputs }, plan.link);
  });
  const workloads = new Map(declareWorkloadImages(plan, serfImages));
  const all = [...serfImages.values(), ...derived, ...workloads.values()];
  const images = { main, memberImage: imageOnEngines(settings, main.ref), all, workloads };
  if (settings.registry === undefined)
    return { ...images, refs: all.map(({ ref }) => ref), pushed: new Map(), ready: all };
  const registry = registryOf(settings);
  const pushed = new Map(
    all.map((image, index) => {
      const name = nameOf(index === 0 ? "pushed-image" : `pushed-image-${index}`);
      return [
        image.ref,
        new PushedImage(name, { image, registry, labels }, optionsAfter(plan, ...all)),
      ];
    }),
  );
  const refs = all.map(({ ref }) => registryImageName(registry, ref));
  return { ...images, refs, pushed, ready: [...pushed.values()] };
}

export function declareSerfImage(plan: StackPlan, id: string, wanted: ImageChoice): MemberImage {
  const { nameOf, settings, fallbacks, builder, labels } = plan;
  const { limits, convergenceTimeout: timeout, maxUnavailable } = settings;
  const choice = imageChoice(wanted, fallbacks);
  const source = serfBuild(plan.names.prefix, choice);
  const ref = source.image;
  const args = {
    build: planBuild(plan, source),
    // With a budget, a broken image must be found before the first member is replaced.
    check: hasBudget(maxUnavailable) ? { labels, limits, timeout } : undefined,
    handlerCheck: handlerCheckOf(plan, groupsOfImage(plan, ref), runtimeSubject(wanted)),
    inputs: { ...choice },
    outputs: {
      ref,
      builder,
      layout: imageLayout,
      standInBuilder: fallbacks.builderImage,
      standInRuntime: fallbacks.runtimeImage,
    },
  };
  return new MemberImage(nameOf(id), args, plan.link);
}

/** @param serfImages by their `ref`. */
function declareWorkloadImages(
  plan: StackPlan,
  serfImages: ReadonlyMap<string, MemberImage>,
): [group: string, WorkloadImage][] {
  const { agents, nameOf, recorded } = plan;
  const data = workloadData(plan, agents.joiners);
  return [...plan.workloadImages].map(([group, { base, serfImage, source }]) => {
    const setting = `groups.${group}.workload`;
    const check = handlerCheckOf(plan, [group], setting);
    const members = agents.joiners.filter((member) => member.group === group);
    const { container, trial } = workloadCheckInputs(setting, members[0]!.container.workload!);
    const isChanged = members.some(
      ({ name, container }) => recorded.specs.get(name) !== specOf(container),
    );
    const args = {
      base: base.kind === "built" ? planBuild(plan, base.source) : base,
      baseName: nameOf(baseImageResource(group)),
      serfImage: serfImages.get(serfImage)!,
      build: planBuild(plan, source),
      handlerCheck: check && { ...check, ...trial },
      container: isChanged ? container : undefined,
      data: new Map(members.map(({ name }) => [name, data.get(name)!])),
      recorded: select(recorded.resources, { type: workloadImageType, group })[0]?.outputs,
    };
    // Only the first engine builds, so the resources are not named after it.
    const engine = { ...plan.engines[0], name: undefined, link: plan.link };
    const image = new WorkloadImage(nameOf(`${group}-workload`), args, engine);
    identify(image, { group });
    declareTemplateCheck(plan, group, image);
    return [group, image];
  });
}

/** The groups whose members run in a Serf image itself, and not in one that is derived from it. */
function groupsOfImage(plan: StackPlan, ref: string): string[] {
  const { settings, extension } = plan;
  const joiners = settings.groups.filter(
    ({ name, count, image, workload }) =>
      count > 0 &&
      workload === undefined &&
      extension.groups.get(name)?.image === undefined &&
      refOf(plan, { ...settings, ...image }) === ref,
  );
  return [...(refOf(plan, settings) === ref ? ["seed"] : []), ...joiners.map(({ name }) => name)];
}

function runtimeSubject({ runtimeImage }: ImageChoice): string {
  return `runtimeImage (${runtimeImage ?? "by default BusyBox"})`;
}

function refOf({ names, fallbacks }: StackPlan, choice: ImageChoice): string {
  return imageRef(names.prefix, imageChoice(choice, fallbacks));
}
