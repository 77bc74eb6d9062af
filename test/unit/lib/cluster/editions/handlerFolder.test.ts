import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { planEdition, readEdition } from "../../../../../lib/cluster/editions/handlerFolder.ts";
import type { ClusterSettings } from "../../../../../lib/settings/types.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

const editionOf = (handlerFolder: string) =>
  planEdition({ handlerFolder, swarm: "off" } as ClusterSettings).edition!;

function folderWith(text: string, mode: number): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "script"), text, { mode });
  return folder;
}

test.for([
  ["#!/bin/sh\r\necho ü\r\n", 0o600, "#!/bin/sh\necho ü\n"],
  ["\ufeffecho\r\n", 0o700, "echo\n"],
  ["#!/bin/sh\necho\r\n", 0o700, "#!/bin/sh\necho\n"],
  ["#!/bin/sh\necho 'yes\r\n'\n", 0o700, undefined],
  ["#!/bin/sh\r\n\0\r\n", 0o700, undefined],
  ["\ufeffdata\r\n", 0o600, undefined],
] as const)("only a script from Windows is repaired: %j", ([text, mode, repaired]) => {
  const [file] = readEdition(editionOf(folderWith(text, mode)));
  expect(file!.content.toString()).toBe(repaired ?? text);
});

test("the hash depends on the content and on what is executable, and not on the place or the umask", () => {
  const hashOf = (text: string, mode: number) => editionOf(folderWith(text, mode)).hash;
  expect(hashOf("a", 0o700)).toBe(hashOf("a", 0o755));
  expect(new Set([hashOf("a", 0o700), hashOf("b", 0o700), hashOf("a", 0o600)]).size).toBe(3);
});

test("a relative link keeps its meaning in a member's handler folder", () => {
  const folder = temporaryFolder();
  symlinkSync("../../../bin/true", join(folder, "link"));
  expect(readEdition(editionOf(folder))).toMatchObject([{ path: "link", link: "/bin/true" }]);
});
