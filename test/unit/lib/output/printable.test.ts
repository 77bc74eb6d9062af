import * as markdown from "prettier/plugins/markdown";
import { describe, expect, test } from "vitest";
import { eventLine } from "../../../../cli/events/events.ts";
import { describeExpiry } from "../../../../cli/stacks/stacks.ts";
import { formatStatus, noStatus } from "../../../../cli/status/screen.ts";
import { driftBody } from "../../../../github/support/drift.ts";
import { commentOf, parseReview } from "../../../../github/support/review.ts";
import { describeOwner } from "../../../../lib/cluster/observe/leftovers.ts";
import { describeEdits } from "../../../../lib/cluster/observe/observedCluster.ts";
import { onOneLine, printable, quoted } from "../../../../lib/output/printable.ts";
import { formatTable, markdownTable, wrapCells } from "../../../../lib/output/table.ts";
import { failedReview, textReview } from "../../../../lib/review/markdown.ts";
import { formatMembers } from "../../../../lib/serf/members.ts";
import { randomNumbers } from "../../../support/random.ts";

// Names, tags and logs may contain any characters. These tests parse their printed form.

test.each([
  ["a colour", "\u001b[31mred", "\\u001b[31mred"],
  ["a command of one character, which JSON leaves as it is", "\u009b2J", "\\u009b2J"],
  ["text that runs backwards", "a\u202eb", "a\\u202eb"],
  ["the start of the line again", "a\rb", "a\\rb"],
  ["what is beyond 16 bits", "a\u{e0041}", "a\\udb40\\udc41"],
])("%s is escaped", (_, text, expected) => {
  expect(onOneLine(text)).toBe(expected);
});

test("line breaks and the characters of all languages are preserved", () => {
  const text = "größe\t→ 日本語\n⚠️ שלום\n";
  expect(printable(text)).toBe(text);
  expect(printable("a\r\nb")).toBe("a\nb");
});

test("a log has no colours, and none of its lines looks like a message", () => {
  expect(quoted("\u001b[31mfatal\u001b[0m\nerror: x\r\n\u0007")).toBe(
    "  fatal\n  error: x\n  \\u0007",
  );
});

test("a quoted line of 50 MB keeps both of its ends, and the lines around it", () => {
  const text = quoted(`before\nstart ${"x".repeat(50_000_000)}\rFATAL: disk full\nafter`);
  expect(text).toMatch(
    /^ {2}before\n {2}start x+ \[49999023 characters omitted\] x+\\rFATAL: disk full\n {2}after$/,
  );
  expect(text.length).toBeLessThan(1100);
});

test.each(["x", "日", "\0"])(
  "a quote of many long lines of %j is at most 8 KiB, and ends with the last",
  (fill) => {
    const lines = Array.from({ length: 200 }, (_, index) => `${fill.repeat(2000)} ${index}`);
    const text = quoted(lines.join("\n"));
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(8192);
    expect(text).toMatch(/ 199$/);
  },
);

/** Characters that affect a terminal, a table or Markdown, mixed with plain ones. */
const pieces = [
  ...Array.from(
    "abz09-_=,.:;/\\|`*~#@<>[]()!&\"'{}%$ \n\r\t\0\b\u001b\u007f\u0085\u009b\u00a0\u00ad",
  ),
  ...Array.from(
    "äß日本\u034f\u115f\u200b\u200d\u200e\u2028\u2029\u202e\u2066\u3000\u3164\ufeff\ud800\udfff😀\u{e0041}",
  ),
  ...[
    "\u001b[2J",
    "\u009b1A",
    "  ",
    "\n```\n",
    "\n| a | b |",
    "<!--",
    "</details>",
    "\n### ",
    "-->",
  ],
  ...["https://a.example", "www.a.example", "@octocat", "&#64;", "GH-1", "#1", "](x)", "\n[1]: /x"],
  ...["\n> [!CAUTION]\n> ", "alive", "NAME  ADDRESS"],
];

function textsOf(seed: number): () => string {
  const random = randomNumbers(seed);
  const piece = () => pieces[Math.floor(random() * pieces.length)]!;
  return () => Array.from({ length: Math.floor(random() * 12) }, piece).join("");
}

/** Text that a terminal displays literally, without side effects. */
function expectHarmless(text: string): void {
  expect(text).not.toMatch(/(?!\n)\p{Cc}|\p{Bidi_Control}|[\u2028\u2029]/u);
}

/** Reads back what {@link onOneLine} has escaped. */
function unescaped(text: string): string {
  return text.replaceAll(
    /\\(?:u([0-9a-f]{4})|([nrt]))/g,
    (_, code: string | undefined, short: string) =>
      code === undefined
        ? { n: "\n", r: "\r", t: "\t" }[short]!
        : String.fromCharCode(Number.parseInt(code, 16)),
  );
}

const seeds = Array.from({ length: 300 }, (_, seed) => seed);

