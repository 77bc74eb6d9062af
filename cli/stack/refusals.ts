/** Refuses the stacks that a command cannot work on. */
import { otherProjectError } from "../../lib/cluster/state/otherProject.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { partsOf } from "../../lib/naming/urn.ts";
import { ownCommand, stackTitle, upCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { passphraseError, passphraseSource } from "../backend/passphrase.ts";
import { type ConfiguredStack, readState, type Stack, type StackState } from "./state.ts";
import { explainStateError, tryPassphrase } from "./stateErrors.ts";

/**
 * Refuses a state that cannot be read, and that of a stack that was renamed while it was up. `pulumi stack rename` changes only
 * the state: on the engine and the host, everything keeps the old name.
 */
export function refuseUnusable({ stack, resources, stateError }: Stack): void {
  if (stateError !== undefined) throw new UserError(stateError);
  const { stack: previousName = stack } = readRecordedState(resources);
  if (previousName === stack) return;
  throw new UserError(
    `Stack ${stack} was called ${previousName} when it was brought up, and its resources still have that name. ` +
      `Rename it back: ${ownCommand("pulumi", `stack rename ${previousName} --stack ${stack}`)}. Or recreate it, without its data: ` +
      `${ownCommand("stop", `--stack ${stack}`)}, then ${ownCommand("start", `--stack ${stack}`)}.`,
  );
}

export async function refuseWrongPassphrase({ stack, env }: ConfiguredStack): Promise<void> {
  const reason = await tryPassphrase(stack, env);
  if (passphraseError(reason, passphraseSource(env)) === undefined) return;
  throw new UserError(await explainStateError(stack, reason, env));
}

/** The state's passphrase may be that of the other project too, and is not needed to see that. */
export async function refuseOtherProject(
  stack: string,
  env: NodeJS.ProcessEnv,
  state: StackState,
): Promise<void> {
  const { resources } = state.stateError === undefined ? state : await readState(stack, env, false);
  const error = otherProjectError(readRecordedState(resources));
  if (error !== undefined) throw new UserError(error);
}

/** Pulumi exports such a state, but answers anything else with a stack trace and "snapshot integrity failure". */
export function refuseInvalid({ stack, resources }: ConfiguredStack): void {
  const earlier = new Set<string>();
  for (const { urn, parent, dependencies = [], deletedWith } of resources) {
    const missing = [parent, ...dependencies, deletedWith].find(
      (other) => other && !earlier.has(other),
    );
    earlier.add(urn);
    if (missing === undefined) continue;
    throw new UserError(
      `The state of stack ${stack} is invalid: ${partsOf(urn).name} refers to ${partsOf(missing).name}, which is ` +
        `missing or out of order. Run ${ownCommand("pulumi", `state repair --yes --stack ${stack}`)}, and then this command again.`,
    );
  }
}

export function notUpError(stack: string): UserError {
  return new UserError(`${stackTitle(stack)} is not up; ${upCommand(stack)} brings it up.`);
}
