import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { paste } from "../../support/interactiveShell.ts";
import { remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { useLocalBaseImages, withLocalHaproxy } from "./exampleImages.ts";

const stack = "e2e-tutorial";
const port = 18_802;

const project = projectWith({ [stack]: {} }, { isUp: false });

/** Addresses, measurements and the widths of columns differ from run to run, and Serf lists tags in any order. */
function normalize(line: string): string {
  return line
    .replaceAll(/\d+(\.\d+){3}|load [\d. ]+, memory \d+/g, "")
    .split(/[\s,]+/)
    .filter(Boolean)
    .sort()
    .join(" ");
}

test("the tutorial's commands work in one shell, and print what it shows", async () => {
  await useLocalBaseImages(project);
  const text = (await withLocalHaproxy(readFileSync("docs/start/tutorial.md", "utf8")))
    .replaceAll(/(?<=serf-|--create |--yes |--stack )tutorial/g, stack)
    .replaceAll("8080", String(port));
  // An indented block has commands, and a block of text after it has a part of their output.
  const steps = [...text.matchAll(/\n((?: {4}.*\n)+)(?:\n```text\n([^`]+)```)?/g)];
  expect(steps.length).toBeGreaterThan(8);
  const separator = "-- next step --";
  const listContainers = `echo containers: $(docker ps --quiet --filter label=serf.stack=${stack} | sort)`;
  const script = steps
    .map(([, commands]) => commands)
    .join(`${listContainers}\necho '${separator}'\n`);
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !name.startsWith("PULUMI_")),
  );
  const output = await paste(project.dir, script, { env, timeout: 850_000 });

  for (const [index, printed] of output.split(separator).entries()) {
    // A log's lines begin with the time.
    const lines = printed
      .split("\n")
      .map((line) => normalize(line.replace(/^\s*[\d/]+ [\d:]+ /, "")));
    const shown = (steps[index]![2] ?? "").split("\n").filter(Boolean);
    expect(lines, printed).toEqual(expect.arrayContaining(shown.map(normalize)));
  }
  // From before the handler exists until it is fixed.
  const edits = steps.map(([, commands]) => commands!.includes("handlers/deploy"));
  const lists = output
    .match(/^containers:.*/gm)!
    .slice(edits.indexOf(true) - 1, edits.lastIndexOf(true) + 1);
  expect(lists.length).toBeGreaterThan(3);
  expect([...new Set(lists)]).toEqual([expect.stringMatching(/( \w{12}){4}/)]);
  // The page only describes this line, whose wording depends on the shell.
  expect(output).toMatch(/exited with code 1(\n {2}.*)+\/deployed: Read-only file system\n/);
  expect(await remainsOf(stack)).toEqual([]);
});
