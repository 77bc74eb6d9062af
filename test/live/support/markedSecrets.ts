import { globSync, readFileSync, statSync } from "node:fs";
import type { Project } from "./project.ts";

/** Each line of the secrets below consists of it, so that a part of a line is found as well. */
export const marker = "Zq7x";

const secrets = {
  password: marker.repeat(5),
  key: ["first", "second", "third"].map((line) => `${marker}${line}${marker}\n`).join(""),
};

/** The settings of an app that has the secrets, as `$PASSWORD` and in the file `/run/secrets/key`. */
export const withSecrets = { secretEnvironment: { PASSWORD: "password" }, secrets: ["key"] };

/** A script that prints both secrets, the key as a logger would: `key: [secret]` three times. */
export const printSecrets = `echo "password: $PASSWORD"; sed 's/^/key: /' /run/secrets/key >&2`;

/** Adds the secrets to a stack's file. */
export async function setSecrets(project: Project, stack: string): Promise<void> {
  for (const [name, value] of Object.entries(secrets)) {
    const set = ["config", "set", "--stack", stack, "--secret", "--path", `secrets.${name}`];
    const { child, ended } = project.start("pulumi", ...set, "--raw");
    child.stdin!.end(value);
    const { code, output } = await ended;
    if (code !== 0) throw new Error(output);
  }
}

/** The files with this text, among those that match the patterns and the state with its history and backups. */
export function filesWith(project: Project, text: string, ...patterns: string[]): string[] {
  const files = globSync([".serf/state/.pulumi/**", ...patterns], { cwd: project.dir });
  return files.filter(
    (file) =>
      statSync(project.path(file)).isFile() && readFileSync(project.path(file)).includes(text),
  );
}
