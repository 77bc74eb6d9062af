import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  readHandlerFiles,
  eventHandlers,
  parseHandlers,
} from "../../../../lib/settings/handlers.ts";

const files = [
  { name: "deploy", isExecutable: true },
  { name: "hosts", isExecutable: true },
  { name: "load", isExecutable: true },
  { name: "notes", isExecutable: false },
];
const members = ["member-join", "member-leave", "member-failed", "member-update", "member-reap"];
const hosts = { name: "hosts", events: members, timeout: 5 };
const load = { name: "load", events: ["query:load"], timeout: 5 };
const events = `${members.join(", ")}, user, user:NAME, query, query:NAME and *`;

function parse(configured: Readonly<Record<string, unknown>>, there = files) {
  const errors: string[] = [];
  return { handlers: parseHandlers(configured, there, (error) => errors.push(error)), errors };
}

test("the default is load", () => {
  expect(parse({})).toEqual({ handlers: [load], errors: [] });
});

test.each<[unknown, string[], number]>([
  ["user:deploy", ["user:deploy"], 5],
  ["user", ["user"], 5],
  ["*", ["*"], 5],
  ["query:build/1.2", ["query:build/1.2"], 5],
  ["user:deploy, user:rollback", ["user:deploy", "user:rollback"], 5],
  [["user:deploy", "query"], ["user:deploy", "query"], 5],
  [{ on: "user:deploy", timeout: 20 }, ["user:deploy"], 20],
  [{ on: ["user:deploy"], timeout: "300" }, ["user:deploy"], 300],
])("deploy: %j adds a handler", (value, on, timeout) => {
  const deploy = { name: "deploy", events: on, timeout };
  expect(parse({ deploy: value })).toEqual({ handlers: [deploy, load], errors: [] });
});

test.each([true, "true", {}])("hosts: %j turns it on for all member events", (on) => {
  expect(parse({ hosts: on })).toEqual({ handlers: [hosts, load], errors: [] });
});

test("a built-in handler can have another time limit or other events", () => {
  expect(parse({ load: { timeout: 1 }, hosts: "member-join" })).toEqual({
    handlers: [
      { ...hosts, events: ["member-join"] },
      { ...load, timeout: 1 },
    ],
    errors: [],
  });
});

test.each([false, "false"])("%j turns a handler off", (off) => {
  expect(parse({ hosts: off, deploy: off }).handlers).toEqual([load]);
  expect(parse({ hosts: off, load: off }, [])).toEqual({ handlers: [], errors: [] });
});

const forms = 'must be an event, a list of events, {"on":…,"timeout":…}, or false for none';
const limits = "must be a whole number of seconds from 1 to 300";
const there = "there are deploy, hosts, load, notes";
const names =
  "but a name must be made of letters, digits, dots, dashes and underscores, not beginning with a dot or a dash";

