import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { help } from "../../../../cli/commandLines/help.ts";
import { type Arguments, parseCommandLine } from "../../../../cli/stack/arguments.ts";

const line = {
  name: "ask",
  summary: "Asks.",
  example: "load",
  positionals: ["NAME", "[PAYLOAD]"],
  options: {
    tag: { value: "NAME=REGEXP", multiple: true, help: "only these" },
    expect: { value: "N", help: "how many" },
    json: { help: "as JSON" },
  },
} as const;

beforeEach(() => vi.stubEnv("PULUMI_STACK", undefined));
afterEach(() => vi.unstubAllEnvs());

const parse = (...args: string[]) => parseCommandLine(line, args);

test.each([
  ["load", { stack: "dev", isNamed: false, positionals: ["load"], options: { tag: [] } }],
  [
    "--tag a=b load --json - --tag=c=d --expect all -s x",
    {
      stack: "x",
      isNamed: true,
      positionals: ["load", "-"],
      options: { tag: ["a=b", "c=d"], expect: "all", json: true },
    },
  ],
  ["load --no-json", { options: { json: false } }],
  // Negative numbers are not options.
  ["temperature -5", { positionals: ["temperature", "-5"] }],
  [
    "temperature -.5 --expect -1 --tag -2=x",
    { positionals: ["temperature", "-.5"], options: { expect: "-1", tag: ["-2=x"] } },
  ],
  ["load -- --json", { positionals: ["load", "--json"] }],
])("the arguments `%s`", (args, given) => {
  expect(parse(...args.split(" "))).toMatchObject(given);
});

test("PULUMI_STACK names the stack, is overridden by --stack, and is ignored if empty", () => {
  vi.stubEnv("PULUMI_STACK", "edge");
  expect(parse("load")).toMatchObject({ stack: "edge", isNamed: true });
  expect(parse("load", "--stack", "lab")).toMatchObject({ stack: "lab", isNamed: true });
  vi.stubEnv("PULUMI_STACK", "");
  expect(parse("load")).toMatchObject({ stack: "dev", isNamed: false });
});

test.each([
  ["acme/prod", "acme"],
  ["Acme_1/serf/prod", "Acme_1"],
  ["organization/serf/prod", undefined],
])("the stack %s is split into its organization and its short name", (name, expected) => {
  const { stack, organization } = parse("load", "--stack", name) as Arguments;
  expect([stack, organization]).toEqual(["prod", expected]);
});

test.each(["acme/shop/prod", "/prod", "acme/", "a/serf/b/c", "acme//prod", "acme/Prod"])(
  "the stack %s is refused",
  (name) => expect(() => parse("load", "--stack", name)).toThrow(/^The stack's name must/),
);

test("an invalid stack name is rejected with its source", () => {
  expect(() => parse("load", "--stack", "A_b")).toThrow(
    /^The stack's name must consist of lower-case letters.*, but is "A_b"/,
  );
  expect(() => parse("load", "--stack=")).toThrow(/^The stack's name must .*, but is ""/);
  vi.stubEnv("PULUMI_STACK", "My Stack");
  expect(() => parse("load")).toThrow(/^PULUMI_STACK must consist of .*, but is "My Stack"/);
});

test.each([
  [["load", "--foo"], "Unknown option '--foo'."],
  [["load", "-x"], "Unknown option '-x'."],
  [["load", "--expect"], "Option '--expect <value>' argument missing."],
  [["load", "--expect", "--json"], "Option '--expect' argument is ambiguous."],
  [["load", "--json=1"], "Option '--json' does not take an argument."],
  [["load", "a", "b"], 'Unexpected argument "b".'],
  [[], "NAME is missing."],
])("errors name the argument and what is allowed: %j", (args, error) => {
  expect(() => parse(...args)).toThrow(
    `${error} The command accepts NAME, [PAYLOAD], --tag NAME=REGEXP, --expect N, --json, --stack NAME, --help.`,
  );
});

test("a command without arguments refuses any", () => {
  const stop = { name: "stop", summary: "Stops.", example: "" };
  expect(() => parseCommandLine(stop, ["now"])).toThrow(
    'Unexpected argument "now". The command accepts --stack NAME, --help.',
  );
  expect(parseCommandLine(stop, [])).toMatchObject({ positionals: [], options: {} });
});

test("--help shows the help, even if arguments are missing", () => {
  expect(parse("--help")).toBe("help");
  expect(help(line, { stack: { value: "NAME", help: "the stack" } })).toBe(
    [
      "Usage: npm run ask -- NAME [PAYLOAD] [OPTIONS]",
      "",
      "Asks.",
      "",
      "  --tag NAME=REGEXP  only these; may be repeated",
      "  --expect N         how many",
      "  --json             as JSON",
      "  --stack NAME       the stack",
      "  --help             prints this help",
      "",
      "Example: npm run ask -- load",
    ].join("\n"),
  );
});
