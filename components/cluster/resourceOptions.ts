/** The resource options that `index.ts` may give to the cluster's components; see docs/reference/pulumi.md. */
import * as pulumi from "@pulumi/pulumi";
import { setAdvice } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";

const supported = ["aliases", "dependsOn", "hideDiffs", "hooks", "transformations", "transforms"];

const parentAdvice =
  "Remove the option; `dependsOn: PARENT` sets an order. If the stack was deployed with it, add `aliases: [{ parent: PARENT }]`";

/**
 * Adds a user's options to those that a component needs.
 *
 * @throws UserError for an option that would harm the members, or silently do nothing.
 */
export function withUserOptions(
  name: string,
  own: pulumi.ComponentResourceOptions,
  given: pulumi.ComponentResourceOptions,
): pulumi.ComponentResourceOptions {
  const entries = Object.entries(given).filter(([, value]) => value);
  const [refused] = entries.find(([option]) => !supported.includes(option)) ?? [];
  if (refused === undefined) return pulumi.mergeOptions(own, Object.fromEntries(entries));
  throw new UserError(`index.ts gives ${name} the option ${refused}, but ${whyRefused(refused)}.`);
}

function whyRefused(option: string): string {
  switch (option) {
    case "parent":
      return `the members would become new resources, with the names of the running containers. ${parentAdvice}`;
    case "protect":
      return `protected members could not be replaced. Remove the option, and ${setAdvice("protect", true)}`;
    case "provider":
    case "providers":
      return `the members need the Docker engine of their network. Remove the option, and ${setAdvice("dockerHost", "ADDRESS")}`;
    case "retainOnDelete":
    case "deletedWith":
      return `a member that is not deleted blocks its replacement. Remove the option. To keep the agents' data, ${setAdvice("retainData", true)}`;
    case "ignoreChanges":
      return "a member is replaced whenever its settings change. Remove the option, and leave the setting as it is";
    default:
      return "Pulumi would not apply it to the containers. Remove it, or set it for them in the option `transforms`";
  }
}

const complete = new WeakSet<pulumi.Resource>();

/** The rollout, the review and `--replace` take every child of the cluster's resources for a part of the cluster. */
export function refuseFurtherChildren(...parents: readonly pulumi.Resource[]): void {
  for (const parent of parents) complete.add(parent);
}

/** The transformation that applies {@link refuseFurtherChildren}. Children inherit it. */
export function checkParent({ name, opts }: pulumi.ResourceTransformationArgs): undefined {
  if (opts.parent === undefined || !complete.has(opts.parent)) return;
  throw new UserError(
    `index.ts gives ${name} a parent that belongs to the cluster, but it would then count as a part of the cluster, and ` +
      `could fail while a member is half replaced. ${parentAdvice}. A Docker resource also needs \`provider: base.provider\`.`,
  );
}
