import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { hasOtherChanges } from "../../../../lib/review/otherChanges.ts";
import { parsePreview, type Preview } from "../../../../lib/review/preview.ts";

const folder = join(import.meta.dirname, "previews");
const recorded = (name: string) =>
  parsePreview(readFileSync(join(folder, `${name}.json`), "utf8"))!;
const onlyKey = ["none", "rotate", "swarm-rotate"];
const others = readdirSync(folder)
  .map((file) => basename(file, ".json"))
  .filter((name) => ![...onlyKey, "fault"].includes(name));

test.each(onlyKey)("the preview %s has no other changes", (name) => {
  expect(hasOtherChanges(recorded(name))).toBe(false);
});

test.each(others)("the preview %s has, also beside a rotation", (name) => {
  const { steps = [] } = recorded(name);
  const rotation = recorded(name.startsWith("swarm") ? "swarm-rotate" : "rotate").steps!;
  expect(hasOtherChanges({ steps })).toBe(true);
  const changed = steps.filter(({ op }) => op !== "same");
  const rest = rotation.filter(({ urn }) => !changed.some((step) => step.urn === urn));
  expect(hasOtherChanges({ steps: [...changed, ...rest] })).toBe(true);
});

test.each([
  ["keyRotation", false],
  ["gossipKey", false],
  ["events", true],
])("a change of the setting %s, which no resource but a command shows: %s", (setting, isOther) => {
  const changes = [{ setting, before: "0", after: "1" }];
  const preview: Preview = { ...recorded("rotate"), facts: [{ kind: "settings", changes }] };
  expect(hasOtherChanges(preview)).toBe(isOther);
});

test("a command that the user has added to index.ts is another change", () => {
  const own = { op: "update", urn: "urn:pulumi:dev::serf::command:local:Command::own" };
  expect(hasOtherChanges({ steps: [...recorded("rotate").steps!, own] })).toBe(true);
});

test("a command that runs again without a new key, as after an upgrade of the code, is another change", () => {
  const steps = recorded("rotate").steps!.filter(({ urn }) => urn.endsWith("::convergence"));
  expect(hasOtherChanges({ steps })).toBe(true);
});
