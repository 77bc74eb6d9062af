import { expect, test } from "vitest";
import { parseArguments } from "../../../../cli/pulumi/arguments.ts";

test.each([
  ["stack init prod", "prod"],
  ["--non-interactive stack init --stack prod", "prod"],
  ["stack select --create prod", "prod"],
  ["stack select -c prod", "prod"],
  ["stack select prod -c", "prod"],
  ["stack select -c", undefined],
  ["up -c joiners=5 --stack prod", undefined],
])("the stack that `pulumi %s` may create is %s", (line, created) => {
  expect(parseArguments(line.split(" ")).created).toBe(created);
});
