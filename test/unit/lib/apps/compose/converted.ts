import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { expect, onTestFinished } from "vitest";
import { convertProject } from "../../../../../lib/apps/compose/convert.ts";
import type { ImportOptions } from "../../../../../lib/apps/compose/conversion.ts";
import type { ImageFacts } from "../../../../../lib/apps/compose/images.ts";
import type {
  ComposeMount,
  ComposePort,
  ComposeProject,
  ComposeService,
} from "../../../../../lib/apps/compose/model.ts";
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

/** A Docker engine that has these images and volumes, and no containers. */
export function engineWith(
  images: Record<string, ImageFacts>,
  ...volumes: string[]
): Pick<ImportOptions, "engine"> {
  const inspected = Object.entries(images).map(
    ([name, facts]) =>
      [name, { entrypoint: [], command: [], ports: [], volumes: [], ...facts }] as const,
  );
  return {
    engine: {
      images: new Map(inspected),
      volumes: new Map(volumes.map((name) => [name, {}])),
      containers: [],
      allContainers: [],
    },
  };
}

/** The labels of a container that Compose has created. */
export function composeLabels(service: string, project = "shop", files = "/srv/compose.yaml") {
  const labels = { project, service, oneoff: "False", "project.config_files": files };
  return Object.fromEntries(
    Object.entries(labels).map(([key, value]) => [`com.docker.compose.${key}`, value]),
  );
}

/** Converts services, and expects that the result is a valid configuration. */
export function convert(
  services: Record<string, ComposeService>,
  more: Partial<ComposeProject> = {},
  options: Partial<ImportOptions> = {},
) {
  const imported = convertProject(
    { name: "shop", services, ...more },
    {
      stack: "dev",
      folder: resolve(),
      inputs: [],
      disabled: {},
      // As if the file had every value itself.
      documents: [JSON.parse(JSON.stringify(services).replaceAll("$", () => "$$"))],
      isDeployed: false,
      allowsHome: false,
      engine: undefined,
      ...options,
    },
  );
  const { settings, secrets, notes } = imported;
  const values = Object.entries<unknown>({ ...settings, secrets: Object.fromEntries(secrets) }).map(
    ([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)] as const,
  );
  expect(
    settingsErrorsOf(Object.fromEntries(values), { isSecret: (key: string) => key === "secrets" }),
  ).toEqual([]);
  const groups = Object.entries(
    (settings["groups"] ?? {}) as Record<string, { app: Record<string, unknown> }>,
  );
  const apps = Object.fromEntries(groups.map(([name, { app }]) => [name, app]));
  const text = (selected: typeof notes) =>
    selected.map(({ service, text }) => `${service}, ${text}`).join("\n");
  const decisions = text(notes.filter(({ level }) => level === "decision"));
  const warnings = text(notes.filter(({ level }) => level === "warning"));
  return { ...imported, apps, listed: text(notes), decisions, warnings };
}

export const image = "site:1";

export function volume(source: string, target: string, isReadOnly = false): ComposeMount {
  return { type: "volume", source, target, read_only: isReadOnly };
}

export function bind(source: string, target: string, isReadOnly = false): ComposeMount {
  return { type: "bind", source: resolve(source), target, read_only: isReadOnly };
}

export function published(port: string, target: number, protocol = "tcp"): ComposePort {
  return { published: port, target, protocol };
}

/** The keys of a service that is built from the project's folder with this Dockerfile. */
export function built(dockerfile = "FROM base\nWORKDIR /app\nCOPY . .\n"): ComposeService {
  write("Dockerfile", dockerfile);
  return { build: { context: resolve() } };
}
