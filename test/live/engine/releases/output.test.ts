import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { idle, serve } from "../../long/apps/scripted.ts";
import { marker, printSecrets, withSecrets } from "../../support/markedSecrets.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { group, ReleaseBed } from "./bed.ts";

// Apps and builds that print their secrets, and far too much. long/apps/output.test.ts checks what Pulumi stores of it.

const bed = new ReleaseBed("e2e-release-output", "172.31.184", 19_408);
const folder = temporaryFolder();

const secrets = {
  password: marker.repeat(5),
  key: ["first", "second", "third"].map((line) => `${marker}${line}${marker}\n`).join(""),
};

const web = (script: string, app: object) => ({ web: group(script, { ...withSecrets, ...app }) });

const flood = "head -c 50000000 /dev/zero | tr '\\0' x";

/** In lines that are shortened within the password, wherever that is. */
const printMany = `for i in $(seq 999); do printf "%s." "$PASSWORD"; done; echo; ${printSecrets}`;

test.each([
  ["a release command", idle, { release: ["sh", "-c", `${printMany}; exit 3`] }],
  ["a new instance", `${printMany}; exit 3`, {}],
  ["a health check", idle, { checkCommand: `{ ${flood}; ${printMany}; } >&2; exit 1` }],
])("the error of %s that fails has no secret", async (_, script, app) => {
  const output = await bed.refuse(web(script, app), { secrets });
  expect(output).toContain("key: [secret]");
  expect(output).not.toContain(marker);
  expect(output).toContain("characters omitted");
  expect(output.length).toBeLessThan(30_000);
});

test.each([
  ["", "sed 's/^/key: /' /run/secrets/key"],
  [
    ", even where BuildKit clips the output",
    `yes "$(cat /run/secrets/password)" | tr -d '\\n' | fold -w 2000 | head -c 3000000`,
  ],
])("the error of a build has no secret%s", async (_, script) => {
  const step = `RUN --mount=type=secret,id=key --mount=type=secret,id=password ${script}; exit 1`;
  const dockerfile = ["ARG RUNTIME_IMAGE=busybox:1.37", "FROM ${RUNTIME_IMAGE}", step];
  writeFileSync(join(folder, "Dockerfile"), dockerfile.join("\n"));
  const build = { context: folder, secrets: ["key", "password"] };
  const output = await bed.refuse(web(idle, { build }), { secrets });
  expect(output).toContain("[secret]");
  expect(output).not.toContain(marker);
});

test.each([1, 0])("a log line of 50 MB is shortened if the command exits with %i", async (code) => {
  const release = ["sh", "-c", `${flood}; printf '\\rFATAL: disk full\\n'; exit ${code}`];
  const groups = web(serve(8000), { port: 8000, release });
  const output = await bed[code === 0 ? "release" : "refuse"](groups, { secrets });
  expect(output).toMatch(/characters omitted\] x+\\rFATAL: disk full/);
  expect(output.length).toBeLessThan(30_000);
});
