import { expect, test } from "vitest";
import { parsePulumiArguments } from "../../../../lib/host/pulumiCommand.ts";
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
  expect(parsePulumiArguments(line.split(" "))).toEqual({ operation, planFile });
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
