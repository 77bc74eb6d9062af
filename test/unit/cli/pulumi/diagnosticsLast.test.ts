import { expect, test } from "vitest";
import { withDiagnosticsLast } from "../../../../cli/pulumi/diagnosticsLast.ts";

async function reordered(...chunks: string[]) {
  let written = "";
  const run = (write: (text: string) => void) => Promise.resolve(chunks.map(write));
  await withDiagnosticsLast(run, (text) => (written += text));
  return written;
}

const counts = "Resources:\n    1 errored\n\nDuration: 3s\n\n";

test.each(["Diagnostics:", "\u001b[38;5;13mDiagnostics:\u001b[0m"])(
  "the section %j ends the output",
  async (heading) => {
    const section = `${heading}\n  stack:\n    error: bad\n\n    Resources: more\n`;
    expect(await reordered("@ updating..", "..\n", `${section}\n${counts}`)).toBe(
      `@ updating....\n${counts}${section}`,
    );
  },
);

test("the preview's section comes before the update", async () => {
  const section = "Diagnostics:\n  stack:\n    Nothing changes.\n";
  expect(await reordered(section, "\n", counts, "Updating (dev):\n", counts)).toBe(
    `${counts}${section}Updating (dev):\n${counts}`,
  );
});

test("the error of a helper script begins with its cause, and is the last", async () => {
  const lines = [
    "Diagnostics:",
    "  command:local:Command (release):",
    '    error: exit status 1: running "node --import=./lib/host/compileCache.mjs programs/release.ts":',
    "    web-1: it answers with 404; waiting.",
    "    groups.web.app: the instance web-1 answers with 404.",
    "",
    "  pulumi:pulumi:Stack (serf-dev):",
    "    error: update failed",
  ];
  expect(await reordered(`${lines.join("\n")}\n\n`)).toBe(
    `${lines[0]!}\n${lines[1]!}\n    error: groups.web.app: the instance web-1 answers with 404.\n`,
  );
});
