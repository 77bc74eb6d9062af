/** Finds the secrets that `logs` masks. */
import { decodeSecret } from "../../lib/cluster/state/secrets.ts";
import type { FoundContainer } from "../../lib/docker/found.ts";
import { maskedValuesIn, secretsIn, withholding } from "../../lib/docker/secrets.ts";
import { type Mask, maskOf } from "../../lib/output/masking.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { taskLabel } from "../../lib/naming/labels.ts";
import { secretType } from "../../lib/naming/resourceTypes.ts";
import { readProgramState, readState, type Stack } from "../stack/state.ts";

/** Returns the mask of each container. It withholds the whole log if the secrets cannot be read. */
export function masksOf(target: Stack, containers: readonly FoundContainer[]): Promise<Mask[]> {
  let ofServices: Promise<string[]> | undefined;
  const secretsOf = async ({ id, engine, labels }: FoundContainer) =>
    taskLabel in labels
      ? [...(await (ofServices ??= swarmSecrets(target))), ...(await maskedValuesIn(engine, id))]
      : await secretsIn(engine, id);
  return Promise.all(
    containers.map((container) =>
      secretsOf(container).then(maskOf, (error: unknown) => withholding((error as Error).message)),
    ),
  );
}

/** Swarm does not reveal secrets, so they come from the state. */
async function swarmSecrets({ stack, env }: Stack): Promise<string[]> {
  const { resources, exists, stateError } = await (isInOtherProgram()
    ? readProgramState(stack)
    : readState(stack, env));
  if (!exists) throw new Error(stateError ?? `Stack ${stack} has no state here.`);
  return resources
    .filter(({ type }) => type === secretType)
    .map(({ outputs }) =>
      Buffer.from(String(decodeSecret(outputs?.["data"])), "base64").toString(),
    );
}
