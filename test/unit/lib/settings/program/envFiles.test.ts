import { spawnSync } from "node:child_process";
import { parseEnv } from "node:util";
import { expect, test } from "vitest";
import { overriddenWarnings } from "../../../../../lib/settings/program/envFiles.ts";
import {
  assignments,
  secretAssignments,
} from "../../../../../lib/cluster/containers/userContainer.ts";
import { maskedValues } from "../../../../../lib/docker/secrets.ts";
import { programsOf } from "../../../../../lib/settings/program/program.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { place, settingsErrorsOf } from "../../../support/settings.ts";

const valuesOf = (app: object = {}) => ({
  groups: JSON.stringify({ web: { count: 1, app: { image: "site:1", envFile: ".env", ...app } } }),
});

const groupWith = (text: string, app?: object) =>
  parseSettings(valuesOf(app), { ...place, readText: () => text }).groups[1]!;

const errorsWith = (text: string) => settingsErrorsOf(valuesOf(), { readText: () => text });

test("variables keep the order of Node.js's parser, with which running apps were deployed", () => {
  const text = "b=1\nZ=2\né=3\nA_B=4\n10=5\nAB=6\n9=7\nA=8\n";
  expect(Object.entries(groupWith(text).app!.environment)).toEqual(Object.entries(parseEnv(text)));
});

test("an error names the setting, the file and the line", () => {
  expect(errorsWith("A=1\nsome words\n")).toEqual([
    expect.stringMatching(/^groups.web.app.envFile has .env, .*line 2 must be NAME=value/),
  ]);
});

test("the file and each variable must fit into a process", () => {
  expect(errorsWith(`A=${"a".repeat(2 ** 17 - 3)}`)).toEqual([]);
  expect(errorsWith(`A=${"a".repeat(2 ** 17 - 2)}`)).toEqual([
    expect.stringMatching(/envFile has .env, .* A, which must be smaller than 128 kB.*files/),
  ]);
  expect(errorsWith("A=1\n".repeat(5 * 2 ** 20))).toEqual([
    expect.stringMatching(/envFile has .env, .*20 MB.*at most 2 MB.*files/),
  ]);
});

test("a file has at most 10,000 variables", () => {
  const lines = Array.from({ length: 10_001 }, (_, index) => `V${index}=`);
  expect(errorsWith(lines.slice(1).join("\n"))).toEqual([]);
  expect(errorsWith(lines.join("\n"))).toEqual([
    expect.stringMatching(/envFile has .env, .*10001 variables.*at most 10000/),
  ]);
});

test("a reference sees earlier lines and files, with the value that the container gets", () => {
  const files: Record<string, string> = {
    a: "PASS=pw\nHOST=db",
    b: "URL=pg://u:${PASS}@$HOST\nPASS=other",
  };
  const values = valuesOf({ envFile: ["a", "b"], environment: { HOST: "replica" } });
  const { app } = parseSettings(values, { ...place, readText: (path) => files[path] }).groups[1]!;
  expect(app!.environment).toMatchObject({ URL: "pg://u:pw@replica", PASS: "other" });
});

test("any other reference is refused with its line, which is not quoted", () => {
  expect(errorsWith("A=1\nPW=hun$ter2\nURL=x:${PW}@db\nHOME=$HOME\nPATH")).toEqual([
    expect.stringMatching(/envFile has .env, .*line 4 sets HOME .*single quotes/),
    expect.stringMatching(/^(?!.*ter2).*envFile has .env, .*line 2 sets PW .*single quotes/),
    expect.stringMatching(/envFile has .env, .*line 5 has a name without a value/),
  ]);
  expect(errorsWith("PW='hun$ter2'")).toEqual([]);
});

test("a line that a setting overrides needs no value", () => {
  const { app } = groupWith("A=$SHELL\nB\nC=$A", { environment: { A: "1", B: "2" } });
  expect(app!.environment).toEqual({ A: "1", B: "2", C: "1" });
});

test("a reference is refused if a secret has replaced its value", () => {
  const errorsIf = (pw: string) =>
    settingsErrorsOf(
      { ...valuesOf({ secretEnvironment: { PW: "pw" } }), secrets: JSON.stringify({ pw }) },
      { readText: () => "PW=old\nURL=x:$PW@db", isSecret: (key: string) => key === "secrets" },
    );
  expect(errorsIf("old")).toEqual([]);
  expect(errorsIf("new")).toEqual([expect.stringMatching(/line 2 takes PW .*make URL a secret/)]);
});

test("references cannot blow a small file up", () => {
  const lines = ["A=12345678", ...Array.from({ length: 40 }, () => "A=$A$A$A$A")];
  expect(errorsWith(lines.join("\n"))).toEqual([expect.stringContaining("128 kB")]);
});

const repeated = (count: number, line: (index: number) => string) =>
  Array.from({ length: count }, (_, index) => line(index + 1)).join("\n");

test("of several files, the one that exceeds the limit is named", () => {
  const copies = (name: string) => repeated(14, (n) => `${name}${n}=\${V0}`);
  const files = { first: `V0=${"a".repeat(100_000)}\n${copies("A")}`, second: copies("B") };
  const readText = (path: string) => files[path as keyof typeof files];
  expect(settingsErrorsOf(valuesOf({ envFile: Object.keys(files) }), { readText })).toEqual([
    expect.stringContaining("envFile has second, in which line 6 brings"),
  ]);
});