test.each<[Readonly<Record<string, unknown>>, string]>([
  [
    { deploy: "member-joined" },
    `handlers.deploy has the event "member-joined", but an event must be one of ${events}`,
  ],
  [
    { deploy: "user:" },
    `handlers.deploy has the event "user:", but an event must be one of ${events}`,
  ],
  [
    { deploy: "user:a=b" },
    `handlers.deploy has the event "user:a=b", but an event must be one of ${events}`,
  ],
  [
    { deploy: "user:a b" },
    `handlers.deploy has the event "user:a b", but an event must be one of ${events}`,
  ],
  [
    { deploy: "user:a," },
    `handlers.deploy has the event "", but an event must be one of ${events}`,
  ],
  [{ deploy: "" }, `handlers.deploy has the event "", but an event must be one of ${events}`],
  [{ deploy: [] }, `handlers.deploy must have at least one of the events ${events}, but has none`],
  [
    { deploy: { timeout: 9 } },
    `handlers.deploy must have at least one of the events ${events}, but has none`,
  ],
  [{ deploy: true }, `handlers.deploy ${forms}, but is true`],
  [{ deploy: null }, `handlers.deploy ${forms}, but is null`],
  [{ deploy: ["user", 1] }, `handlers.deploy ${forms}, but is ["user",1]`],
  [{ deploy: { on: { a: 1 } } }, `handlers.deploy ${forms}, but is {"on":{"a":1}}`],
  [
    { deploy: "query:_serf_ping" },
    'handlers.deploy has the event "query:_serf_ping", but Serf itself answers the queries that begin with _serf_',
  ],
  [{ deploy: "user,user" }, 'handlers.deploy has the event "user" more than once'],
  [
    { deploy: ["user:deploy", "user"] },
    'handlers.deploy has the event "user:deploy", which "user" includes; Serf would run it twice',
  ],
  [
    { deploy: "*,query" },
    'handlers.deploy has the event "query", which "*" includes; Serf would run it twice',
  ],
  [{ load: { timeout: 0 } }, `handlers.load.timeout ${limits}, but is "0"`],
  [{ load: { timeout: 301 } }, `handlers.load.timeout ${limits}, but is "301"`],
  [{ load: { timeout: 1.5 } }, `handlers.load.timeout ${limits}, but is "1.5"`],
  [{ load: { timeout: "soon" } }, `handlers.load.timeout ${limits}, but is "soon"`],
  [{ load: { timeout: null } }, `handlers.load.timeout ${limits}, but is "null"`],
  [
    { load: { seconds: 9 } },
    "handlers.load.seconds is not a setting; the settings are on, timeout",
  ],
  [{ build: "user:build" }, `handlers.build has no file docker/handlers/build; ${there}`],
  [{ laod: false }, `handlers.laod has no file docker/handlers/laod; ${there}`],
  [
    Object.fromEntries([["constructor", { timeout: 9 }]]),
    `handlers.constructor has no file docker/handlers/constructor; ${there}`,
  ],
  [{ notes: "user" }, "handlers.notes is not executable; run `chmod +x docker/handlers/notes`"],
  [{ "a b;": "user" }, `handlers has the name "a b;", ${names}`],
  [{ "../agent": "user" }, `handlers has the name "../agent", ${names}`],
])("%j is refused", (value, error) => {
  expect(parse(value).errors[0]).toBe(error);
});

test("a default handler without its file is refused", () => {
  expect(parse({}, files.slice(0, 2)).errors).toEqual([
    expect.stringContaining("handlers.load has no file docker/handlers/load"),
  ]);
  expect(parse({ deploy: "user" }, []).errors[0]).toBe(
    "handlers.deploy has no file docker/handlers/deploy; there are none",
  );
});

test("all errors are reported at once", () => {
  const { errors } = parse({ deploy: { on: "users", timeout: 0, of: 1 }, notes: "usr" });
  expect(errors.map((error) => error.replace(/[,;] .*/, ""))).toEqual([
    "handlers.deploy.of is not a setting",
    "handlers.deploy.timeout must be a whole number of seconds from 1 to 300",
    'handlers.deploy has the event "users"',
    "handlers.notes is not executable",
    'handlers.notes has the event "usr"',
  ]);
  expect(errors[1]).toContain('but is "0"');
});

test("Serf gets an entry for each handler", () => {
  expect(eventHandlers([{ ...hosts, timeout: 9 }, load])).toEqual([
    `${members.join(",")}=/usr/local/bin/handle hosts 9`,
    "query:load=/usr/local/bin/handle load 5",
  ]);
});

test("the files of the folder are read with their executable bits", () => {
  const dir = mkdtempSync(join(tmpdir(), "serf-handlers-"));
  try {
    mkdirSync(join(dir, "folder"));
    writeFileSync(join(dir, "plain"), "");
    writeFileSync(join(dir, "program"), "");
    chmodSync(join(dir, "plain"), 0o644);
    chmodSync(join(dir, "program"), 0o744);
    const found = [
      { name: "plain", isExecutable: false },
      { name: "program", isExecutable: true },
    ];
    expect(readHandlerFiles(dir)).toEqual(found);
  } finally {
    rmSync(dir, { recursive: true });
  }
});

test("the default matches the project's folder of handlers", () => {
  expect(parse({}, readHandlerFiles("docker/handlers")).errors).toEqual([]);
});
