import { expect, test } from "vitest";
import { docker } from "../../support/docker.ts";
import { servedPage } from "../quick/servedPage.ts";
import { projectWith } from "../support/stack.ts";

// How fast the page of `npm run status -- --serve` is. quick/page.test.ts has its content.

const stack = "e2e-page-speed";
const project = projectWith({ [stack]: { hostAgent: false, joiners: 2 } });
const { open } = servedPage(project, stack);

test("the page shows a killed member within two seconds", async (context) => {
  const page = await open(context);
  await page.getByRole("heading", { name: `Stack ${stack} is healthy.` }).waitFor();
  // The first event shows that the engine is streaming them.
  await docker(["kill", `serf-${stack}-joiner-1`]);
  await page.getByText("Container joiner-1 exited").first().waitFor();

  await docker(["kill", `serf-${stack}-joiner-2`]);
  const begin = Date.now();
  await page.getByRole("button", { name: "joiner-2" }).filter({ hasText: "exited" }).waitFor();
  expect(Date.now() - begin).toBeLessThan(2000);
});
