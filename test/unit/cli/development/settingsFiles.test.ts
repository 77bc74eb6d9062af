import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { settingsFiles } from "../../../../cli/development/settingsFiles.ts";
import { appSettings } from "../../../../lib/settings/apps/app.ts";
import { notArguments } from "../../../../lib/settings/arguments.ts";
import { table } from "../../../../lib/settings/table.ts";

test.each(Object.entries(settingsFiles))(
  "%s has every setting, and nothing stale",
  (path, created) => {
    const text = readFileSync(path, "utf8");
    expect(created(text)).toBe(text);
    const isArgument = (key: string) =>
      !(/^(components\/package|plugin)\//.test(path) && key in notArguments);
    for (const key of Object.keys(table).filter(isArgument))
      expect(text).toMatch(new RegExp(`^( +(readonly |")?|\\| \`)${key}\\b`, "m"));
  },
);

test("generated text is replaced, and the rest is kept", () => {
  const yaml = settingsFiles["Pulumi.yaml"]!;
  const text = yaml("name: serf\nconfig:\n  joiners:\n    default: gone\n  own: 1\n");
  expect(text).toMatch(/^name: serf\nconfig:\n {2}extends:\n {4}description: /);
  expect(text).not.toContain("gone");
  expect(text).toContain("\n  own: 1\n");
  const edited = text.replace("config:\n", "config:\n  # Mine.\n  other: { default: a }\n");
  expect(yaml(edited)).toBe(edited);
  const marks = [
    "before <!-- settings: made by `npm run generate` -->",
    "what was there <!-- end of settings --> after",
  ];
  const document = settingsFiles["docs/reference/settings.md"]!(marks.join("\n"));
  expect(document).toMatch(/^before [^]* after$/);
  expect(document).not.toContain("what was there");
});

test("the effect that most settings of a topic share is stated once", () => {
  const text = readFileSync("docs/reference/settings.md", "utf8");
  expect(
    text.split(appSettings.image.change).filter((rest) => /^(\.| \|)/.test(rest)),
  ).toHaveLength(1);
  expect(text).toContain(`| ${appSettings.volumes.change} |`);
});

test("a file without the marks is refused", () => {
  for (const path of ["Pulumi.yaml", "docs/reference/settings.md"]) {
    expect(() => settingsFiles[path]!("nothing")).toThrow("has no");
  }
});
