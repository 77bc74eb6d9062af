// Apart from program.ts, which loads the YAML parser: helper scripts that describe a container must start quickly.

/** The settings of a user's program that name secrets. */
export interface SecretSettings {
  readonly secretEnvironment: Readonly<Record<string, string>>;
  readonly secrets?: readonly string[];
}

/** The entries of the setting `secrets` that a container has as files. */
export function secretsOf({ secrets = [], secretEnvironment }: SecretSettings): string[] {
  return [...new Set([...secrets, ...Object.values(secretEnvironment)])];
}
