import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  driftBody,
  isSameDrift,
  maxCharacters,
  parseDrift,
} from "../../../../github/support/drift.ts";

const what = "container serf-dev-seed";
const row = { what, declared: "running", found: "removed", side: "engine" };

test.each([
  ...["", "{}", "null", "[null]"],
  '[{"what":"a","declared":"b","found":"c"}]',
  '[{"what":"a","declared":"b","found":3,"side":"engine"}]',
  '[{"what":"a","declared":"b","found":"c","side":"elsewhere"}]',
])("%j is not what the drift command prints", (text) => {
  expect(() => parseDrift(text, "d.json")).toThrow("d.json is not what `drift --json` prints");
});

describe("the issue's text", () => {
  test("lists the differences", () => {
    expect(driftBody("dev", [row], "https://github.com/acme/serf/actions/runs/1"))
      .toBe(`<!-- serf-cluster: the drift of stack dev -->

Stack \`dev\` differs from what is declared in 1 place.

| what | declared | found | side |
| --- | --- | --- | --- |
| container serf-dev-seed | running | removed | engine |

\`npm run drift -- --stack dev\` lists the differences, \`npm start -- --stack dev\` removes them. This issue is updated while they change, and closed when they are gone.

Found by [this run](https://github.com/acme/serf/actions/runs/1).`);
  });

  test("names the package's commands where it is installed, since npm's scripts are the user's there", async () => {
    vi.resetModules();
    vi.doMock("../../../../lib/pulumi/packageFolder.ts", () => ({ isInstalled: true }));
    onTestFinished(() => vi.doUnmock("../../../../lib/pulumi/packageFolder.ts"));
    const installed = await import("../../../../github/support/drift.ts");
    expect(installed.driftBody("prod", [row]).match(/`np.*?`/g)).toEqual([
      "`npx serf-cluster drift --stack prod`",
      "`npx serf-cluster start --stack prod`",
    ]);
  });

  test("contains nothing that mentions users or breaks the table", () => {
    const odd = { ...row, what: "container @octocat\n<b>|", found: "[x](y)" };
    const body = driftBody("dev", [odd]);
    expect(body).toContain(
      "| container @\u200boctocat\\n<\u200bb>\\| | running | [x]\u200b(y) | engine |",
    );
  });

  test("fits, however many there are", () => {
    const body = driftBody("dev", Array<typeof row>(3000).fill(row), "https://example.com/1");
    expect(body.length).toBeLessThanOrEqual(maxCharacters);
    expect(body).toContain("in 3000 places");
    expect(body).toMatch(/… and 2[0-9]{3} more\./);
    const huge = driftBody("dev", [{ ...row, found: "x".repeat(100_000) }]);
    expect(huge).toContain("… and 1 more.");
  });
});

test("the same drift is found again by another run", () => {
  const one = driftBody("dev", [row], "https://example.com/1");
  const stored = `${driftBody("dev", [row], "https://example.com/2").replaceAll("\n", "\r\n")}\r\n`;
  expect(isSameDrift(stored, one)).toBe(true);
  expect(isSameDrift(driftBody("dev", [row]), one)).toBe(true);
  expect(isSameDrift(driftBody("dev", [row, row]), one)).toBe(false);
  expect(isSameDrift(driftBody("prod", [row]), one)).toBe(false);
});
