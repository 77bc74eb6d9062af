/** The files of a project in a site's own repository. */
import { randomUUID } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { appendFile, readFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { readText } from "../../lib/system/localFiles.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";
import { generatedIdPrefix, projectIdKey } from "../../lib/pulumi/projectFiles.ts";
import { entryFile } from "../../lib/pulumi/usage.ts";
import { project } from "../../lib/naming/names.ts";
import { findUpwards } from "../../lib/system/packageManager.ts";

/** The path from the current folder. */
export const repositoryRoot = (): string => dirname(findUpwards([".git"]) ?? ".git");

/** The folder with the repository's Dockerfile: the project's, or the root above it. */
const buildContext = (): string | undefined =>
  [".", repositoryRoot()].find((folder) => existsSync(join(folder, "Dockerfile")));

/** The contents by file name. The settings are not declared, so that the files stay valid when the package is updated. */
export function projectFiles(): Readonly<Record<string, string>> {
  return {
    "Pulumi.yaml": `name: ${project}
description: A site on a Serf cluster of Docker containers
# Keeps other projects away from this one's stacks. Change it only in a copy that becomes another project.
${projectIdKey}: ${generatedIdPrefix}${randomUUID()}
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --import=serf-cluster/preload
main: ${entryFile}
config:
  # Puts the stack's name into the names of app containers, and keeps those of Swarm services short.
  pulumi:autonaming:
    value:
      providers:
        docker:
          pattern: \${project}-\${stack}-\${name}-\${hex(7)}
          resources:
            docker:index/service:Service:
              pattern: \${name}-\${hex(7)}
`,
    [entryFile]: `// The Pulumi program. Its settings are in Pulumi.STACK.yaml.
export * from "serf-cluster/stack";
`,
    "Pulumi.dev.yaml": starterStack(),
  };
}

/** A stack that runs the repository's Dockerfile, or else nginx. */
export function starterStack(): string {
  const context = buildContext();
  const dockerfile = context && readText(join(context, "Dockerfile"));
  const exposed = [...(dockerfile ?? "").matchAll(/^\s*EXPOSE\s+(\d+)/gim)].at(-1)?.[1];
  return `config:
  serf:groups:
    web:
      count: 1
      app:
        ${context === undefined ? "image: nginx:1.30" : `build: ${context}`}
        port: ${exposed ?? 80} # the port on which the app listens
        check: / # answers when the app can take requests
  serf:balancer:
    port: 8080
`;
}

/** Keeps the state out of git and out of images. Returns the added rules by file. */
export async function addIgnoreRules(): Promise<Map<string, string[]>> {
  const context = buildContext() ?? ".";
  // These change with a deployment or a checkout. They would cause a new image each time, which no saved plan matches.
  const ofProject = [ownFolder, "Pulumi.*", "node_modules"];
  const notInImages = [...ofProject.map((name) => relative(context, name)), "node_modules", ".git"];
  // BuildKit prefers a Dockerfile's own ignore file.
  const perDockerfile = readdirSync(context).filter((name) => /.\.dockerignore$/.test(name));
  const wanted = [
    [".gitignore", [ownFolder, "node_modules", "Pulumi.pr-*.yaml"]] as const,
    ...[".dockerignore", ...perDockerfile].map(
      (file) => [join(context, file), notInImages] as const,
    ),
  ];
  const added = new Map<string, string[]>();
  for (const [file, rules] of wanted) {
    const text = existsSync(file) ? await readFile(file, "utf8") : "";
    const present = text.split("\n").map((line) => line.trim().replace(/^\/|\/$/g, ""));
    const missing = [...new Set(rules)].filter((rule) => !present.includes(rule));
    if (missing.length === 0) continue;
    const separator = text === "" || text.endsWith("\n") ? "" : "\n";
    await appendFile(file, `${separator}${missing.join("\n")}\n`);
    added.set(file, missing);
  }
  return added;
}
