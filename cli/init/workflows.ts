/** This project's GitHub workflows, for a repository that has installed it as a package. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { packageFolder } from "../../lib/pulumi/packageFolder.ts";

const workflows = [
  ...["preview", "preview-comment", "deploy", "deploy-stack", "drift"],
  ...["review-stacks", "review-stack-down", "prune"],
];

/** The contents by file name. Only the installation and the way in which commands are called differ. */
export function workflowFiles(): Readonly<Record<string, string>> {
  const installed = "node_modules/serf-cluster";
  const entries = workflows.map((name) => {
    const file = `.github/workflows/${name}.yml`;
    const text = readFileSync(join(packageFolder, file), "utf8")
      .replaceAll(/\bnpm (?:run )?(?:--silent )?(\w+) -- /g, "npx --no-install serf-cluster $1 ")
      .replaceAll(/\bnode (github\/\w+)\.ts/g, `node ${installed}/dist/$1.js`)
      .replaceAll(".ci/", `${installed}/.ci/`)
      .replaceAll(/^( +- run: )npm ci .*\n/gm, `$&$1node ${installed}/github/buildFromGit.mjs\n`);
    return [file, text] as const;
  });
  return Object.fromEntries(entries);
}
