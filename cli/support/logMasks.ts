/** Finds the secrets that `logs` masks. */
import { decodeSecret } from "../../lib/cluster/state/secrets.ts";
import type { FoundContainer } from "../../lib/docker/found.ts";
import { maskedValuesIn, secretsIn } from "../../lib/docker/secrets.ts";
import { type Mask, maskOf } from "../../lib/host/masking.ts";
import { printNote } from "../../lib/host/printable.ts";
import { isInOtherProgram } from "../../lib/host/usage.ts";
import { taskLabel } from "../../lib/naming/labels.ts";
import { secretType } from "../../lib/naming/resourceTypes.ts";
import { readProgramState, readState, type Stack } from "./stack/state.ts";

/**
 * Returns the mask of each container. Where the secrets cannot be read, this only warns: logs are needed most when
 * something is broken, and the user could read them with `docker logs`.
 */
export function masksOf(target: Stack, containers: readonly FoundContainer[]): Promise<Mask[]> {
  let ofServices: Promise<string[]> | undefined;
  const secretsOf = async ({ id, engine, labels }: FoundContainer) =>
    taskLabel in labels
      ? [...(await (ofServices ??= swarmSecrets(target))), ...(await maskedValuesIn(engine, id))]
      : await secretsIn(engine, id);
  return Promise.all(
    containers.map((container) => maskOrWarn(container.name, secretsOf(container))),
  );
}

async function maskOrWarn(owner: string, secrets: Promise<readonly string[]>): Promise<Mask> {
  try {
    return maskOf(await secrets);
  } catch (error) {
    printNote(
      `warning: secrets are not masked in the logs of ${owner}. ${(error as Error).message}`,
    );
    return maskOf([]);
  }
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