describe("whatever others write", () => {
  test("a table has the rows and columns that it was given", () => {
    for (const seed of seeds) {
      const next = textsOf(seed);
      // A name with its own backslash could look escaped, which is harmless.
      const word = () => `m${next().replaceAll("\\", "")}`;
      const members = Array.from({ length: 3 }, () => ({
        name: word().trimEnd(),
        address: "172.30.0.2",
        status: "alive" as const,
        tags: { role: word().trimEnd() },
      }));
      const table = formatMembers(members);
      expectHarmless(table);
      const [, ...rows] = table.split("\n");
      const read = rows.map((row) => row.split(/ {2,}/).map(unescaped));
      expect(read, `seed ${seed}`).toEqual(
        members.map(({ name, address, status, tags }) => [
          name,
          address,
          status,
          `role=${tags.role}`,
        ]),
      );
    }
  });

  test("no extra lines can be injected into a message, an event or the status", () => {
    for (const seed of seeds) {
      const next = textsOf(seed);
      expectHarmless(printable(next()).replaceAll("\t", ""));
      const member = { name: next(), address: "172.30.0.2", status: "alive", tags: { a: next() } };
      const line = eventLine({ type: "member-join", members: [member as never] }, new Date(0));
      expectHarmless(line);
      expect(line).not.toContain("\n");
      const waiting = [
        {
          backend: "web",
          member: next(),
          address: "172.30.0.2",
          port: 80,
          status: "down",
          check: next(),
          sessions: 0,
          rate: 0,
          failed: 0,
        },
      ];
      const status = { groups: [], members: [], faults: [], waiting };
      const lines = formatStatus("dev", status).split("\n");
      expectHarmless(lines.join("\n"));
      expect(lines, `seed ${seed}`).toHaveLength(
        formatStatus("dev", {
          ...status,
          waiting: [{ ...waiting[0]!, member: "m", check: "c" }],
        }).split("\n").length,
      );
    }
  });

  const stack = { name: "dev", members: 1, running: 1, created: null, age: 1, ttl: "1m" };
  const job = { group: "report", isRunning: false, exitCode: 1, next: "" };
  test.for(
    Object.entries<(text: string) => string>({
      "a wrapped table, as in drift": (text) => formatTable(wrapCells([[text, "engine"]], 1000)),
      "a note of the status": (text) =>
        formatStatus("dev", {
          ...noStatus,
          schedulerErrors: [text],
          jobs: [{ ...job, error: text }],
        }),
      "a review": (text) =>
        textReview(
          {
            facts: [
              { kind: "note", note: text },
              {
                kind: "settings",
                changes: [{ setting: "a", before: text.slice(0, 5), after: "b" }],
              },
            ],
            violations: [{ policy: "p", isMandatory: true, resource: "r", message: text }],
          },
          { stack: "dev" },
        ),
      "the drift of a container": (found) =>
        describeEdits([{ what: "user", expected: "a", found }]),
      "another state": (text) =>
        describeOwner("dev", { identity: "a", owner: text, backend: text, since: 0 }),
      "an expired stack": (owner) =>
        describeExpiry({ ...stack, owner, hasEnded: true, state: "here" }),
    }),
  )("%s gets no extra line", ([, format]) => {
    const { length } = format("a").split("\n");
    for (const seed of seeds) {
      const text = format(`a${textsOf(seed)()}`);
      expectHarmless(text);
      expect(text.split("\n"), `seed ${seed}`).toHaveLength(length);
    }
  });

  test("JSON keeps its meaning", () => {
    for (const seed of seeds) {
      const value = { text: textsOf(seed)() };
      const text = printable(JSON.stringify(value));
      expectHarmless(text);
      expect(JSON.parse(text)).toEqual(value);
    }
  });

  test("no markup can be injected into a Markdown table or list", async () => {
    for (const seed of seeds) {
      const next = textsOf(seed);
      const cells = [["a", "b"], ...Array.from({ length: 3 }, () => [`x${next()}`, `y${next()}`])];
      const [table, ...others] = (await read(markdownTable(cells))).children!;
      expect(others, `seed ${seed}`).toEqual([]);
      expect(table!.children!.map(({ children }) => children!.length)).toEqual([2, 2, 2, 2]);
      expect(kindsIn(table!), `seed ${seed}`).not.toContainEqual(
        expect.stringMatching(/^(html|link|image|definition)/),
      );
    }
  });

  test("no markup can be injected into an issue or a comment", async () => {
    const shapeOf = async (text: string) =>
      (await read(text)).children!.map(({ type, children = [] }) => [type, children.length > 0]);
    const row = { declared: "running", found: "removed", side: "engine" };
    const issue = await shapeOf(driftBody("dev", [{ ...row, what: "a" }]));
    const commented = (reason: string) => {
      const review = parseReview(failedReview(reason, "dev"), "review.md");
      const rest = { writtenFor: undefined, commit: undefined, runUrl: undefined };
      return commentOf({ reviews: [review], ...rest });
    };
    const comment = await shapeOf(commented("a"));
    for (const seed of seeds) {
      const next = textsOf(seed);
      expect(await shapeOf(driftBody("dev", [{ ...row, what: next() }])), `seed ${seed}`).toEqual(
        issue,
      );
      expect(await shapeOf(commented(`a${next()}`)), `seed ${seed}`).toEqual(comment);
    }
  });
});

interface Node {
  readonly type: string;
  readonly children?: readonly Node[];
}

/** Reads Markdown with the parser that also formats the documents. */
async function read(text: string): Promise<Node> {
  return (await markdown.parsers.markdown.parse(text, {} as never)) as Node;
}

function kindsIn({ type, children = [] }: Node): string[] {
  return [type, ...children.flatMap(kindsIn)];
}
