import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { expect, onTestFinished } from "vitest";
import { convertProject } from "../../../../../lib/apps/compose/convert.ts";
import type { ComposeProject, ComposeService } from "../../../../../lib/apps/compose/model.ts";
import { settingsErrorsOf } from "../../../support/settings.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

/** Makes an empty folder the working directory of the current test. */
export function enterEmptyFolder(): void {
  const previous = process.cwd();
  process.chdir(temporaryFolder());
  onTestFinished(() => process.chdir(previous));
}

export function write(path: string, text = ""): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return resolve(path);
}

/** Converts services, and expects that the result is a valid configuration. */
export function convert(
  services: Record<string, ComposeService>,
  more: Partial<ComposeProject> = {},
) {
  const { settings, secrets, notes } = convertProject({ name: "shop", services, ...more });
  const values = Object.entries({ ...settings, secrets: Object.fromEntries(secrets) }).map(
    ([key, value]) => [key, JSON.stringify(value)] as const,
  );
  expect(
    settingsErrorsOf(Object.fromEntries(values), { isSecret: (key: string) => key === "secrets" }),
  ).toEqual([]);
  const groups = Object.entries(
    settings["groups"] as Record<string, { app: Record<string, unknown> }>,
  );
  const apps = Object.fromEntries(groups.map(([name, { app }]) => [name, app]));
  const listed = notes.map(({ service, key, text }) => `${service}, ${key}: ${text}`).join("\n");
  return { settings, secrets, apps, listed };
}

export const image = "site:1";
