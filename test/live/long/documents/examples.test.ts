import { beforeAll, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { exampleSecrets, findExamples, writeExampleFiles } from "../../../unit/support/examples.ts";
import { deadEnd } from "../../support/deadEnd.ts";
import { projectWith } from "../../support/stack.ts";

// Real previews with the default policies. They need no engine. `test/unit/examples.test.ts` checks all examples on mocks.

const stack = "e2e-documents";
const stackFile = `Pulumi.${stack}.yaml`;
const project = projectWith({ [stack]: { joiners: 1 } }, { isUp: false });

/** The whole stacks, those that a policy refuses, and those with options that only the provider checks. */
const examples = findExamples().filter(
  ({ place, relaxed, config }) =>
    place.startsWith("examples/") ||
    relaxed.length > 0 ||
    JSON.stringify(config).includes('"containerOptions"'),
);

/** The stack file with the secrets. */
let base: { readonly config: object };

beforeAll(async () => {
  project.write(stackFile, "config: {}\n");
  await project.succeed("pulumi", "stack", "init", stack);
  const secrets = { "secrets.password": exampleSecrets.password, gossipKey: newKey() };
  for (const [key, value] of Object.entries(secrets)) {
    const set = ["config", "set", "--stack", stack, "--secret", "--path"];
    await project.succeed("pulumi", ...set, "--", key, value);
  }
  base = parse(project.read(stackFile)) as typeof base;
});

/** Replaces the other engines that an example names. */
async function localize(config: object): Promise<object> {
  let text = JSON.stringify(config);
  for (const host of new Set(text.match(/(?<=(?:ssh|tcp):\/\/(?:\w+@)?)[\w.]+\.example(:\d+)?/g))) {
    text = text.replaceAll(host, await deadEnd());
  }
  return JSON.parse(text) as object;
}

const summaries: Readonly<Record<string, string>> = {
  "examples/stacks/Pulumi.engines.yaml": "12 members join",
  "examples/stacks/Pulumi.services.yaml": "4 services are created with 105 members",
};

test.each(examples)("$place violates only the policies that it names", async (example) => {
  writeExampleFiles(project.dir, example);
  const config = await localize(example.config);
  project.write(stackFile, stringify({ ...base, config: { ...base.config, ...config } }));
  const code = example.relaxed.length === 0 ? 0 : 1;
  const output = await project.exit(code, "preview", "--offline", "--summary", "--stack", stack);
  const violated = /^Refused by policy: ([^.]*)\./m.exec(output)?.[1]?.split(", ") ?? [];
  expect(violated, output).toEqual(example.relaxed.toSorted());
  expect(output).toContain(summaries[example.place] ?? "");
});
