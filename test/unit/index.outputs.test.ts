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

test("the documents explain each resource of the default stack, and no other", async () => {
  const [, section] = readFileSync("docs/start/concepts.md", "utf8").split("## The resources");
  const firstColumn = section!
    .split("\n## ")[0]!
    .match(/^\|[^|]*/gm)!
    .join();
  const explained = [...firstColumn.matchAll(/`(.+?)`/g)].map(([, name]) => name);
  // Pulumi does not show the provider.
  const shown = (await deploy()).declared.filter(({ type }) => !type.startsWith("pulumi:"));
  const names = new Set(shown.map(({ name }) => name.replace(/\d+$/, "N")));
  expect(explained.sort()).toEqual([...names].sort());
});
