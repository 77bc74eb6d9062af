import { UserError } from "../../lib/host/errors.ts";
import { run } from "../../lib/host/run.ts";
import { npmCommand } from "./npm.mjs";

/** They are often set in npm's environment, for example in CI. Without them a command asks, or says what to type. */
const harmless = new Set(["yes", "help"]);

/**
 * Refuses to run when npm has taken an option: the command would not do what the user asked, for example work on
 * another stack. npm passes such an option `--NAME` as the variable `npm_config_NAME` instead of as an argument.
 *
 * @param command what the user types, for example `npm stop`.
 * @param names the command's options, and whether each takes a value.
 * @param isSetting whether a variable's value comes from npm's configuration, and not from the command line.
 */
export async function refuseTakenOptions(
  command: string,
  names: Readonly<Record<string, boolean>>,
  env: NodeJS.ProcessEnv = process.env,
  isSetting: (name: string, value: string) => Promise<boolean> = isNpmSetting,
): Promise<void> {
  const given = Object.keys(names).filter(
    (name) => env[variableOf(name)] !== undefined && !harmless.has(name),
  );
  const taken: string[] = [];
  for (const name of given) {
    const value = env[variableOf(name)]!;
    if (!(await isSetting(name, value))) taken.push(asTyped(name, names[name]!, value));
  }
  if (taken.length === 0) return;
  const options = taken.join(" ");
  throw new UserError(
    `npm has taken ${options} as an option of its own, so nothing was done. Put \`--\` before it: ` +
      `\`${command} -- ${options}\`. If you did not type it, unset ${given.map(variableOf).join(", ")} in your ` +
      "environment.",
  );
}

function variableOf(name: string): string {
  return `npm_config_${name.replaceAll("-", "_")}`;
}

/** npm passes a switch as "true", and `--no-NAME` as "". An option whose value is missing looks the same. */
function asTyped(name: string, takesValue: boolean, value: string): string {
  if (value === "") return `--no-${name}`;
  if (takesValue) return `--${name} ${value === "true" ? "…" : value}`;
  return `--${name}`;
}

/** Asks npm for its configured value, without that variable. */
async function isNpmSetting(name: string, value: string): Promise<boolean> {
  const [file, ...before] = npmCommand();
  const env = { ...process.env, [variableOf(name)]: undefined };
  const said = await run(file, [...before, "config", "get", name], { env }).catch(() => "");
  const setting = said.trim();
  return setting === value || (setting === "false" && value === "");
}
