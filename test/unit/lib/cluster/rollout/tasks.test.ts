import { expect, test } from "vitest";
// First, because it replaces Pulumi for the imports below.
import { useModel } from "./model.ts";
import { RunError } from "@pulumi/pulumi";
import { runError } from "../../../../../components/runtime/inputError.ts";

const model = useModel();

const changedSettings = "This `up` changes groups.web.app.user (www → absent).";
const config = { groups: { web: { count: 1, version: {} } }, changedSettings };

test("the error of a task follows the changed settings", async () => {
  const taskError = new RunError("The release did not complete.");
  expect(await model().up({ ...config, taskError })).toBe(
    `${changedSettings}\nThe release did not complete.`,
  );
});

test("the error of an input, which Pulumi prints by itself, is not repeated", async () => {
  const taskError = runError("The image has no such user.");
  expect(await model().up({ ...config, taskError })).toBe(
    `${changedSettings}\nThe change has stopped at the error above.`,
  );
});
