/**
 * Repairs a saved plan for the official command plugin. When a secret input is unknown, such as the keys of a new stack
 * or a release with a certificate, that plugin plans an empty secret, and the real value then violates the plan.
 *
 * Source: `walk` in https://github.com/pulumi/pulumi-go-provider/blob/v1.3.0/infer/apply_secrets.go
 */
import { isMap } from "../../lib/system/json.ts";
import { commandType, unknownString } from "../../lib/naming/resourceTypes.ts";

/** Source: https://github.com/pulumi/pulumi/blob/v3.281.0/sdk/go/common/apitype/plan.go */
interface Plan {
  readonly resourcePlans?: Readonly<Record<string, { readonly goal?: Goal }>>;
}

interface Goal {
  readonly type: string;
  readonly inputDiff?: { readonly adds?: Inputs; readonly updates?: Inputs };
}

type Inputs = Record<string, unknown>;

/** Returns the plan with an unknown secret in place of each empty one in a command's standard input. */
export function withUnknownSecrets(saved: object): object {
  const plan: Plan = structuredClone(saved);
  for (const { goal } of Object.values(plan.resourcePlans ?? {})) {
    if (goal?.type !== commandType) continue;
    for (const inputs of [goal.inputDiff?.adds, goal.inputDiff?.updates]) {
      if (!isMap(inputs?.["stdin"])) continue;
      const { ciphertext, ...signature } = inputs["stdin"];
      if (typeof ciphertext !== "string" || !mayBeEmpty(ciphertext)) continue;
      inputs["stdin"] = { ...signature, plaintext: JSON.stringify(unknownString) };
    }
  }
  return plan;
}

/** The length of an empty string in JSON, plus the tag of AES-GCM. */
const emptySecretBytes = 2 + 16;

/**
 * With a passphrase or a cloud's key, a ciphertext is `v1:NONCE:BYTES`, and its length shows whether it is empty. That of
 * Pulumi Cloud shows nothing, so any of its secrets may be empty.
 */
function mayBeEmpty(ciphertext: string): boolean {
  const [, bytes] = /^v1:[^:]+:([^:]+)$/.exec(ciphertext) ?? [];
  return bytes === undefined || Buffer.from(bytes, "base64").length === emptySecretBytes;
}
