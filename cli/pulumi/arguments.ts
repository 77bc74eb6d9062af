import { parseArgs } from "node:util";

/** Parses the Pulumi arguments that matter to this project. */
export function parseArguments(args: readonly string[]) {
  const options = {
    stack: { type: "string", short: "s" },
    dest: { type: "string", short: "d" },
    // The values of these options could be mistaken for a command, or for a key of `config set`.
    verbose: { type: "string", short: "v" },
    "config-file": { type: "string" },
    cwd: { type: "string", short: "C" },
    config: { type: "string", short: "c" },
    type: { type: "string" },
    color: { type: "string" },
    "secrets-provider": { type: "string" },
    "copy-config-from": { type: "string" },
    target: { type: "string", short: "t", multiple: true },
    exclude: { type: "string", short: "x", multiple: true },
    secret: { type: "boolean" },
    help: { type: "boolean", short: "h" },
  } as const;
  const { positionals, values } = parseArgs({ args: [...args], options, strict: false });
  const [group = "", command = "", key, value] = positionals;
  // Pulumi also takes `-s=NAME`.
  const stack = typeof values.stack === "string" ? values.stack.replace(/^=/, "") : undefined;
  // In `stack select`, -c is short for --create, so what follows it is the stack.
  const named = key ?? stack ?? (typeof values.config === "string" ? values.config : undefined);
  const created = group === "stack" && /^(init|select)$/.test(command) ? named : undefined;
  return { ...values, stack, created, group, command: `${group} ${command}`, key, value };
}