test.each([30, 9000])("%i references to a large value are refused, and not copied", (count) => {
  const text = `V0=${"a".repeat(100_000)}\n${repeated(count, (n) => `V${n}=\${V0}${n}`)}`;
  const before = process.memoryUsage().heapUsed;
  expect(errorsWith(text)).toEqual([
    expect.stringMatching(/envFile has .env, in which line 21 .*limit of 1.8 MB.*files/),
  ]);
  expect(process.memoryUsage().heapUsed - before).toBeLessThan(200e6);
});

test("lines that later ones replace take no room", () => {
  const text = `A=${"é".repeat(60_000)}\n${repeated(20_000, (n) => `B=\${A}${n}`)}`;
  expect(groupWith(text).app!.environment["B"]).toMatch(/é20000$/);
});

test("secrets share the room with the files", () => {
  const errorsFor = (count: number, text: string) => {
    const names = Array.from({ length: count }, (_, index) => [`S${index}`, "big"] as const);
    const values = valuesOf({ secretEnvironment: Object.fromEntries(names) });
    return settingsErrorsOf(
      { ...values, secrets: JSON.stringify({ big: "s".repeat(100_000) }) },
      { readText: () => text, isSecret: (key: string) => key === "secrets" },
    );
  };
  expect(errorsFor(20, "A=1")).toEqual([]);
  expect(errorsFor(20, `A=${"a".repeat(100_000)}`)).toEqual([expect.stringContaining("line 1")]);
  expect(errorsFor(21, "")).toEqual([expect.stringMatching(/^groups.web.app has more than 1.8/)]);
});

test("a list of masked names that fits one variable stays in one, as running containers have it", () => {
  const listsFor = (last: string) => {
    const text = `${"A".repeat(100_000)}=a/b\n${last}=c/d`;
    return Object.keys(groupWith(text).app!.environment).slice(2);
  };
  const room = 2 ** 17 - 1 - "SERF_SECRET_VARIABLES= ".length - 100_000;
  expect(listsFor("B".repeat(room))).toEqual(["SERF_SECRET_VARIABLES"]);
  expect(listsFor("B".repeat(room + 1))).toHaveLength(2);
});

test("what is below the stated limit is accepted, and what is accepted starts a process and is masked", () => {
  const random = randomNumbers(1);
  const outcomes = new Set<boolean>();
  for (let round = 0; round < 12; round++) {
    const count = [20, 500, 5000][round % 3]!;
    const size = ((1.6 + 0.5 * random()) * 2 ** 20) / count;
    const name = "N".repeat(1 + Math.floor(random() * size * 0.3));
    const base = "é".repeat((size - 2 * name.length) / 2);
    const text = `BASE=${base}\n${repeated(count - 1, (n) => `${name}${n}=\${BASE}/${n}`)}`;
    const lines = text.replaceAll("${BASE}", base).replaceAll(/^\w+/gm, "$&$&");
    const isAccepted = errorsWith(text).length === 0;
    outcomes.add(isAccepted);
    if (Buffer.byteLength(lines) <= 1.8 * 2 ** 20) expect(isAccepted).toBe(true);
    if (!isAccepted) continue;
    const { environment: env } = groupWith(text).app!;
    expect(maskedValues(assignments(env))).toHaveLength(count);
    if (process.platform === "linux") expect(spawnSync("/bin/true", { env }).error).toBeUndefined();
  }
  expect(outcomes.size).toBe(2);
});

test("all values of a file are secrets, and all but plain words and numbers are masked", () => {
  const text = "LEVEL=info\nVERSION=1.2.3\nDB_PASSWORD=word\nSTRIPE=sk_1\nSET=a/b";
  const { app } = groupWith(text, { environment: { SET: "c/d" } });
  expect(secretAssignments(app!)).toEqual(expect.arrayContaining(text.split("\n").slice(0, 4)));
  expect(secretAssignments(app!).join()).not.toContain("SET");
  expect(maskedValues(assignments(app!.environment))).toEqual(["word", "sk_1"]);
});

test("only a workload's file must not have the variables of the agent", () => {
  const groups = JSON.stringify({ web: { count: 1, workload: { image: "a", envFile: ".env" } } });
  expect(settingsErrorsOf({ groups }, { readText: () => "SERF_DATA=/x" })).toEqual([
    "groups.web.workload.envFile has .env, and that file has SERF_DATA, which the stack sets for the agent; remove it",
  ]);
  expect(errorsWith("SERF_DATA=/x")).toEqual([]);
});

test.for([
  ["PW=changed", 1],
  ["PW=stored", 0],
  ["PW=${OTHER}", 0],
  ["A=1", 0],
] as const)("%s beside a secret for PW gives %i warnings", ([text, count]) => {
  const found = programsOf([groupWith("")])[0]!;
  const program = { ...found.program, secretEnvironment: { PW: "pw" } };
  const warnings = overriddenWarnings({ ...found, program }, { pw: "stored" }, () => text);
  expect(warnings).toHaveLength(count);
  expect(warnings.join()).not.toMatch(/changed|stored/);
});
