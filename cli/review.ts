/** `npm run review`: brings up a temporary stack with the settings of another one. */
import { isIPv4 } from "node:net";
import { reachableAddress } from "../lib/apps/balancer/address.ts";
import { UserError } from "../lib/system/errors.ts";
import { isMap, parseJson } from "../lib/system/json.ts";
import { print } from "../lib/output/printable.ts";
import { declaredKeys, stackFileOf } from "../lib/pulumi/projectFiles.ts";
import { ownerLabel, ttlLabel } from "../lib/naming/labels.ts";
import { labelIn } from "../lib/naming/resourceTypes.ts";
import { markdownReport } from "../lib/review/markdown.ts";
import { loopback } from "../lib/settings/advertise.ts";
import { providerEngineKeys } from "../lib/settings/providerEngine.ts";
import { reviewSettings } from "../lib/review/reviewStack.ts";
import {
  neededSecrets,
  readProjectConfig,
  readStackConfig,
} from "../lib/settings/writtenConfig.ts";
import { readText } from "../lib/system/localFiles.ts";
import { deployCommands } from "./commandLines/deploy.ts";
import { writeStackFile } from "./import/importedStack.ts";
import { reviewWriter } from "./preview/preview.ts";
import { command } from "./stack/command.ts";
import { defaultStack } from "./stack/selection.ts";
import type { Stack } from "./stack/state.ts";
import { startStack } from "./start/start.ts";
import { asText } from "../lib/settings/values/reader.ts";

const header = "# A review stack. The command `review` overwrites this file; do not commit it.\n";

const givenSecrets = parseJson(process.env["REVIEW_SECRETS"] || "{}");
// No process that this one starts needs them in its environment.
delete process.env["REVIEW_SECRETS"];

await command(
  deployCommands.review,
  async ({ options: { from = defaultStack, address = loopback, markdown }, ...target }) => {
    const write = reviewWriter(markdown);
    if (!isIPv4(address))
      throw new UserError(`--address must be an IPv4 address, but is "${address}".`);
    refuseOtherStack(target);
    const site = { address, hostname: reachableAddress(address, target.engine.address.host) };
    const common = readProjectConfig();
    const [imposed] = reviewSettings(common, site).leftOut;
    if (imposed !== undefined) {
      throw new UserError(
        `Pulumi.yaml sets ${imposed} for all stacks, but a review stack must not have it; move it to the stacks' files.`,
      );
    }
    const file = stackFileOf(from);
    // The review stack gets a copy, since it must not have all of the shared settings.
    const { extends: extended, ...source } = readStackConfig(from);
    const { settings, leftOut } = reviewSettings(source, site);
    const files = [file, ...(extended ? [asText(extended)] : [])].join(" and ");
    const origin = `The settings are from ${files}. Left out: ${leftOut.join(", ") || "nothing"}.`;
    print(origin);
    await writeStackFile(
      target,
      {
        settings: { ...settings, ...withoutProjectEngine() },
        secrets: pickSecrets(neededSecrets(settings)),
      },
      header,
    );
    const code = await startStack(await target.readAgain(), undefined, (...blocks) =>
      write(markdownReport("Stack", target.stack, "The review stack is up.", [origin], blocks)),
    );
    if (code === 0) return 0;
    throw new UserError(
      "The deployment failed, so the stack may be down, or still run an earlier commit. Pulumi's output says why.",
    );
  },
  {
    onError: ({ stack, options }, { message }) =>
      reviewWriter(options.markdown)(
        markdownReport("Stack", stack, "The review stack could not be deployed.", [], [message]),
      ),
  },
);

/** Empty values in the stack's file override the engine that Pulumi.yaml gives to all stacks. */
function withoutProjectEngine(): Record<string, string> {
  const keys = providerEngineKeys.filter((key) => declaredKeys().includes(key));
  return Object.fromEntries(keys.map((key) => [key, ""]));
}

function refuseOtherStack({ stack, resources }: Stack): void {
  const has = (label: string) => resources.some(({ outputs = {} }) => labelIn(outputs, label));
  const isPermanent = has(ownerLabel) && !has(ttlLabel);
  if (!isPermanent && (readText(stackFileOf(stack)) ?? header).includes(header)) return;
  throw new UserError(
    `Stack ${stack} exists, and is not a review stack; name a new one, for example with --stack pr-12.`,
  );
}

function pickSecrets(names: readonly string[]): Map<string, string> {
  const form = 'a JSON object of strings, such as {"password":"…"}';
  if (!isMap(givenSecrets)) throw new UserError(`The variable REVIEW_SECRETS must be ${form}.`);
  const missing = names.filter((name) => typeof givenSecrets[name] !== "string");
  if (missing.length === 0) return new Map(names.map((name) => [name, String(givenSecrets[name])]));
  throw new UserError(
    `A review stack inherits no secrets, and these are missing: ${missing.join(", ")}. Add them to the variable REVIEW_SECRETS, ${form}.`,
  );
}
