/** What the recorded commands of a cluster have read from their standard input. */
import type { ImageBuild } from "../../docker/images/build.ts";
import type { Role } from "../../naming/identity.ts";
import {
  commandType,
  convergenceType,
  formationType,
  hostAgentType,
  keyRotationType,
  memberEventsType,
  type Outputs,
  renderedTemplatesType,
  storageType,
} from "../../naming/resourceTypes.ts";
import type { LabelledVolume } from "../../naming/volumes.ts";
import { parseJson } from "../../system/json.ts";
import type { Secrets } from "../configuration/configurations.ts";
import type { PreparationRecord } from "../containers/volumes.ts";
import type { HostAgentInput } from "../hostAgent/hostAgent.ts";
import type { StoredConvergenceInput } from "../membership/convergence.ts";
import type { SwarmFormationInput } from "../swarm/convergence.ts";
import type { TemplateCheckInput } from "../templates/check.ts";
import { type Query, select, type StateResource } from "./resources.ts";
import { decodeSecret } from "./secrets.ts";

/** The inputs by the commands' roles. */
interface CommandInputs {
  readonly [convergenceType]: StoredConvergenceInput;
  readonly [formationType]: SwarmFormationInput;
  readonly [hostAgentType]: HostAgentInput;
  /** The gossip key. */
  readonly [keyRotationType]: string;
  readonly [memberEventsType]: Outputs;
  readonly [renderedTemplatesType]: { readonly revision: string };
  readonly [storageType]: Secrets;
  readonly imageBuild: ImageBuild;
  readonly leave: { readonly name: string; readonly handover?: object };
  readonly preparation: PreparationRecord & {
    readonly data?: readonly LabelledVolume[];
    readonly volumes?: readonly (LabelledVolume | string)[];
  };
  readonly templateCheck: TemplateCheckInput;
}

/** Leaves out an input that is a secret, if the state was read without its passphrase. */
export function commandInputs<Wanted extends keyof CommandInputs & Role>(
  resources: readonly StateResource[],
  role: Wanted,
  where: Pick<Query, "group" | "engine"> = {},
): CommandInputs[Wanted][] {
  const commands = select(resources, { type: commandType, role, ...where });
  return commands.flatMap((command) => inputOf(command) ?? []) as CommandInputs[Wanted][];
}

/** For the layer's own reader, which knows the types of its commands' inputs. */
export function inputOf({ inputs, outputs }: StateResource): unknown {
  const stdin = outputs["stdin"] ?? decodeSecret(inputs?.["stdin"]);
  return typeof stdin === "string" ? parseJson(stdin) : undefined;
}
