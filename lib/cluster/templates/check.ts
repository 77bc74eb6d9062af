/** Finds the errors of templates that show without a cluster, before any member gets them. */
import type { Engine } from "../../docker/engine.ts";
import { findImage } from "../../docker/images/pull.ts";
import { onOneLine } from "../../output/printable.ts";
import type { Labels } from "../../naming/labels.ts";
import type { Edition } from "../../serf/config.ts";
import { forMembers, type Template } from "../../settings/program/templates.ts";
import type { Workload } from "../../settings/program/workload.ts";
import { runTrial, type Trial } from "../imageChecks/trial.ts";

export interface TemplateCheckInput extends Trial {
  /** The workload's key, for example `groups.lb.workload`. */
  readonly setting: string;
  readonly templates: readonly Template[];
  readonly joinFirst: boolean;
  /** Whether the members have no programs but those of the image. */
  readonly checksPrograms: boolean;
  /** Whether the image is the workload's. Any other image can only check the templates' texts. */
  readonly checksTargets: boolean;
}

/** Undefined if the workload has no templates. */
export function templateCheckOf(
  setting: string,
  workload: Omit<Workload, "image" | "build">,
  labels: Labels,
  edition?: Edition,
): Omit<TemplateCheckInput, "image"> | undefined {
  const { joinFirst, user, environment, files, volumes } = workload;
  const templates = workload.templates.map(forMembers);
  if (templates.length === 0) return undefined;
  const mounts = Object.values(volumes);
  const checksPrograms = Object.keys(files).length === 0 && mounts.length === 0;
  const trial = { user, path: environment["PATH"], mounts, labels, ...(edition && { edition }) };
  return { ...trial, setting, templates, joinFirst, checksPrograms, checksTargets: true };
}

/** @throws Error with the {@link findTemplateErrors}. */
export async function checkTemplates(engine: Engine, input: TemplateCheckInput): Promise<void> {
  const message = await findTemplateErrors(engine, input);
  if (message !== undefined) throw new Error(message);
}

/**
 * The check for a preview, which builds no image.
 *
 * @param serfImage checks the texts while the workload's image does not exist.
 * @returns an error message; undefined if there is no error, or neither image.
 */
export async function previewTemplateErrors(
  engine: Engine,
  input: TemplateCheckInput,
  serfImage: string,
): Promise<string | undefined> {
  if (await findImage(engine, input.image)) return await findTemplateErrors(engine, input);
  if (!(await findImage(engine, serfImage))) return undefined;
  const { setting, templates, joinFirst, labels } = input;
  const texts = { setting, templates, joinFirst, checksPrograms: false, checksTargets: false };
  return await findTemplateErrors(engine, { ...texts, image: serfImage, labels });
}

async function findTemplateErrors(
  engine: Engine,
  input: TemplateCheckInput,
): Promise<string | undefined> {
  const { setting, templates, joinFirst, checksPrograms, checksTargets } = input;
  // The input of docker/member/internal/templates/check.go.
  const request = JSON.stringify({ templates, joinFirst, checksPrograms, checksTargets });
  const output = await runTrial(engine, input, ["check-templates", request], templates.length);
  const problems = output?.map((line) => `\n  - ${onOneLine(line)}`).join("");
  return problems && `${setting}.templates cannot be used, so no member was changed:${problems}`;
}
