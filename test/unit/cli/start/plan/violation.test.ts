import { expect, test } from "vitest";
import { PlanOutput } from "../../../../../cli/start/plan.ts";
import { commandType } from "../../../../../lib/naming/resourceTypes.ts";
import { urnOf } from "../../../support/urns.ts";

const urn = "urn:pulumi:dev::serf::serf:cluster:Joiners$docker:index/container:Container::joiner-1";

function printed(lines: readonly string[]) {
  const output = new PlanOutput();
  return { lines: lines.filter((line) => output.accepts(line)), violation: output.violation };
}

const violated =
  "With the resource joiner-1 as it is now, `up` would deviate from the plan, so nothing was changed";

test.each([
  ["what fits the plan", ["Previewing update (dev):", "Updating (dev):", " +  joiner-4 created"]],
  [
    "what Pulumi did not come to after an error",
    [
      " +  docker:index:Container joiner-2 creating (0s) error: no such image",
      `    error: expected resource operations for ${urn} but none were seen`,
    ],
  ],
  [
    "what Pulumi did not come to after Ctrl-C",
    [
      "Previewing update (dev):",
      "^C received; cancelling. If you would like to terminate immediately, press ^C again.",
      `    error: expected resource operations for ${urn} but none were seen`,
    ],
  ],
])("%s is printed, and is not a violation", (_, lines) => {
  expect(printed(lines)).toEqual({ lines, violation: undefined });
});

test("after a violation with values nothing is printed", () => {
  const message = `    error: resource ${urn} violates plan: properties changed: ~~env[{&{{hush}}}!={&{{`;
  expect(printed(["Previewing update (dev):", message, "hush}}}]", "hush"])).toEqual({
    lines: ["Previewing update (dev):"],
    violation: violated,
  });
});

test.each([
  `    error: expected resource operations for ${urn} but none were seen`,
  `    error: no plan for resource ${urn}`,
])("a violation names the resource: %s", (line) => {
  const lines = [line, "Resources:"];
  expect(printed(lines)).toEqual({ lines, violation: violated });
});

test.each([
  ["web-app-build", true],
  ["joiner-1", false],
])("whether a violation of %s can come from a file in a build context", (name, isBuild) => {
  const output = new PlanOutput();
  output.accepts(`error: resource ${urnOf(commandType, name)} violates plan: properties`);
  expect(output.isBuildViolated).toBe(isBuild);
});

test.each([
  "error: replace is not allowed by the plan: no steps were expected for this resource",
  "    error: resource violates plan: properties changed: ++members[{[]}]",
])("a violation that names no resource and stopped the `up`: %s", (line) => {
  expect(printed(["Updating (dev):", line]).violation).toMatch(
    /^With the engine as it is now.* so the `up` stopped there$/,
  );
});
