import { existsSync, globSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import {
  codeBlocksIn,
  commandErrors,
  declaredSettings,
  linkedFiles,
  linkErrors,
  pathErrors,
  settingErrors,
} from "./support/documents.ts";

const { scripts, version } = JSON.parse(readFileSync("package.json", "utf8")) as {
  readonly scripts: Readonly<Record<string, string>>;
  readonly version: string;
};

const read = (file: string) => readFileSync(file, "utf8");

const documents = [
  ...["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"],
  ...["test/bench/README.md", "cli/setup/go/README.md"],
  ...globSync("docs/**/*.md"),
];

describe.each(documents)("%s", (file) => {
  test("has no comment in a command, which zsh would pass on as arguments", () => {
    const outsideFences = read(file).replaceAll(/```[^]*?```/g, "");
    expect(outsideFences.match(/^ {4,}\S.* # .*/gm)).toBeNull();
  });

  test("has no broken links", () => {
    expect(linkErrors(file, read(file))).toEqual([]);
  });

  test("names existing commands", () => {
    expect(commandErrors(read(file), scripts)).toEqual([]);
  });

  test("names existing settings", () => {
    expect(settingErrors(read(file), declaredSettings())).toEqual([]);
  });

  test("names existing files and folders", () => {
    expect(pathErrors(read(file))).toEqual([]);
  });
});

describe("README.md", () => {
  const readme = read("README.md");

  test("is short", () => {
    expect(readme.trimEnd().split("\n").length).toBeLessThanOrEqual(120);
  });

  test("links to the index of the manual", () => {
    expect(linkedFiles("README.md", readme)).toContain("docs/README.md");
  });

  test("quotes index.ts", () => {
    const { text } = codeBlocksIn(readme).find(({ language }) => language === "ts")!;
    expect(read("test/support/program.ts")).toContain(text.replaceAll(/^/gm, "  "));
  });

  test("says how the tests are run, as CI runs them", () => {
    expect(readme.includes("`npm test`")).toBe(true);
    expect(read(".ci/run")).toMatch(/^npm test$/m);
  });
});

test("the index of the manual links to every page", () => {
  const index = "docs/README.md";
  const linked = [index, ...linkedFiles(index, read(index))];
  expect(globSync("docs/**/*.md").filter((page) => !linked.includes(page))).toEqual([]);
});

test("the documents and headings that messages and comments name exist", () => {
  const sources = globSync([
    "{cli,components,github,lib,policy,programs}/**/*.{ts,mjs}",
    "{.,examples/stacks,.github/workflows}/*.{yaml,yml}",
  ]);
  const named = sources.flatMap(
    (file) => read(file).match(/(?<![\w/])docs\/[\w/-]+\.md(#[\w-]+)?/g) ?? [],
  );
  expect(named.length).toBeGreaterThan(10);
  expect(linkErrors("README.md", named.map((path) => `[it](${path})`).join("\n"))).toEqual([]);
});

test("the newest release in CHANGELOG.md is the version in package.json", () => {
  const releases = [
    ...read("CHANGELOG.md").matchAll(/^## \[(\d+\.\d+\.\d+)\] - \d{4}-\d\d-\d\d$/gm),
  ];
  expect(releases[0]?.[1]).toBe(version);
});

// What the checks above accept and refuse.
describe("the checks", () => {
  test.each([
    "[there](docs/nowhere.md)",
    "![a picture](bench/results/none.svg)",
    "[in this one](#no-such-heading)",
    "[in another](CHANGELOG.md#no-such-heading)",
    "[lines](index.ts#L1)",
    "[by reference][one]\n\n[one]: docs/nowhere.md",
  ])("find a broken link: %s", (text) => {
    expect(linkErrors("README.md", text)).toHaveLength(1);
  });

  test.each([
    "[there](LICENSE) and [there](./docker/handlers)",
    "[elsewhere](https://example.com/#x)",
    "# The *first* `npm start`, again\n\n[up](#the-first-npm-start-again)",
    "# One\n\n# One\n\n[the second](#one-1)",
    "`[no](link)` and\n\n    [no](link)\n\n```\n[no](link)\n```",
  ])("accept a link: %s", (text) => {
    expect(linkErrors("README.md", text)).toEqual([]);
  });

  test("resolve links from the document's folder", () => {
    expect(linkErrors("test/bench/README.md", "[results](results/results.md)")).toEqual([]);
    expect(
      linkErrors("test/bench/README.md", "[results](test/bench/results/results.md)"),
    ).toHaveLength(1);
  });

  test.each(["`npm run nothing`", "    npm run nothing -- --stack dev", "`npm check`"])(
    "find a nonexistent command: %s",
    (text) => {
      expect(commandErrors(text, { start: "", check: "" })).toHaveLength(1);
    },
  );

  test("accept existing commands, and prose", () => {
    const text =
      "`npm start`, `npm run check`, `npm ci`; npm keeps some options.\n\n    npm start\n";
    expect(commandErrors(text, { start: "", check: "" })).toEqual([]);
  });

  test.each([
    "`pulumi config set joiner 3`",
    "    npm run pulumi -- config set --stack dev --path tag.rack a7",
    "    config set --type string --path tag.rack a7",
    "```yaml\nconfig:\n  serf:joiner: 3\n```",
  ])("find an unknown setting: %s", (text) => {
    expect(settingErrors(text, declaredSettings())).toHaveLength(1);
  });

  test("accept existing settings", () => {
    const text = [
      "`pulumi config set joiners 3`, `config set --path --type string tags.version 1.10`",
      "    pulumi config set --stack prod --secret \\\n      gossipKey KEY",
      "```yaml\nconfig:\n  serf:groups:\n    web: 2\n```",
      "`serf:cluster:Joiners`",
    ].join("\n\n");
    expect(settingErrors(text, declaredSettings())).toEqual([]);
  });

  test.each([
    "`components/nothing.ts`",
    "`node programs/nothing.ts < input.json`",
    "`lib/nothing/*.ts`",
  ])("find a missing path: %s", (text) => {
    expect(pathErrors(text)).toHaveLength(1);
  });

  test("accept existing paths, and paths outside the project", () => {
    const text =
      "`docker/Dockerfile`, `./lib/host/preload.mjs`, `docs/*.md`, `.serf/state`, `/etc/serf`";
    expect(pathErrors(text)).toEqual([]);
    expect(existsSync("docker/Dockerfile")).toBe(true);
  });
});
