import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { deploy } from "./support/program.ts";

test("the documents describe each output that the program returns", async () => {
  const names = Object.keys((await deploy()).outputs);
  expect(names).toContain("members");
  for (const name of names) {
    expect(readFileSync("docs/start/concepts.md", "utf8")).toMatch(
      new RegExp(`outputs are [^.]*\`${name}\``),
    );
    expect(readFileSync("docs/reference/pulumi.md", "utf8")).toMatch(
      new RegExp(`^\\| \`${name}\``, "m"),
    );
  }
});
