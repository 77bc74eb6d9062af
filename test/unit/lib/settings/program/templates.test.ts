import { expect, test } from "vitest";
import { memberListWarnings } from "../../../../../lib/settings/memberLists.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { errorLike, place, settingsErrorsOf } from "../../../support/settings.ts";

const texts: Readonly<Record<string, string>> = {
  "a.tmpl": "\ufeff{{ self.Name }}",
  "groups.tmpl": `members "text" {{/* members "comment" */}}{{ members "lb" "seed" "host" "wbe" }}
    {{- range (allMembers "wbe" \`bd\`).Names }}{{ printf "members %s" "x" }}{{ end }}`,
  "list.tmpl": "{{ range members }}{{ .Name }}{{ end }}",
  "large.tmpl": "x".repeat(70_000),
};
const facts = { ...place, readText: (path: string) => texts[path] };
const source = "a.tmpl";

const configOf = (workload: object, group: object = {}) => ({
  groups: JSON.stringify({ lb: { count: 1, workload: { image: "lb:1", ...workload }, ...group } }),
});

test("templates are read in the order of their paths, with their texts", () => {
  const templates = {
    "/var/lib/serf/b": { source, check: "test -s", reload: "SIGHUP", once: true },
    "/a": { source, reload: ["nginx", "-s", "reload"] },
  };
  const text = "{{ self.Name }}";
  expect(parseSettings(configOf({ templates }), facts).groups[1]!.workload!.templates).toEqual([
    { target: "/a", source, text, check: [], reload: ["nginx", "-s", "reload"], once: false },
    {
      target: "/var/lib/serf/b",
      source,
      text,
      check: ["test", "-s"],
      reload: ["SIGHUP"],
      once: true,
    },
  ]);
});

test.for([
  [[source], "templates must be a map from absolute paths"],
  [{ "/a": source }, 'templates./a must be a map with source, … but is "a.tmpl"'],
  [{ "/a": {} }, "templates./a.source must be the path of a file, … but is not set"],
  [{ "/a": { source: "b.tmpl" } }, "templates./a.source is b.tmpl, but that file is missing"],
  [{ "/a": { source, command: "x" } }, "command is not a setting; … source, check, reload"],
  [{ "/a": { source, reload: "HUP" } }, 'reload must be a command, or … SIGHUP, … is "HUP"'],
  [{ "/a": { source, reload: "sighup" } }, 'SIGHUP, … or restart, but is "sighup"'],
  [{ "/a": { source, reload: "SIGKILL" } }, 'but is "SIGKILL"'],
  [{ "/a": { source, check: "a | b" } }, "no shell runs it"],
  [{ a: { source } }, 'templates has the path "a", but a path must be absolute'],
  [{ "/a/": { source } }, "must be absolute and name a file"],
  [{ "/var/lib/serf/../a": { source } }, "without . or .."],
  [{ "/run/serf/keyring": { source } }, "the stack itself uses /run/serf"],
  [{ "/a": { source }, "/a/b": { source } }, "/a is a file, but the workload also has /a/b"],
  [{ "/copied": { source } }, "/copied is a file, but the workload also has /copied"],
  [{ "/a": { source: "large.tmpl" } }, "groups has templates of 69 kB, but must have at most 64"],
] as const)("%j is refused", ([templates, error]) => {
  const config = configOf({ templates, files: { "/copied": source } });
  expect(settingsErrorsOf(config, facts)).toEqual([expect.stringMatching(errorLike(error))]);
});

test("a source must not hold the deployment's secrets", () => {
  const secretFileIn = ({ path }: { path: string }) => path;
  const config = configOf({ templates: { "/a": { source } } });
  expect(settingsErrorsOf(config, { ...facts, secretFileIn })).toEqual([
    expect.stringMatching(/^groups.lb.workload.templates reads a.tmpl, which holds/),
  ]);
});

test.for([
  ["list.tmpl", true],
  [source, false],
] as const)("with the template %s, joinFirst is %s", ([source, joinFirst]) => {
  const { groups } = parseSettings(configOf({ templates: { "/a": { source } } }), facts);
  expect(groups.at(-1)!.workload).toMatchObject({ joinFirst });
});

test.for([
  [{}, { a: "member-join,member-leave" }, /^groups.lb.handlers.a has the event member-join, but/],
  [{}, { a: "member-join,member-update", b: "*", c: "member-leave", load: false }, undefined],
] as const)("the warning for %j with the handlers %j", ([workload, handlers, warning]) => {
  expect(memberListWarnings(parseSettings(configOf(workload, { handlers }), facts))).toEqual(
    warning ? [expect.stringMatching(warning)] : [],
  );
});

test("a template that names an unknown group is refused, unless other agents can join", () => {
  const config = configOf({ templates: { "/a": { source: "groups.tmpl" } } });
  const errorsWith = (more: object) => settingsErrorsOf({ ...config, ...more }, facts);
  expect(errorsWith({})).toEqual(
    ["wbe", "bd"].map(
      (name) =>
        expect.stringMatching(
          `^groups.lb.workload.templates./a .*"${name}".*seed, host, joiner, lb, .*count: 0`,
        ) as unknown,
    ),
  );
  expect(errorsWith({ guests: '["laptop"]' })).toEqual([]);
  expect(errorsWith({ advertise: "192.0.2.1" })).toEqual([]);
});
