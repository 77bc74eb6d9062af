// The first preview of each example in the documents, with the default policies.
import { cpSync, readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { offlineVariable } from "../../lib/cluster/preflight/offline.ts";
import { declaredSettings } from "./support/documents.ts";
import { exampleSecrets, findExamples, writeExampleFiles } from "./support/examples.ts";
import { temporaryFolder } from "./support/temporaryFolder.ts";
import { asConfig, gossipKey, verdict } from "./support/verdict.ts";

const examples = findExamples();

/** The policies that are not mandatory by default, with their levels. */
const levels = JSON.parse(readFileSync("policy/config/default.json", "utf8")) as object;

const defaults = Object.entries(declaredSettings() as Record<string, { default?: unknown }>)
  .filter(([, declared]) => "default" in declared)
  .map(([key, declared]) => [key, declared.default] as const);

/** Makes a copy of the project the working directory until the test ends. */
function enterCopy(): string {
  const [root, folder] = [process.cwd(), temporaryFolder()];
  for (const name of ["docker", "Pulumi.yaml"])
    cpSync(name, join(folder, name), { recursive: true });
  for (const name of ["components", "examples"]) symlinkSync(resolve(name), join(folder, name));
  process.chdir(folder);
  onTestFinished(() => process.chdir(root));
  return folder;
}

test("the examples are found", () => {
  expect(examples.length).toBeGreaterThan(40);
});

test.each(examples)("$place violates only the policies that it names", async (example) => {
  writeExampleFiles(enterCopy(), example);
  vi.stubEnv(offlineVariable, "true");
  const own = Object.entries(example.config).map(
    ([key, value]) => [key.replace(/^serf:/, ""), value] as const,
  );
  const settings = {
    ...Object.fromEntries(defaults),
    secrets: exampleSecrets,
    gossipKey,
    ...Object.fromEntries(own),
  };
  const violations = await verdict(asConfig(settings), true);
  const violated = new Set(violations.map((text) => text.split(":")[0]!));
  expect(
    [...violated].filter((policy) => !(policy in levels)),
    violations.join("\n"),
  ).toEqual(example.relaxed.toSorted());
});
