/** What a resource is comes from `lib/cluster/state`; see decision 30 in docs/contributing/decisions.md. */
import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

const sources = globSync(["index.ts", "{cli,components,github,lib,policy,programs}/**/*.ts"]);

/** The files that have a match outside of their comments. */
function filesWith(pattern: RegExp): string[] {
  const codeOf = (file: string) => readFileSync(file, "utf8").replace(/^\s*(\/?\*|\/\/).*$/gm, "");
  return sources.filter((file) => pattern.test(codeOf(file))).sort();
}

/** A string method of a URN, a regular expression that is applied to one, or the middle of a URN in a pattern. */
const takesUrnApart =
  /(\burn|Urn)[!?]?\.(endsWith|includes|indexOf|lastIndexOf|match|replace|slice|split|startsWith|substring)|\.(exec|test)\((\w+\.)?\w*(\burn|Urn)\)|split\("::"\)|Type\}(\$|::)/;

test.each([
  'urn.endsWith("::storage")',
  "/-app$/.exec(step.urn)",
  'parent?.split("::")[2]',
  "`${commandType}::host`",
])("%s counts as taking a URN apart", (code) => {
  expect(code).toMatch(takesUrnApart);
});

test("only one file knows the grammar of a URN", () => {
  expect(filesWith(takesUrnApart)).toEqual([
    // It checks the form of Pulumi's answer.
    "components/runtime/pulumiInternals.ts",
    "lib/naming/urn.ts",
    // It matches a user's pattern against a whole URN.
    "lib/pulumi/pulumiCommand.ts",
  ]);
});

test("only the readers of the state, and code that has no state, get the parts of a URN", () => {
  const readers = ["lib/cluster/state/resources.ts", "lib/migrations/resourceNames.ts"];
  // Pulumi names the resources of a preview and of a saved plan only by their URNs.
  const withoutState = [
    "cli/stack/declaredCluster.ts",
    "components/planning/checks/exclusions.ts",
    "lib/docker/images/savedPlan.ts",
    "lib/review/preview.ts",
    "policy/rules/rule.ts",
    "policy/rules/secrets.ts",
  ];
  const printingNames = [
    "cli/stack/refusals.ts",
    "cli/start/plan.ts",
    "lib/cluster/preflight/replacements.ts",
  ];
  const allowed = [...readers, ...withoutState, ...printingNames];
  expect(filesWith(/naming\/urn\.ts/).filter((file) => !allowed.includes(file))).toEqual([]);
});

test("only the readers of the state parse the input of a recorded command", () => {
  expect(
    filesWith(/\["stdin"\](?![,\s]*[:}])|\binputOf\(command|\{ stdin \} = (in|out)puts/),
  ).toEqual([
    // It replaces the input in a saved plan, without reading it.
    "cli/start/planSecrets.ts",
    // A command compares its own input with the previous one.
    "components/runtime/scriptNotes.ts",
    "lib/apps/recorded.ts",
    "lib/cluster/state/commands.ts",
    "lib/migrations/resourceNames.ts",
  ]);
});
