/** Every project has the name `serf`, so in a shared backend two projects get the same state for the same stack name. */
import { ownershipType, swarmOwnershipType } from "../../naming/resourceTypes.ts";
import { upCommand } from "../../output/advice.ts";
import {
  generatedIdPrefix,
  packageName,
  projectId,
  projectIdKey,
} from "../../pulumi/projectFiles.ts";
import type { RecordedState } from "./recorded.ts";

/** Why this project must not work on the state; undefined if it may. */
export function otherProjectError({ resources, stack }: RecordedState): string | undefined {
  const record = resources.find(({ type }) => [ownershipType, swarmOwnershipType].includes(type));
  if (stack === undefined || record === undefined) return undefined;
  const [own, recorded] = [projectId(), record.outputs["projectId"]];
  // A project whose ID `init` has not generated may have deployed before it had one.
  const earlier: unknown[] = own.startsWith(generatedIdPrefix) ? [] : [undefined, packageName()];
  if (recorded === own || earlier.includes(recorded)) return undefined;
  const edit =
    recorded === undefined
      ? `remove ${projectIdKey} from`
      : `write \`${projectIdKey}: ${JSON.stringify(recorded)}\` into`;
  return (
    `Another project has deployed stack ${stack} with this backend, so nothing was changed. Give this project a backend ` +
    `of its own, or its stack another name: rename the stack's file to Pulumi.NAME.yaml, and run ${upCommand("NAME")}. ` +
    `Only if that stack is this project's, ${edit} Pulumi.yaml.`
  );
}
