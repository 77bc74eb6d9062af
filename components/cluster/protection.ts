import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { StoredTeardownInput } from "../../lib/cluster/teardown/teardown.ts";
import { packagesCommand } from "../../lib/pulumi/packageFolder.ts";
import { noticeType, protectionType } from "../../lib/naming/resourceTypes.ts";
import type { SettingsRecord } from "../../lib/review/settings.ts";
import { toJson } from "../runtime/runScript.ts";

export interface ProtectionArgs {
  /** The input of the first step of a destroy. */
  readonly teardown: StoredTeardownInput;
  /** The name of that step's resource. */
  readonly commandName: string;
  /** The name of the resource at which a refused destroy stops. Default: there is none. */
  readonly noticeName?: string | undefined;
  /** The settings with which the next review compares. Default: none are recorded. */
  readonly settings?: SettingsRecord | undefined;
}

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
  constructor(name: string, args: ProtectionArgs, opts?: pulumi.ComponentResourceOptions) {
    super(protectionType, name, {}, opts);

    const { line, environment } = packagesCommand();
    const stdin = toJson(args.teardown);
    const command = { delete: line, environment, stdin, logging: "stderr" } as const;
    const firstStep = new local.Command(args.commandName, command, { parent: this });
    if (args.noticeName !== undefined) {
      // A destroy runs none of our code before Pulumi refuses it, so only a resource's name can say what to do.
      new pulumi.ComponentResource(
        noticeType,
        args.noticeName,
        {},
        { parent: this, dependsOn: firstStep },
      );
    }
    this.registerOutputs(args.settings && { settings: pulumi.secret(args.settings) });
  }
}
