import { UserError } from "../../lib/system/errors.ts";
import { isInstalled } from "../../lib/pulumi/packageFolder.ts";
import { run } from "../../lib/system/run.ts";
import { npmCommand } from "./npm.mjs";

/** Options often set in npm's environment, such as in CI. Without them a command prompts or prints a hint. */
const harmlessOptions = new Set(["yes", "help"]);

/**
 * Throws if npm consumed an option, because the command would not do what the user asked; it might use the wrong stack.
 * npm passes such an option `--NAME` as the variable `npm_config_NAME` instead of as an argument.
 *
 * @param command what the user types, for example `npm stop`.
 * @param names the command's options, and whether each takes a value.
 * @param isSetting whether a variable's value comes from npm's configuration, and not from the command line.
 */
export async function rejectOptionsConsumedByNpm(
  command: string,
  names: Readonly<Record<string, boolean>>,
  env: NodeJS.ProcessEnv = process.env,
  isSetting: (name: string, value: string) => Promise<boolean> = isNpmSetting,
): Promise<void> {
  // npx passes all arguments on.
  if (isInstalled) return;
  const setOptions = Object.keys(names).filter(
    (name) => env[variableOf(name)] !== undefined && !harmlessOptions.has(name),
  );
  const taken: string[] = [];
  for (const name of setOptions) {
    const value = env[variableOf(name)]!;
    if (!(await isSetting(name, value))) taken.push(formatOption(name, names[name]!, value));
  }
  if (taken.length === 0) return;
  const options = taken.join(" ");
  throw new UserError(
    `npm has taken ${options} as an option of its own, so nothing was done. Put \`--\` before it: ` +
      `\`${command} -- ${options}\`. If you did not type it, unset ${setOptions.map(variableOf).join(", ")} in your ` +
      "environment.",
  );
}

function variableOf(name: string): string {
  return `npm_config_${name.replaceAll("-", "_")}`;
}

/** npm passes a switch as "true", and `--no-NAME` as "". An option whose value is missing looks the same. */
function formatOption(name: string, takesValue: boolean, value: string): string {
  if (value === "") return `--no-${name}`;
  if (takesValue) return `--${name} ${value === "true" ? "…" : value}`;
  return `--${name}`;
}

/** Compares the value with what npm's configuration has when the variable is unset. */
async function isNpmSetting(name: string, value: string): Promise<boolean> {
  const [file, ...npmArgs] = npmCommand();
  const env = { ...process.env, [variableOf(name)]: undefined };
  const output = await run(file, [...npmArgs, "config", "get", name], { env }).catch(() => "");
  const setting = output.trim();
  return setting === value || (setting === "false" && value === "");
}
