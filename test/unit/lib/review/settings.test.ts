import { expect, test } from "vitest";
import { settingChanges, settingsRecord } from "../../../../lib/review/settings.ts";

type Values = Readonly<Record<string, string>>;

function changes(before: Values, after: Values, secretKey = "secrets"): string[] {
  const recordOf = (values: Values) => settingsRecord(values, (key) => key === secretKey);
  return settingChanges(recordOf(before), recordOf(after)).map(
    (change) => `${change.setting}: ${change.before} → ${change.after}`,
  );
}

test("another spelling of the same configuration is no change", () => {
  const before = { profile: "lan", tags: "{}", groups: '{"web": 2, "db": {"count": "1"}}' };
  expect(changes(before, { owner: "", groups: '{"db": 1, "web": {"count": 2}}' })).toEqual([]);
});

test("each changed value is named by its path, with the default where there is one", () => {
  const after = { profile: "wan", tags: '{"zone": ""}', guests: '["a"]' };
  expect(changes({ ttl: "8h" }, after)).toEqual([
    'guests: (not set) → ["a"]',
    "profile: lan → wan",
    'tags.zone: (not set) → ""',
    "ttl: 8h → (not set)",
  ]);
});

test("a setting that is stored as a secret is named, and its value is not even recorded", () => {
  const values = { dockerHost: "ssh://b.example" };
  expect(changes({ dockerHost: "ssh://a.example" }, values, "dockerHost")).toEqual([
    "dockerHost: (hidden) → (hidden)",
  ]);
  expect(JSON.stringify(settingsRecord(values, () => true))).not.toContain("example");
});

// `pulumi config set --path` stores a map that way.
test.each([
  ["app.environment", { app: { environment: '{"PASSWORD":"hunter2"}' } }],
  ["app.build", { app: { build: '{"context":".","args":{"TOKEN":"hunter2"}}' } }],
  ["app", { app: '{"command":"serve --password hunter2"}' }],
])("free text is also hidden if %s is a string of JSON", (path, web) => {
  expect(changes({}, { groups: JSON.stringify({ web }) })).toEqual([
    `groups.web.${path}: (not set) → (hidden)`,
  ]);
});

test("a changed key of the user's own is named, without its value", () => {
  const recordOf = (greeting: string) => settingsRecord({}, () => false, { greeting, same: "1" });
  expect(settingChanges(recordOf("hi"), recordOf("ho"))).toEqual([
    { setting: "greeting", before: "(hidden)", after: "(hidden)" },
  ]);
});

test.each(["gossipKey", "registryUser", "registryPassword"])(
  "%s is hidden also in plain text",
  (key) => {
    expect(changes({}, { [key]: "hunter2" })).toEqual([`${key}: (not set) → (hidden)`]);
  },
);

test("the URL of an ACME server is hidden, since it can have a password", () => {
  const tls = { port: 443, directory: "https://me:hunter2@acme.example" };
  expect(changes({}, { balancer: JSON.stringify({ tls }) })).toEqual([
    "balancer.tls.directory: (not set) → (hidden)",
    "balancer.tls.port: (not set) → 443",
  ]);
});

test("a setting's entry decides, and not a name that the user has chosen", () => {
  const templates = { "/etc/app.conf": { source: "./a", reload: "reload --token hunter2" } };
  const groups = JSON.stringify({ args: { count: 2, workload: { templates } } });
  expect(changes({}, { groups })).toEqual([
    "groups.args.count: (not set) → 2",
    "groups.args.workload.templates./etc/app.conf.reload: (not set) → (hidden)",
    "groups.args.workload.templates./etc/app.conf.source: (not set) → ./a",
  ]);
});
