/** Pulumi hands a stack's whole configuration to the program in one environment variable, whose size Linux limits. */
import { onOneLine } from "../output/printable.ts";
import { maxExecBytes } from "./program/program.ts";

/** The values by their full keys, such as `serf:groups`, with secrets in plain text. */
type Config = Readonly<Record<string, string>>;

/** Why Pulumi cannot start the program on this machine; undefined if it can. macOS allows more. */
export function configSizeError(config: Config): string | undefined {
  const fits = process.platform !== "linux" || variableSize(config) <= maxExecBytes;
  return fits ? undefined : describe(config, "but");
}

/** Under plain Pulumi nothing of this project runs once the limit is exceeded, so the program warns before that. */
export function configSizeWarning(config: Config): string | undefined {
  if (variableSize(config) < 0.9 * maxExecBytes) return undefined;
  return `${describe(config, "and")} Above the limit, Pulumi fails with "argument list too long".`;
}

function describe(config: Config, conjunction: string): string {
  const [largest] = Object.keys(config).toSorted((a, b) => config[b]!.length - config[a]!.length);
  const inKB = (bytes: number) => `${Math.ceil(bytes / 1024)} kB`;
  return (
    `The stack's configuration takes ${inKB(variableSize(config))} (its largest setting is ${onOneLine(largest!.replace(/^serf:/, ""))}), ` +
    `${conjunction} on Linux Pulumi can pass at most ${inKB(maxExecBytes)} to a program; move large values that need no encryption ` +
    "into files, and name those in files or envFile of their app or workload."
  );
}

/**
 * Source: `constructConfig` in
 * https://github.com/pulumi/pulumi/blob/master/sdk/nodejs/cmd/pulumi-language-nodejs/main.go
 */
function variableSize(config: Config): number {
  const entries = Object.entries(config).map(([key, text]) => [key.replace(":", ":config:"), text]);
  // Go's JSON escapes these characters too.
  const json = JSON.stringify(Object.fromEntries(entries)).replaceAll(
    /[<>&\u2028\u2029]/g,
    "\\u0000",
  );
  return Buffer.byteLength(`PULUMI_CONFIG=${json}`);
}
