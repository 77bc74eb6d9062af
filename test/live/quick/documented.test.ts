import { readFileSync, rmSync } from "node:fs";
import { beforeAll, beforeEach, expect, test } from "vitest";
import { skipFor } from "../support/describeUnless.ts";
import { whyPortsAreUnreachable } from "../support/enginePlace.ts";
import { paste } from "../support/interactiveShell.ts";
import { containersOf, remainsOf } from "../support/inspect.ts";
import { projectWith } from "../support/stack.ts";

// The commands in the documentation, run verbatim. The tests run in order.

const stack = "e2e-documented";
const port = 18_095;

const skipReason = await whyPortsAreUnreachable();
beforeEach((context) => skipFor(context, skipReason));

const project = projectWith({ [stack]: {} }, { isUp: false });
/** The environment variables of a user who confirms every prompt. */
let env: NodeJS.ProcessEnv;

beforeAll(() => {
  const example = readFileSync("Pulumi.example.yaml", "utf8");
  project.write(`Pulumi.${stack}.yaml`, example.replace("port: 8080", `port: ${port}`));
  const own = Object.entries(process.env).filter(([name]) => !name.startsWith("PULUMI_"));
  env = { ...Object.fromEntries(own), PULUMI_SKIP_CONFIRMATIONS: "true" };
});

/**
 * Runs the commands in a document's section, from the one that begins with a given string to the end of its block.
 *
 * @param names what the document calls the stack, and other names that are different here.
 */
async function type(
  document: string,
  first: string,
  names: Readonly<Record<string, string>> = {},
): Promise<string> {
  const text = readFileSync(document, "utf8");
  const start = text.indexOf(`    ${first}`);
  expect(start, `${document} has ${first}`).toBeGreaterThan(0);
  const [block = ""] = text.slice(start).split(/\n\n(?! {4})/);
  const commands = Object.entries(names).reduce(
    (commands, [name, own]) => commands.replaceAll(name, own),
    block,
  );
  return await shell(commands);
}

const shell = (commands: string) => paste(project.dir, commands, { env, timeout: 480_000 });

test("the example on the front page works", async () => {
  const output = await type("README.md", "npm start -- --stack example", {
    "stack example": `stack ${stack}`,
    "localhost:8080": `127.0.0.1:${port}`,
    // It would keep running until interrupted.
    " --serve --open": "",
  });
  expect(output).toMatch(/^Hello from web-[123]$/m);
  expect(output).toContain(`Stack ${stack} is healthy.`);
});

test("a state is restored from its backup", async () => {
  const names = { "stack dev": `stack ${stack}` };
  const document = "docs/teams/state.md";
  await type(document, "(umask 077 && tar", names);
  rmSync(project.path(".serf", "state"), { recursive: true });
  const output = await type(document, "rm -rf .serf/passphrase", names);
  expect(output).toContain("Nothing changes.");
});

test("a state moves to another backend, and no container is replaced", async () => {
  const before = await containersOf(stack);
  const backend = `file://${project.path("shared")}`;
  const names = { prod: stack, "s3://serf-state?region=eu-central-1": backend };
  await shell("mkdir shared");
  const document = "docs/teams/state.md";
  const moved = await type(document, "npm run pulumi -- stack export", names);
  expect(moved).toContain("No member is touched.");
  env["PULUMI_BACKEND_URL"] = backend;
  await type(document, "npm start -- --stack prod\n    env -u PULUMI_BACKEND_URL", names);
  expect(await containersOf(stack)).toEqual(before);
  expect(await shell("env -u PULUMI_BACKEND_URL npm run pulumi stack ls")).not.toContain(stack);
});

test("plain Pulumi takes over the stack, and removes all of it", async () => {
  const names = { "--create dev": `--create ${stack}` };
  const output = await type("README.md", 'eval "$(npm run', names);
  expect(output).toMatch(/Updating[^]*?Resources:\s+\d+ unchanged/);
  expect(output).toMatch(/joiner-5 +create/);
  expect(await remainsOf(stack)).toEqual([]);
});
