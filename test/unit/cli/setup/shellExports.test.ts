import { execFileSync } from "node:child_process";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { shellExports } from "../../../../cli/setup/shellExports.ts";

test("a shell gets the variables that setup added, with any characters, and keeps its own path", () => {
  const before = { PATH: "/npm/bin:/bin", PULUMI_CONFIG_PASSPHRASE: "the user's secret" };
  const folder = "/it's a $folder `here`";
  const added = { PULUMI_HOME: folder, SERF_RUNTIME_IMAGE: "base:1", BUILDX_BUILDER: undefined };
  const lines = shellExports({ ...before, ...added, PATH: `${folder}/bin:${before.PATH}` }, before);
  expect(lines).not.toMatch(/secret|SERF_|BUILDX/);
  const script = `${lines}\necho "$PATH"; echo "$PULUMI_HOME"`;
  expect(execFileSync("/bin/sh", ["-c", script], { env: { PATH: "/bin" }, encoding: "utf8" })).toBe(
    `${folder}/bin:${dirname(process.execPath)}:/bin\n${folder}\n`,
  );
});
