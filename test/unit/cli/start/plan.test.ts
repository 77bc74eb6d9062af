import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { addOrigin, checkPlan, clearPlan, refuseRunnerEngine } from "../../../../cli/start/plan.ts";
import { engineAt } from "../../../../lib/docker/engine.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const origin = { stack: "dev", program: "p", state: "s" };
let file: string;

beforeEach(() => {
  file = join(temporaryFolder(), "plan.json");
});

test("a plan keeps Pulumi's output, and only matches the inputs it was created from", async () => {
  writeFileSync(file, '{"manifest":{"version":"3"},"resourcePlans":{}}');
  await addOrigin(file, origin);
  expect(JSON.parse(readFileSync(file, "utf8"))).toMatchObject({ manifest: { version: "3" } });
  await expect(checkPlan(file, origin)).resolves.toBeUndefined();
  await expect(checkPlan(file, { ...origin, state: "t" })).rejects.toThrow(
    `The plan ${file} was saved before the state of stack dev changed, so nothing was changed; preview again: ` +
      `\`npm run preview -- --stack dev --save-plan ${file}\`.`,
  );
});

test.each(["{}", "", "[]", "null", '{"manifest":{}}', "no JSON"])(
  "a file with %j is not a plan",
  async (text) => {
    writeFileSync(file, text);
    await expect(checkPlan(file, origin)).rejects.toThrow(
      `The plan ${file} is not a plan that \`npm run preview\` has saved`,
    );
  },
);

test("a file that is missing is named", async () => {
  await expect(checkPlan(file, origin)).rejects.toThrow(
    /--plan is ".*plan\.json", which cannot be read: ENOENT.* type `npm run preview -- --stack dev/,
  );
});

test("an earlier plan is removed before a preview, but no other file", async () => {
  writeFileSync(file, '{"resourcePlans":{}}');
  await clearPlan(file);
  await clearPlan(file);
  expect(existsSync(file)).toBe(false);
  writeFileSync(file, "# notes");
  await expect(clearPlan(file)).rejects.toThrow(
    /^--save-plan is ".*", which exists and is not a plan;/,
  );
  expect(existsSync(file)).toBe(true);
});

test("a plan of a preview that named no engine is not kept", async () => {
  writeFileSync(file, '{"resourcePlans":{"engine":{"host":"ssh://offline.invalid"}}}');
  await expect(addOrigin(file, origin)).rejects.toThrow(
    /^No plan was saved for stack dev, .* ssh:\/\/\.$/,
  );
  expect(existsSync(file)).toBe(false);
});

test("a plan for the engine of GitHub's own runner is refused, and no other", () => {
  const save = (RUNNER_ENVIRONMENT: string, host: string) => () =>
    refuseRunnerEngine({
      stack: "dev",
      engine: engineAt({ host }, "dockerHost"),
      env: { RUNNER_ENVIRONMENT, PULUMI_BACKEND_URL: "s3://state" },
    });
  const local = "unix:///var/run/docker.sock";
  expect(save("github-hosted", local)).toThrow(
    /deleted after the job\. Set dockerHost in Pulumi\.dev\.yaml/,
  );
  expect(save("github-hosted", "ssh://prod.example")).not.toThrow();
  expect(save("self-hosted", local)).not.toThrow();
  expect(save("", local)).not.toThrow();
});
