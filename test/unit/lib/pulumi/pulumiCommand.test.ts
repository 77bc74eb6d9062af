import { expect, test } from "vitest";
import {
  matchesUrn,
  isLeftOut,
  parsePulumiArguments,
} from "../../../../lib/pulumi/pulumiCommand.ts";
import { randomNumbers } from "../../../support/random.ts";

test.each([
  ["up --yes", undefined, undefined],
  ["refresh --run-program", "refresh", undefined],
  ["--cwd site --non-interactive destroy --run-program", "destroy", undefined],
  ["dn", "destroy", undefined],
  ["up --refresh", undefined, undefined],
  ["up --plan plan.json", undefined, "plan.json"],
  ["up --plan=a.json --plan=b.json", undefined, "b.json"],
  ["preview --save-plan plan.json", undefined, undefined],
  ["up --plan", undefined, undefined],
])("pulumi %s", (line, operation, planFile) => {
  expect(parsePulumiArguments(line.split(" "))).toEqual({ operation, planFile, replaced: [] });
});

test("an `up` is never mistaken for a refresh or a destroy, whatever its options are called", () => {
  const random = randomNumbers(1);
  const words = ["-s", "--stack", "-m", "--plan", "refresh", "destroy", "down", "", "constructor"];
  for (let round = 0; round < 500; round++) {
    const args = Array.from({ length: 5 }, () => words[Math.floor(random() * words.length)]!);
    args.splice(Math.floor(random() * 6), 0, "up");
    expect(parsePulumiArguments(args).operation, args.join(" ")).toBeUndefined();
  }
});

test("every form of --replace is found", () => {
  const line = "up --replace a --target b --replace=c --target-replace d --target-replace=e";
  expect(parsePulumiArguments(line.split(" ")).replaced).toEqual(["a", "c", "d", "e"]);
});

const urn = "urn:pulumi:dev::serf::serf:cluster:Seed$docker:index/container:Container::seed";

test.each([
  [urn, true],
  ["**", true],
  ["**::seed", true],
  ["**Seed$docker**", true],
  ["**:Container::*", true],
  ["*", false],
  ["*::seed", false],
  ["**::see", false],
  ["**::s..d", false],
  ["seed", false],
  ["(", false],
])("the pattern %s matches the seed: %s", (pattern, matches) => {
  expect(matchesUrn(pattern, urn)).toBe(matches);
});

test.for([
  ["up --target URN", true],
  ["up -t URN", true],
  ["up --exclude=URN", true],
  ["up --target-dependents --replace URN", undefined],
  ["destroy --exclude-protected", undefined],
] as const)("%s is targeted: %s", ([line, isTargeted]) => {
  expect(parsePulumiArguments(line.split(" ")).isTargeted).toBe(isTargeted);
});

test.for([
  ["up", true],
  [`up --target ${urn}`, true],
  ["up --target **:Container::*", true],
  ["up --target **::joiner-1", false],
  ["up --target **::joiner-*", false],
  ["up -t**::joiner-1", false],
  ["up --target **::se*", true],
  ["up --target **Seed**", true],
  ["up --target **::joiner-1 --replace **::seed", true],
  ["up --target **::joiner-1 --target-dependents", true],
] as const)("%s may change the seed: %s", ([line, expected]) => {
  expect(!isLeftOut(parsePulumiArguments(line.split(" ")), "seed", undefined)).toBe(expected);
});
