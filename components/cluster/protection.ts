import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { StoredTeardownInput } from "../../lib/cluster/teardown/teardown.ts";
import { storedEngines } from "../../lib/docker/storedEngines.ts";
import { noticeType, protectionType } from "../../lib/naming/resourceTypes.ts";
import { packagesCommand } from "../../lib/pulumi/packageFolder.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";
import { settingsToRecord } from "../planning/review.ts";
import { qualifiedStackName } from "../runtime/runMode.ts";
import { runScript, toJson } from "../runtime/runScript.ts";

/**
 * Depends on all other parts of a cluster, so that a destroy begins with it. If it is protected, the destroy fails
 * before anything is deleted. The other resources are not protected themselves, since that would forbid their
 * replacement.
 *
 * Its command is the first step of a destroy: it checks that the packages are installed and that no other container
 * blocks the destroy, and it saves data that Docker would delete.
 *
 * Only an `up` that has deployed everything else gets this far, so this is where the state records the settings. As an
 * output they are no change of a resource. They are a secret, because they have hashes of secrets.
 */
export class Protection extends pulumi.ComponentResource {
  constructor(name: string, plan: StackPlan, parts: readonly (pulumi.Resource | undefined)[]) {
    const { cluster, nameOf, settings, recorded } = plan;
    const protect = settings.protect || cluster.isProtected;
    super(protectionType, name, {}, { ...optionsAfter(plan, ...parts), protect });

    const { line, environment } = packagesCommand();
    const stdin = toJson(teardownInput(plan));
    const command = { delete: line, environment, stdin, logging: "stderr" } as const;
    const firstStep = new local.Command(nameOf("packages"), command, { parent: this });
    // A destroy runs none of our code before Pulumi refuses it, so only a resource's name can say what to do. A recorded
    // one stays, since the `up` that lifts the protection could not delete it.
    if (protect || recorded.resources.some(({ type }) => type === noticeType)) {
      const notice = nameOf("to-destroy-set-protect-false-and-run-up");
      new pulumi.ComponentResource(noticeType, notice, {}, { parent: this, dependsOn: firstStep });
    }
    const record = settingsToRecord(plan);
    this.registerOutputs(record && { settings: pulumi.secret(record) });
  }
}

/** Declares the last step of a destroy, which removes what a killed `up` has created but not recorded. */
export function declareCleanup(plan: StackPlan): pulumi.Resource {
  const run = {
    identity: { role: "cleanup" },
    delete: "cleanup",
    input: teardownInput(plan),
  } as const;
  const transforms = plan.link.transforms ?? [];
  return runScript(plan.nameOf("cleanup"), run, { ...plan.cluster.options, transforms });
}

function teardownInput({ labels, engines, settings }: StackPlan): StoredTeardownInput {
  const pulumiStack = qualifiedStackName();
  return { labels, engines: storedEngines(engines), retainData: settings.retainData, pulumiStack };
}
