import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { packedPackage, repositoryIn, runIn } from "../../support/installedProgram.ts";
import { temporaryFolder } from "../../support/stack.ts";

// The installation that docs/teams/repository.md describes, with packages from the registry.

const folder = temporaryFolder();
let repository: string;

beforeAll(async () => {
  repository = await repositoryIn(join(folder, "repository"));
});

/** Creates an empty project, and returns a function that runs a script there with this version of npm. */
async function projectWithNpm(name: string, version: number) {
  const [project, tools] = [join(folder, name), join(folder, `${name}-tools`)];
  for (const path of [project, tools]) {
    mkdirSync(path);
    writeFileSync(join(path, "package.json"), "{}");
  }
  const own = Object.entries(process.env).filter(([key]) => !/^(PULUMI_|npm_)/.test(key));
  const PATH = `${tools}/node_modules/.bin:${process.env["PATH"]!}`;
  const options = { env: { ...Object.fromEntries(own), PATH }, timeout: 800_000 };
  await runIn(tools, ["npm", "install", `npm@${version}`], options);
  const sh = (script: string) => runIn(project, ["bash", "-ec", `exec 2>&1; ${script}`], options);
  expect(await sh("npm --version")).toMatch(new RegExp(`^${version}\\.`, "m"));
  return sh;
}

const preview = "npx serf-cluster preview --offline --summary";

test.each([10, 11, 12])("npm %i installs the package from a Git repository", async (version) => {
  const sh = await projectWithNpm(`npm-${version}`, version);
  const [commands] = /^ {4}echo allow-git[^]*? init$/m.exec(
    readFileSync("docs/teams/repository.md", "utf8"),
  )!;
  await sh(commands.replace(/git\+https\S+/, repository));
  expect(await sh(preview)).toContain("members join");
});

test("beside TypeScript 7, `init` prints the commands after which the stack works", async () => {
  const sh = await projectWithNpm("typescript-7", 12);
  await sh(`npm install --save-dev typescript@7; npm install ${await packedPackage()}`);
  const refusal = await sh("npx serf-cluster init").catch(String);
  expect(refusal).toMatch(/TypeScript 7\./);
  await sh(refusal.match(/^ +npm .*$/gm)!.join("\n"));
  await sh("npx serf-cluster init");
  expect(await sh(preview)).toContain("members join");
});
