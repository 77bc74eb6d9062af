import { parseEnv } from "node:util";
import { expect, test } from "vitest";
import {
  envFileWarnings,
  overriddenWarnings,
} from "../../../../../lib/settings/program/envFiles.ts";
import { programsOf } from "../../../../../lib/settings/program/program.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { place, settingsErrorsOf } from "../../../support/settings.ts";

const valuesOf = (app: object = {}) => ({
  groups: JSON.stringify({ web: { count: 1, app: { image: "site:1", envFile: ".env", ...app } } }),
});

const groupWith = (text: string, app?: object) =>
  parseSettings(valuesOf(app), { ...place, readText: () => text }).groups[1]!;

const errorsWith = (text: string) => settingsErrorsOf(valuesOf(), { readText: () => text });

const warningsWith = (text: string, app?: object) =>
  envFileWarnings(programsOf([groupWith(text, app)])[0]!, () => text);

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
    expect.stringMatching(/envFile has .env, .* A must be smaller than 128 kB.*files/),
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

test("a warning names the variables that Compose would expand, unless the settings override them", () => {
  const text = "URL=http://${HOST}\nQUOTED='$B'\nTOKEN\nSET=$B\n";
  const warnings = warningsWith(text, { environment: { SET: "1" } });
  expect(warnings).toEqual([
    expect.stringMatching(/envFile has .env.* URL\. .*single quotes/),
    expect.stringMatching(/envFile has .env.*name without a value/),
  ]);
  expect(warningsWith("A=1")).toEqual([]);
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
  const found = programsOf([groupWith(text)])[0]!;
  const program = { ...found.program, secretEnvironment: { PW: "pw" } };
  const warnings = overriddenWarnings({ ...found, program }, { pw: "stored" }, () => text);
  expect(warnings).toHaveLength(count);
  expect(warnings.join()).not.toMatch(/changed|stored/);
});
