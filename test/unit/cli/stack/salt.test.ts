import { readFileSync, readlinkSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { replaceFile, unsalted } from "../../../../cli/stack/salt.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const salt = "encryptionsalt: v1:abc:v1:def:ghi==\n";

test("a file that only got the salt and was reformatted is restored byte for byte", () => {
  const before =
    "# ours\nbase: &base { joiners: 1 }\nconfig:\n  <<: *base\n  tags: { zone:   north }\n  serf:protect: true\n";
  const now =
    '# ours\nconfig:\n  serf:joiners: "1"\n  serf:protect: "true"\n  serf:tags:\n    zone: north\n';
  expect(unsalted(before, now + salt)).toBe(before);
});

test.each([
  ["joiners: 0x2", 'joiners: "2"'],
  ["joiners: ~", 'joiners: ""'],
  ["gossipPort: 2_5102", 'gossipPort: "25102"'],
  ["keyRotation: 017", 'keyRotation: "15"'],
  ["keyRotation: 0b10", 'keyRotation: "2"'],
  ["serfVersion: 2020-01-02", "serfVersion: 2020-01-02 00:00:00 +0000 UTC"],
  ["tags: { a: 1.10, b: 1_0.5, c: 0o17, d: ~ }", "tags: {a: 1.1, b: 10.5, c: 15, d: null}"],
  ["tags: { a: 2020-1-1 }", "tags: {a: '2020-01-01 00:00:00 +0000 UTC'}"],
  ["tags: { a: 2020-01-01T10:11:12Z }", "tags: {a: '2020-01-01 10:11:12 +0000 UTC'}"],
  ["tags: { a: 2020-01-01 10:11:12.5 }", "tags: {a: '2020-01-01 10:11:12.5 +0000 UTC'}"],
  ["tags: { a: 2020-01-01T10:11:12+02:00 }", "tags: {a: '2020-01-01 10:11:12 +0200 +0200'}"],
])("%s, which Pulumi writes as %s, is restored", (own, written) => {
  const before = `config:\n  serf:${own}\n`;
  expect(unsalted(before, `config:\n  serf:${written}\n${salt}`)).toBe(before);
});

test("a value that was quoted meanwhile stays quoted", () => {
  const now = 'config:\n  serf:tags: { a: "2020-01-01", b: "2_0" }\n';
  const before = "config:\n  serf:tags: { a: 2020-01-01, b: 2_0 }\n";
  expect(unsalted(before, now + salt)).toBe(now);
});

test("a setting that was changed meanwhile is kept", () => {
  const now = 'config:\n  serf:joiners: "2"\n';
  expect(unsalted("config:\n  serf:joiners: 1\n", now + salt)).toBe(now);
});

test.each([
  ["a value", "config:\n  serf:gossipKey:\n    secure: v1:abc\n"],
  ["a value within others", "config:\n  serf:tags: { a: [{ secure: v1:abc }] }\n"],
])("the salt is kept when %s is encrypted", (_, now) => {
  expect(unsalted("config: {}\n", salt + now)).toBe(salt + now);
});

test("a salt that was there before is kept", () => {
  const now = `config: {}\n${salt}`;
  expect(unsalted(salt, now)).toBe(now);
});

test("a file that was created only for the salt is deleted", () => {
  expect(unsalted(undefined, salt)).toBeUndefined();
  expect(unsalted("", salt)).toBe("");
});

test("files without a salt, and files that cannot be parsed, are not changed", () => {
  expect(unsalted(undefined, "config: {}\n")).toBe("config: {}\n");
  const broken = `config: {\n${salt}`;
  expect(unsalted("config: {}\n", broken)).toBe(broken);
});

test("a file that is a symbolic link stays one, and its target keeps its permissions", async () => {
  const folder = temporaryFolder();
  const [link, target] = [join(folder, "Pulumi.dev.yaml"), join(folder, "shared.yaml")];
  writeFileSync(target, "old", { mode: 0o600 });
  symlinkSync("shared.yaml", link);
  await replaceFile(link, "new");
  expect(readlinkSync(link)).toBe("shared.yaml");
  expect(readFileSync(target, "utf8")).toBe("new");
  expect(statSync(target).mode & 0o777).toBe(0o600);
});
