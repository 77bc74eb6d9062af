import {
  existsSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { replaceFile, withTemporaryFolder } from "../../../../lib/system/writtenFiles.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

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

test("a temporary folder is private, and is removed also if the work fails", async () => {
  let used = "";
  const fail = (folder: string) => {
    expect(statSync((used = folder)).mode & 0o777).toBe(0o700);
    return Promise.reject(new Error("failed"));
  };
  await expect(withTemporaryFolder(fail)).rejects.toThrow("failed");
  expect(existsSync(used)).toBe(false);
});
