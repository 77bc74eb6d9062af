/** The identity of a cluster's state; `lib/naming/labels.ts` explains it. */
import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { stateLabel, type Owner } from "../../lib/naming/labels.ts";
import type { RecordedResource } from "../../lib/naming/resourceTypes.ts";
import { backendName, currentUser, isSameBackend } from "../../lib/pulumi/backend.ts";
import {
  type RecordedState,
  readRecordedState,
  recordedOwner,
} from "../../lib/cluster/state/recorded.ts";
import { otherProjectError } from "../../lib/cluster/state/otherProject.ts";
import type { Cluster } from "./cluster.ts";
import { readStackResources } from "./pulumiInternals.ts";
import { isUnitTest, qualifiedStackName } from "./runMode.ts";
import { rememberRuns } from "./scriptNotes.ts";

/** Like {@link recordedOwner}, but also works for a stack that has no resources yet. */
export async function resolveOwner(
  cluster: Cluster,
  provider: docker.Provider,
  recorded: RecordedState,
): Promise<Owner> {
  if (recorded.stack !== undefined) return recordedOwner(cluster, recorded);
  // A new provider has no ID in a preview, so Pulumi's unknown-value marker is used instead.
  const isUnknown = pulumi.runtime.isDryRun() && !recorded.hasProvider;
  const identity = isUnknown
    ? pulumi.runtime.unknownValue
    : await new Promise<string>((resolve) => provider.id.apply(resolve));
  return recordedOwner(cluster, { ...recorded, identity });
}

/**
 * Returns the current backend, since a state can move. An ownership record created without a backend never gets one.
 */
export function backendToRecord(
  { labels }: Pick<Owner, "labels">,
  { stack, backend }: Pick<RecordedState, "stack" | "backend">,
  env: NodeJS.ProcessEnv = process.env,
): string | undefined {
  if (stack !== undefined && backend === undefined) return undefined;
  // A plan that is made on one machine must fit the `up` on another.
  const { unknownValue } = pulumi.runtime;
  if (labels[stateLabel] === unknownValue) return unknownValue;
  const current = backendName(env);
  return backend !== undefined && isSameBackend(backend, current) ? backend : current;
}

/** Unknown in the preview of a new stack: the author of a pull request saves its plan, and whoever merges applies it. */
export function userToRecord({ labels }: Pick<Owner, "labels">): string {
  const { unknownValue } = pulumi.runtime;
  return labels[stateLabel] === unknownValue ? unknownValue : currentUser();
}

/** @throws pulumi.RunError if the state is another project's, or after a rename, which changes nothing on the engine. */
export async function readClusterState(cluster: Cluster): Promise<RecordedState> {
  const recorded = readRecordedState(cluster.ownResources(await readResources()));
  const refusal = cluster.projectId === undefined ? undefined : otherProjectError(recorded);
  if (refusal !== undefined) throw new pulumi.RunError(refusal);
  rememberRuns(recorded.resources);
  const { project = cluster.project, stack = cluster.stack } = recorded;
  if (project === cluster.project && stack === cluster.stack) return recorded;
  if (cluster.resourcePrefix !== "") {
    throw new pulumi.RunError(
      `everything that it has on the engine is named after ${project}-${stack}, and now it would be ` +
        `${cluster.project}-${cluster.stack}. Give the project and the stack their names back, in Pulumi.yaml and with ` +
        "`pulumi stack rename`, undo a `pulumi state move`, or run `pulumi destroy` first.",
    );
  }
  if (project !== cluster.project) {
    const previousName = [pulumi.getOrganization(), project, stack].join("/");
    throw new pulumi.RunError(
      `The project was called ${project} when the stack ${stack} was brought up, and everything that it created still ` +
        `has that name. Rename it back with \`pulumi stack rename ${previousName}\`, and write \`name: ${project}\` into ` +
        "Pulumi.yaml, or run `pulumi destroy` first.",
    );
  }
  throw new pulumi.RunError(
    `The stack ${pulumi.getStack()} was called ${stack} when it was brought up, and everything that it created still ` +
      `has that name. Rename it back with \`pulumi stack rename ${stack}\`, or run \`pulumi destroy\` first.`,
  );
}

/** The resources in the stack's state. */
export async function readResources(): Promise<RecordedResource[]> {
  return isUnitTest() ? [] : await readStackResources(qualifiedStackName());
}
