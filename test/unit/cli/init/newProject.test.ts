import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { addIgnoreRules, projectFiles, starterStack } from "../../../../cli/init/newProject.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

beforeEach(() => {
  const previous = process.cwd();
  process.chdir(temporaryFolder());
  onTestFinished(() => process.chdir(previous));
});

test("the first stack builds the repository's Dockerfile, with the port of its last stage", () => {
  expect(starterStack()).toContain("image: nginx");
  writeFileSync("Dockerfile", "FROM a\nEXPOSE 9229\nFROM b\nexpose 3000/tcp\n");
  expect(starterStack()).toMatch(/build: \.\n +port: 3000 /);
});

test("ignore rules are added once, after the user's own, also to a Dockerfile's own file", async () => {
  writeFileSync(".gitignore", "/node_modules/\r\nlog");
  writeFileSync("Dockerfile.dockerignore", "*\n!src\n");
  expect([...(await addIgnoreRules()).keys()]).toEqual([
    ".gitignore",
    ".dockerignore",
    "Dockerfile.dockerignore",
  ]);
  expect(readFileSync(".gitignore", "utf8")).toBe(
    "/node_modules/\r\nlog\n.serf\nPulumi.pr-*.yaml\n",
  );
  expect(readFileSync("Dockerfile.dockerignore", "utf8")).toBe(
    "*\n!src\n.serf\nPulumi.*\nnode_modules\n.git\n",
  );
  expect((await addIgnoreRules()).size).toBe(0);
});

test("a project in a subfolder builds the root's Dockerfile, and stays out of its context", async () => {
  for (const folder of [".git", "infra"]) mkdirSync(folder);
  writeFileSync("Dockerfile", "FROM a\nEXPOSE 3000\n");
  process.chdir("infra");
  expect(starterStack()).toMatch(/build: \.\.\n +port: 3000 /);
  await addIgnoreRules();
  expect(readFileSync("../.dockerignore", "utf8")).toBe(
    "infra/.serf\ninfra/Pulumi.*\ninfra/node_modules\nnode_modules\n.git\n",
  );
});

test("a new project names its containers as a clone does", () => {
  const autonaming = (text: string) =>
    (parse(text) as { config: Record<string, unknown> }).config["pulumi:autonaming"];
  const ofClone = autonaming(
    readFileSync(new URL("../../../../Pulumi.yaml", import.meta.url), "utf8"),
  );
  expect(ofClone).toBeDefined();
  expect(autonaming(projectFiles()["Pulumi.yaml"]!)).toEqual(ofClone);
});
