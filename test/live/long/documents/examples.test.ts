import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { isMap } from "../../../../lib/host/json.ts";
import { deadEnd } from "../../support/deadEnd.ts";
import { projectWith } from "../../support/stack.ts";
import { findExamples } from "./examples.ts";

// Real previews with the default policies. They need no engine.

const stack = "e2e-documents";
const stackFile = `Pulumi.${stack}.yaml`;
const project = projectWith({ [stack]: { joiners: 1 } }, { isUp: false });
const examples = findExamples();

/** The secrets that the examples refer to. */
const secrets = {
  "secrets.password": "hunter2",
  "secrets.database": "hunter3",
  "secrets.npm": "hunter4",
  "secrets.site": readFileSync("test/unit/lib/apps/balancer/site.pem", "utf8"),
  gossipKey: Buffer.alloc(32, 1).toString("base64"),
};

/** The stack file with those secrets. */
let base: { readonly config: object };

beforeAll(async () => {
  project.write(stackFile, "config: {}\n");
  await project.succeed("pulumi", "stack", "init", stack);
  for (const [key, value] of Object.entries(secrets)) {
    const set = ["config", "set", "--stack", stack, "--secret", "--path"];
    await project.succeed("pulumi", ...set, "--", key, value);
  }
  base = parse(project.read(stackFile)) as typeof base;
  for (const file of ["site.conf", ".env", ".env.production"])
    project.write(file, "# An example.\n");
  // One name must not be in both folders.
  mkdirSync(project.path("handlers"));
  for (const file of ["docker/handlers/deploy", "handlers/other"])
    writeFileSync(project.path(file), "#!/bin/sh\n", { mode: 0o755 });
});

/** Replaces what an example names outside the copy of the project: other engines and the home folder. */
async function localize(config: object): Promise<object> {
  let text = JSON.stringify(config).replaceAll('"~/', '"./');
  for (const host of new Set(text.match(/(?<=(?:ssh|tcp):\/\/(?:\w+@)?)[\w.]+\.example(:\d+)?/g))) {
    text = text.replaceAll(host, await deadEnd());
  }
  return JSON.parse(text) as object;
}

/** Writes the build contexts that a configuration names, unless they are in the repository. */
function writeBuildContexts(value: unknown): void {
  if (!isMap(value)) return;
  const { build } = value;
  const {
    context,
    dockerfile = "Dockerfile",
    target = "site",
  } = (isMap(build) ? build : { context: build }) as Readonly<Record<string, string | undefined>>;
  if (context?.startsWith("./")) {
    project.writeImage(context, [], { [dockerfile]: `FROM busybox:1.37 AS ${target}\n` });
  }
  for (const inner of Object.values(value)) writeBuildContexts(inner);
}

test("the examples are found", () => {
  expect(examples.length).toBeGreaterThan(40);
});

test.each(examples)("$place violates only the policies that it names", async (example) => {
  const config = await localize(example.config);
  writeBuildContexts(config);
  project.write(stackFile, stringify({ ...base, config: { ...base.config, ...config } }));
  const code = example.relaxed.length === 0 ? 0 : 1;
  const output = await project.exit(code, "preview", "--offline", "--summary", "--stack", stack);
  const violated = /^Refused by policy: ([^.]*)\./m.exec(output)?.[1]?.split(", ") ?? [];
  expect(violated, output).toEqual(example.relaxed.toSorted());
});
