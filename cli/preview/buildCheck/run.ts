/** `preview --build`: checks a stack's images on the docker client's engine, without its state or its secrets. */
import { randomBytes } from "node:crypto";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { removeImage } from "../../../lib/docker/images/build.ts";
import { print } from "../../../lib/output/printable.ts";
import { labelsOf } from "../../../lib/naming/labels.ts";
import { imageName, namesOf, project } from "../../../lib/naming/names.ts";
import { unknownString } from "../../../lib/naming/resourceTypes.ts";
import { markdownReport } from "../../../lib/review/markdown.ts";
import { type AppGroup, balancerGroup } from "../../../lib/settings/apps/groups.ts";
import type { Settings } from "../../../lib/settings/types.ts";
import {
  imageConfig,
  neededSecrets,
  readStackConfig,
} from "../../../lib/settings/writtenConfig.ts";
import { dockerTools } from "../../setup/toolchain.ts";
import { parseStack } from "../../import/importedStack.ts";
import { interruptible } from "../../../lib/system/interruptible.ts";
import { reviewWriter } from "../preview.ts";
import { type CheckContext, checkGroup, needsSerfImage, NotChecked } from "./images.ts";

/** @returns the exit code. */
export async function runBuildCheck(stack: string, markdown: string | undefined): Promise<number> {
  const write = reviewWriter(markdown);
  const context = await contextOf(readWithoutSecrets(stack));
  const { engine, names, labels } = context;
  const problems = await interruptible((signal) => findProblems(context, signal)).finally(() =>
    // Without containers, this removes all images with the labels.
    removeImage(engine, { image: imageName(names.prefix, "all"), labels }),
  );
  const unchecked = [...problems.keys()].filter((name) => problems.get(name) instanceof NotChecked);
  const failed = [...problems.keys()].filter((name) => !unchecked.includes(name));
  const sentences = [
    failed.length > 0 &&
      `This change cannot be deployed: the build check fails for ${failed.join(", ")}.`,
    unchecked.length > 0 && `Images not checked: ${unchecked.join(", ")}.`,
  ];
  const verdict = sentences.filter(Boolean).join(" ") || "The build check passes.";
  const messages = [...new Set([...problems.values()].map(({ message }) => message))];
  print([...messages, verdict].join("\n\n"));
  await write(markdownReport("Images of stack", stack, verdict, [], messages));
  return failed.length > 0 ? 1 : 0;
}

function readWithoutSecrets(stack: string): Settings {
  const settings = imageConfig(readStackConfig(stack));
  const secrets = new Map(neededSecrets(settings).map((name) => [name, unknownString]));
  return parseStack(stack, { settings, secrets });
}

async function contextOf(settings: Settings): Promise<CheckContext> {
  const engine = clientEngine();
  const needsGo = groupsOf(settings).some((group) => needsSerfImage(settings, group));
  const replaced = (["builderImage", "runtimeImage"] as const).filter(
    (key) => settings[key] !== undefined || (key === "builderImage" && !needsGo),
  );
  const { env } = await dockerTools(engine, { replaced });
  process.env["PATH"] = env["PATH"];
  const fallbacks = {
    builderImage: env["SERF_BUILDER_IMAGE"] || undefined,
    runtimeImage: env["SERF_RUNTIME_IMAGE"] || undefined,
  };
  // The stack itself may run on this engine, and so may another check.
  const stack = `check-${randomBytes(6).toString("hex")}`;
  return {
    engine,
    settings,
    fallbacks,
    names: namesOf(project, stack),
    labels: labelsOf(project, stack),
  };
}

function groupsOf({ groups }: Settings): AppGroup[] {
  const seed = { name: "seed", count: 1, tags: {}, image: {}, on: {} };
  return [seed, ...groups].filter(({ name, count }) => count > 0 && name !== balancerGroup);
}

/** By group. */
async function findProblems(
  context: CheckContext,
  signal: AbortSignal,
): Promise<Map<string, Error>> {
  const problems = new Map<string, Error>();
  for (const group of groupsOf(context.settings)) {
    print(`Checking ${group.name}`);
    await checkGroup(context, group).catch((error: unknown) =>
      problems.set(group.name, error as Error),
    );
    signal.throwIfAborted();
  }
  return problems;
}
