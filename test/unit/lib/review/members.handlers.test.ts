import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { textReview } from "../../../../lib/review/markdown.ts";
import { deployed, previewOf } from "../../support/review.ts";

test("a review names the edited, added and removed scripts, and replaces no member", async () => {
  // The setting takes only a path in the project.
  const handlerFolder = mkdtempSync("node_modules/.handlers-");
  onTestFinished(() => rmSync(handlerFolder, { recursive: true }));
  const write = (name: string, text: string) =>
    writeFileSync(join(handlerFolder, name), text, { mode: 0o755 });
  for (const name of ["deploy", "kept", "removed"]) write(name, "echo 1");
  const groups = { db: { count: 1, workload: { image: "db:1" } } };
  const config = { groups, handlerFolder, handlers: { deploy: "user" } };
  const stack = await deployed(config);

  write("deploy", "echo 2");
  rmSync(join(handlerFolder, "removed"));
  mkdirSync(join(handlerFolder, "lib"));
  write("lib/helper", "");
  const review = textReview(await previewOf(stack, config), { stack: "test" });
  expect(review).toContain(
    "The handlers deploy, lib, removed change. 2 members reload their configuration",
  );
  expect(review).toMatch(
    /db-1 +reloads its configuration +as it runs +handlerFolder: deploy, lib, removed$/m,
  );
});
