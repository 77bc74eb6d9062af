import { expect, test } from "vitest";
import { atOnce, PlainPulumi } from "./plainPulumi.ts";
import { projectWith } from "./stack.ts";

/** `unrelated` is declared only after Pulumi has skipped `dependent`, as a member that waits for its turn is. */
const program = (version: number) => `
import { local } from "@pulumi/command";
const failing = new local.Command("failing", { create: "test ${version} = 1" });
const dependent = new local.Command("dependent", { create: "true" }, { dependsOn: failing });
dependent.urn.apply(() => new local.Command("unrelated", { create: "echo ${version} > result" }));
`;

/** @param variables returns the user's environment, which may select another Pulumi. */
export function testContinueOnError(
  stack: string,
  variables: () => Record<string, string> = () => ({}),
): void {
  const project = projectWith({ [stack]: {} }, { isUp: false });
  const pulumi = new PlainPulumi(project, stack);

  test("--continue-on-error continues, in a shell from setup and in the npm script", async () => {
    project.variables = variables();
    await pulumi.select();
    project.write("index.ts", program(1));
    await pulumi.succeed("up", ...atOnce);
    const up = ["up", "--continue-on-error", ...atOnce];

    project.write("index.ts", program(2));
    const output = await pulumi.fail(...up);
    expect(project.read("result"), output).toBe("2\n");

    project.write("index.ts", program(3));
    const scriptOutput = await project.refuse("pulumi", ...up, "--stack", stack);
    expect(project.read("result"), scriptOutput).toBe("3\n");
  });
}
