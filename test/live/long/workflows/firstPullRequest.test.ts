import { cpSync, existsSync, renameSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { packedPackage } from "../../support/installedProgram.ts";
import { temporaryFolder } from "../../support/stack.ts";
import {
  expectDone,
  github,
  operateIn,
  origin,
  pullRequest,
  runFile,
  stack,
  startApi,
} from "./runs.ts";

// A repository with Yarn 4 and no `packageManager` adds the workflows, before it has a backend.

const tools = temporaryFolder();
const mark = join(tools, "script-has-run");
const settings = { variables: {}, environments: {} };
const path = (name: string) => join(origin.folder, name);
const type = (commands: string) =>
  operateIn(origin.folder, "bash", "-ec", `PATH=${tools}/node_modules/.bin:$PATH\n${commands}`);

beforeAll(async () => {
  await operateIn(tools, "npm", "install", "--prefix=.", "@yarnpkg/cli-dist@4");
  const registry = (await run("npm", ["config", "get", "registry"])).trim();
  await origin.begin({
    Dockerfile: 'ARG RUNTIME_IMAGE=busybox:1.37\nFROM ${RUNTIME_IMAGE}\nCMD ["sh"]\n',
    ".gitignore": ".yarn\n",
    ".yarnrc.yml": `nodeLinker: node-modules\nenableScripts: true\nnpmRegistryServer: ${registry}\n`,
    "package.json": JSON.stringify({ scripts: { postinstall: `touch ${mark}` } }),
  });
}, 900_000);

test("the pull request that adds the workflows passes, and runs no install script", async () => {
  cpSync(await packedPackage(), path("serf-cluster.tgz"));
  await type("yarn add --mode=skip-build ./serf-cluster.tgz @pulumi/pulumi");
  await type("npx --no-install serf-cluster init --github");
  renameSync(path("Pulumi.dev.yaml"), path(`Pulumi.${stack}.yaml`));
  origin.renameDev();
  const change = await origin.propose({});
  await startApi(1, change.head);
  const results = await runFile("preview.yml", pullRequest(1, change), settings);
  expectDone(results, "stacks", "fork", `build (${stack})`, "comment");
  expect(github.commentsOf(1)[0]!.body).toMatch(/\d members join/);
  expect(existsSync(mark)).toBe(false);
}, 1_200_000);
