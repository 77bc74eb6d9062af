import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { text } from "node:stream/consumers";
import { afterEach, expect, test, vi } from "vitest";
import { copy } from "../../../../../../lib/cluster/data/backup/transfer.ts";
import { FakeEngine } from "../../../../support/fakeEngine.ts";
import { temporaryFolder } from "../../../../support/temporaryFolder.ts";

afterEach(() => vi.unstubAllEnvs());

/** Copies from the engine `far`, with a shell script as the docker client. */
function copyWith(
  script: string,
  read: typeof text = text,
  from = "copier:/backup",
): Promise<string> {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "docker"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  vi.stubEnv("PATH", [folder, process.env["PATH"]].join(delimiter));
  return copy(new FakeEngine("far"), [from, "-"], ({ stdout }) => read(stdout));
}

test("the client copies from the given engine", async () => {
  expect(await copyWith('echo "$DOCKER_HOST $*"')).toBe(
    "tcp://far.example:2375 cp copier:/backup -\n",
  );
});

test.each([
  ["echo 'no space left' >&2; exit 1", "no space left"],
  ["exit 1", "it was stopped"],
  ["kill -9 $$", "it was stopped"],
])("a copy fails if the client ends with `%s` after a part of the data", async (end, reason) => {
  await expect(copyWith(`echo part; ${end}`)).rejects.toThrow(`docker cp has failed: ${reason}`);
});

test("a reader that fails ends the client, and its error is the one reported", async () => {
  const read = () => Promise.reject(new Error("disk full"));
  await expect(copyWith("exec sleep 600", read)).rejects.toThrow("disk full");
});

test("a full disk is named, and not the connection that has ended because of it", async () => {
  const reset = "echo 'write: connection reset by peer' >&2; exit 1";
  const write = (stream: Parameters<typeof text>[0]) =>
    text(stream).then(() => Promise.reject(Object.assign(new Error("write"), { code: "ENOSPC" })));
  await expect(copyWith(reset, write)).rejects.toThrow("The disk of the backup's folder is full.");
  await expect(copyWith(reset, text, "-")).rejects.toThrow("Its disk is probably full");
});
