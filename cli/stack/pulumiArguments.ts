import { parseArgs } from "node:util";

/** Parses the Pulumi arguments that matter to this project. */
export function parseArguments(args: readonly string[]) {
  const options = {
    stack: { type: "string", short: "s" },
    dest: { type: "string", short: "d" },
    // The options of `config set` that take a value, which could be mistaken for a key.
    "config-file": { type: "string" },
    cwd: { type: "string", short: "C" },
    config: { type: "string", short: "c" },
    type: { type: "string" },
    color: { type: "string" },
    "secrets-provider": { type: "string" },
    "copy-config-from": { type: "string" },
    secret: { type: "boolean" },
    help: { type: "boolean", short: "h" },
  } as const;
  const { positionals, values } = parseArgs({ args: [...args], options, strict: false });
  const [group = "", command = "", key, value] = positionals;
  // Pulumi also takes `-s=NAME`.
  const stack = typeof values.stack === "string" ? values.stack.replace(/^=/, "") : undefined;
  // `stack select` has the option --create.
  const created = group === "stack" && /^(init|select)$/.test(command) ? (key ?? stack) : undefined;
  return { ...values, stack, created, group, command: `${group} ${command}`, key, value };
}
