/** Prints the review's verdict in a plain preview, and so before `pulumi up` asks. */
import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { Identities } from "../../lib/naming/identity.ts";
import { type Outputs, unknownString } from "../../lib/naming/resourceTypes.ts";
import { matchesUrn, type PulumiCommand } from "../../lib/pulumi/pulumiCommand.ts";
import { changedSettings, isReviewed, recordedFacts } from "../../lib/review/facts.ts";
import { shortReview } from "../../lib/review/markdown.ts";
import { observedSteps, type PreviewedResource } from "../../lib/review/observedSteps.ts";
import type { PreviewStep } from "../../lib/review/preview.ts";
import { type Cluster, withTransformation } from "../runtime/cluster.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { isKnown, partlyKnownValue, pulumiCommand } from "../runtime/pulumiInternals.ts";
import { isRefreshOrDestroy, isUnitTest } from "../runtime/runMode.ts";
import type { StackPlan } from "./model/stackPlan.ts";

type Declared = Map<pulumi.Resource, pulumi.ResourceTransformationArgs>;

/** All resources of a preview. They are collected from the import on, since `index.ts` may declare some at its top. */
const ofStack: Declared = new Map();
if (pulumi.runtime.isDryRun() && pulumi.runtime.getStackResource() !== undefined)
  pulumi.runtime.registerStackTransformation((args) => void ofStack.set(args.resource, args));

export class PlainReview {
  readonly #declared: Declared = new Map();

  /** @returns the cluster, whose resources this review covers. */
  watch(cluster: Cluster): Cluster {
    return withTransformation(cluster, (args) => void this.#declared.set(args.resource, args));
  }

  /** Call it when everything is declared. */
  async print({ cluster, recorded, settings }: StackPlan, identities: Identities): Promise<void> {
    if (!pulumi.runtime.isDryRun() || isReviewed() || isRefreshOrDestroy() || isUnitTest()) return;
    // Pulumi's answer does not show whether it updates a service.
    if (settings.swarm === "services") return;
    const previewed: PreviewedResource[] = [];
    // One by one, since resources may be declared meanwhile.
    for (const declared of this.#declared.values())
      previewed.push(await answerFor(declared, identities));
    // Another program may have any number of resources, which are not about this cluster.
    const isWholeStack = cluster.resourcePrefix === "";
    for (const declared of isWholeStack ? ofStack.values() : []) {
      if (!this.#declared.has(declared.resource))
        previewed.push(await answerFor(declared, identities));
    }
    const facts = recordedFacts(recorded);
    const steps = observedSteps(previewed, {
      isWholeStack,
      recorded: recorded.resources,
      settings: changedSettings({ facts }),
      retainData: settings.retainData,
    });
    const command = pulumiCommand();
    const review = shortReview({
      steps: steps.flatMap((step) => asTargeted(step, command)),
      facts,
    });
    if (review === undefined) return;
    // Only Pulumi knows the dependents.
    const scope = command.hasDependents
      ? "\n--target or --exclude may leave out some of this."
      : "";
    await pulumi.log[review.hasCautions ? "warn" : "info"](
      review.text + scope,
      cluster.options.parent,
    );
  }
}

/** Pulumi's answers show the replacements that it leaves out, but not the creations and deletions. */
function asTargeted(step: PreviewStep, { targets, excluded = [] }: PulumiCommand): PreviewStep[] {
  const matches = (pattern: string) => matchesUrn(pattern, step.urn);
  if ((targets?.some(matches) ?? true) && !excluded.some(matches)) return [step];
  return step.op === "create" ? [] : [{ ...step, op: "same" }];
}

async function answerFor(
  declared: pulumi.ResourceTransformationArgs,
  identities: Identities,
): Promise<PreviewedResource> {
  const { resource, type, name, props, opts } = declared;
  const urn = (await knownValue(resource.urn))!;
  const text = JSON.stringify(await partlyKnownValue(pulumi.output(props)), (_, value: unknown) =>
    pulumi.isUnknown(value) ? unknownString : value,
  );
  const inputs = JSON.parse(text) as Outputs;
  const runs = local.Command.isInstance(resource) && !(await isKnown(resource.stdout));
  const isForced = runs && pulumiCommand().replaced.some((pattern) => matchesUrn(pattern, urn));
  const isNew =
    isForced || (pulumi.CustomResource.isInstance(resource) && !(await isKnown(resource.id)));
  const hasAliases = Boolean(opts.aliases?.length);
  const identity = identities[urn];
  return { urn, type, name, identity, inputs, outputs: inputs, isNew, runs, hasAliases };
}
