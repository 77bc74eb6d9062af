/** Builds the image of a group, and runs the checks that `up` runs before it replaces a container. */
import { readFileSync } from "node:fs";
import { checkedApp } from "../../../lib/apps/startCheck.ts";
import type { BuildSource } from "../../../lib/cluster/builds/builds.ts";
import { builtImage, type ImageNaming, userBuild } from "../../../lib/cluster/builds/builtImage.ts";
import { planEdition } from "../../../lib/cluster/editions/handlerFolder.ts";
import {
  type CheckedContainer,
  findStartErrors,
} from "../../../lib/cluster/containers/startCheck.ts";
import { checkHandlers } from "../../../lib/cluster/imageChecks/handlerCheck.ts";
import { workloadCheckInputs } from "../../../lib/cluster/imageChecks/inputs.ts";
import { handlerCheckOf } from "../../../lib/cluster/plan/handlers.ts";
import { readWorkloadFiles } from "../../../lib/cluster/plan/workload.ts";
import { checkTemplates, templateCheckOf } from "../../../lib/cluster/templates/check.ts";
import { buildMemberImage } from "../../../lib/cluster/workloads/build.ts";
import { planWorkloadImage } from "../../../lib/cluster/workloads/image.ts";
import type { Engine } from "../../../lib/docker/engine.ts";
import { dockerfileOf } from "../../../lib/docker/images/builder.ts";
import { basesOf } from "../../../lib/docker/images/dockerfile.ts";
import { findImage, isImageName, NoSuchImage, pullImage } from "../../../lib/docker/images/pull.ts";
import type { Labels } from "../../../lib/naming/labels.ts";
import { containsUnknown } from "../../../lib/naming/resourceTypes.ts";
import { imageChoice, serfBuild } from "../../../lib/serf/image.ts";
import type { AppGroup } from "../../../lib/settings/apps/groups.ts";
import { handlersOf } from "../../../lib/settings/groups.ts";
import { isBuiltIn } from "../../../lib/settings/handlers.ts";
import type { Program } from "../../../lib/settings/program/program.ts";
import type { Settings } from "../../../lib/settings/types.ts";

export interface CheckContext extends ImageNaming {
  readonly engine: Engine;
  readonly settings: Settings;
  readonly labels: Labels;
}

/** The image needs something that a deployment may have, but this machine does not. */
export class NotChecked extends Error {}

/** Compiling Serf takes most of a check's time, and proves nothing about an image that is as this project ships it. */
export function needsSerfImage(settings: Settings, { name, image, workload }: AppGroup): boolean {
  const { builderImage, runtimeImage } = { ...settings, ...image };
  const hasOwnHandlers = !handlersOf(settings, name).every(isBuiltIn);
  return hasOwnHandlers || (workload ?? builderImage ?? runtimeImage) !== undefined;
}

export async function checkGroup(context: CheckContext, group: AppGroup): Promise<void> {
  const { engine, settings, labels, names, fallbacks } = context;
  const { name, app, workload } = group;
  const serf = serfBuild(names.prefix, imageChoice({ ...settings, ...group.image }, fallbacks));
  if (needsSerfImage(settings, group) && (await findImage(engine, serf.image)) === undefined)
    await build(context, serf);
  const handlers = handlerCheckOf(context, [name], name);
  if (workload === undefined) {
    if (handlers) await checkHandlers(engine, { ...handlers, image: serf.image });
    if (app && app.container === undefined)
      await checkProgram(context, name, app, checkedApp(name, app));
    return;
  }
  const setting = `groups.${name}.workload`;
  const { container, trial } = workloadCheckInputs(setting, {
    ...workload,
    ...readWorkloadFiles(settings, name),
  });
  const pull = { image: await checkProgram(context, name, workload, container), setting };
  const base = { kind: "pulled", pull, login: undefined, tag: { triggers: [] } } as const;
  const { ref: image, source } = planWorkloadImage(context, group, base);
  await buildMemberImage(engine, { ...source, labels });
  if (handlers) await checkHandlers(engine, { ...handlers, ...trial, image });
  const templates = templateCheckOf(setting, workload, labels, planEdition(settings).edition);
  if (templates) await checkTemplates(engine, { ...templates, image });
}

/** @returns the name of the user's image. */
async function checkProgram(
  context: CheckContext,
  group: string,
  program: Program,
  container: CheckedContainer,
): Promise<string> {
  const { setting } = container;
  const { build: source } = program;
  if ((source?.secrets ?? source?.ssh) || containsUnknown([program.image, source, program.user]))
    throw new NotChecked(`${setting} needs secrets or SSH keys for its image.`);
  const built = source && userBuild(source, builtImage(context, group, source), {});
  const image = built?.image ?? program.image!;
  if (built) await build(context, { ...built, setting: `${setting}.build` });
  else await pull(context, image, `${setting}.image`);
  const errors = await findStartErrors(context.engine, image, container, context.labels);
  if (errors.length > 0) throw new Error(errors.join("\n"));
  return image;
}

async function build(context: CheckContext, source: BuildSource): Promise<void> {
  try {
    await buildMemberImage(context.engine, { ...source, labels: context.labels });
  } catch (error) {
    // Each builder has its own words for a base image that it cannot get, and a step can print any.
    const bases = basesOf(readFileSync(dockerfileOf(source), "utf8"), source.buildArgs);
    const failures: unknown[] = [];
    for (const base of bases.filter(isImageName))
      await pull(context, base, "A base image").catch((failure: unknown) => failures.push(failure));
    // A private base image must not hide a mistyped one.
    throw failures.find((failure) => failure instanceof NoSuchImage) ?? failures[0] ?? error;
  }
}

async function pull({ engine }: CheckContext, image: string, setting: string): Promise<void> {
  await pullImage(engine, { image, setting }).catch((error: unknown) => {
    throw error instanceof NoSuchImage ? error : new NotChecked((error as Error).message);
  });
}
