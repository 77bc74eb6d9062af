import { mkdirSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { commandsByTopic } from "../../../../cli/commandLines/help.ts";
import { command } from "../../../../cli/stack/command.ts";
import { ask } from "../../../../cli/stack/question.ts";
import { removeEmptyStack } from "../../../../cli/stack/recovery.ts";
import { createStack, selectedStack } from "../../../../cli/stack/selection.ts";
import { runPulumi } from "../../../../cli/backend/runPulumi.ts";
import type { Stack } from "../../../../cli/stack/state.ts";
import { UserError } from "../../../../lib/system/errors.ts";
import { commandStackVariable } from "../../../../lib/pulumi/organization.ts";
import { CommandError } from "../../../../lib/system/run.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const env = vi.hoisted(() => ({ PULUMI_BACKEND_URL: "" }));

vi.mock(import("../../../../cli/stack/question.ts"));
vi.mock(import("../../../../cli/backend/runPulumi.ts"), async (original) => ({
  ...(await original()),
  runPulumi: vi.fn(),
}));
vi.mock("../../../../cli/setup/toolchain.ts", () => ({
  pulumiTools: () => ({ env }),
  pulumiToolsFirst: () => ({ env }),
}));
vi.mock(import("../../../../cli/setup/main.ts"), () => ({
  main: (work: () => Promise<number>) => work().then(() => undefined),
}));

const { argv, stdin, stderr } = process;
const [folder, terminals] = [process.cwd(), [stdin.isTTY, stderr.isTTY]] as const;
let notes: string[];
let pulumi: { listed: string[]; selected?: string; isPassphraseWrong?: true };

beforeEach(() => {
  process.chdir(temporaryFolder());
  mkdirSync(".serf/state/.pulumi/stacks/serf", { recursive: true });
  for (const file of ["Pulumi.yaml", "Pulumi.dev.yaml"]) writeFileSync(file, "{}");
  [notes, pulumi, stdin.isTTY, stderr.isTTY] = [[], { listed: ["staging", "demo"] }, true, true];
  env.PULUMI_BACKEND_URL = "file:///a";
  vi.resetAllMocks();
  vi.stubEnv(commandStackVariable, undefined);
  vi.stubEnv("PULUMI_STACK", undefined);
  vi.spyOn(console, "error").mockImplementation((line: string) => notes.push(line));
  vi.mocked(runPulumi).mockImplementation((args) => {
    if (pulumi.isPassphraseWrong && args.some((arg) => /^--(show-secrets|secret)$/.test(arg)))
      return Promise.reject(new CommandError("pulumi", "", "incorrect passphrase", new Error()));
    if (args[1] === "init") pulumi.listed.push(args[2]!);
    if (/^(init|select)$/.test(args[1]!) && !args.includes("--no-select")) select(args[2]!);
    if (args[1] === "rm") delete pulumi.selected;
    const stacks = pulumi.listed.map((name) => ({ name, current: name === pulumi.selected }));
    return Promise.resolve(JSON.stringify(args[1] === "ls" ? stacks : {}));
  });
});

afterEach(() => {
  process.chdir(folder);
  process.argv = argv;
  [stdin.isTTY, stderr.isTTY] = terminals;
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

function select(stack: string): void {
  pulumi.selected = stack;
}

function useEmbeddedBackend(...states: string[]): void {
  env.PULUMI_BACKEND_URL = pathToFileURL(resolve(".serf/state")).href;
  for (const name of states) writeFileSync(`.serf/state/.pulumi/stacks/serf/${name}.json`, "{}");
}

/** The stack on which a command line works. */
async function stackOf(typed: string, work = () => Promise.resolve(0)): Promise<string> {
  const [name = "", ...args] = typed.split(" ");
  process.argv = ["node", name, ...args];
  const lines = Object.values(commandsByTopic).flat();
  let used = "";
  await command(
    lines.find((line) => line.name === name)!,
    ({ stack }) => {
      used = stack;
      return work();
    },
  );
  return used;
}

test.each(["status", "preview", "logs", "stacks", "rollback --list"])(
  "`%s` follows the selection, and says so",
  async (typed) => {
    select("staging");
    expect(await stackOf(typed)).toBe("staging");
    expect(notes).toEqual(["Using the selected stack, staging."]);
  },
);

test.each([
  ...["start", "stop --yes", "rollback", "import", "restore db file", "stacks --prune --yes"],
  ...["event a", "query a", "rotate-key", "forget a", "shell seed"],
])("`%s` runs on the selected stack only after a yes", async (typed) => {
  select("staging");
  const work = vi.fn();
  await expect(stackOf(typed, work)).rejects.toThrow("Nothing was changed.");
  expect(work).not.toHaveBeenCalled();
  vi.mocked(ask).mockResolvedValue(true);
  expect(await stackOf(typed)).toBe("staging");
});

test("if Pulumi cannot list the stacks, the command does not fall back to dev", async () => {
  select("staging");
  vi.mocked(runPulumi).mockRejectedValueOnce(
    new CommandError("pulumi", "", "damaged", new Error()),
  );
  await expect(stackOf("stop")).rejects.toThrow(/selected: damaged\n.*--stack NAME/);
});

test("Pulumi is not asked while the embedded backend has only dev", async () => {
  useEmbeddedBackend("dev");
  expect(await selectedStack(env)).toBeUndefined();
  expect(runPulumi).not.toHaveBeenCalled();
  useEmbeddedBackend("dev.2", "staging");
  select("staging");
  expect(await selectedStack(env)).toBe("staging");
});

test("without a terminal the selected stack is read, and no stack is changed", async () => {
  select("staging");
  stdin.isTTY = false;
  expect(await stackOf("status")).toBe("staging");
  await expect(stackOf("stop")).rejects.toThrow(/stack staging selected.*--stack NAME/);
});

test.each([
  ["staging", "start --stack dev"],
  ["dev", "start"],
  ["of-another-backend", "start"],
])("with %s selected, `%s` uses dev without a word", async (selected, typed) => {
  select(selected);
  expect([await stackOf(typed), notes]).toEqual(["dev", []]);
});

test("a stack that a script has created counts only once the user selects it", async () => {
  await createStack("demo", env);
  expect([await stackOf("status"), notes]).toEqual(["dev", []]);
  select("demo");
  expect(await stackOf("status")).toBe("demo");
});

test("a new dev is selected, unless another stack is", async () => {
  await createStack("dev", env);
  expect(pulumi.selected).toBe("dev");
  select("staging");
  await createStack("dev", env);
  expect(pulumi.selected).toBe("staging");
});

test("the selection outlasts the removal of another stack, but not its own", async () => {
  useEmbeddedBackend("staging", "demo");
  const remove = (stack: string) => removeEmptyStack({ stack, env } as unknown as Stack);
  select("staging");
  await remove("demo");
  expect(pulumi.selected).toBe("staging");
  await remove("staging");
  expect(pulumi.selected).toBeUndefined();
});

describe("with Pulumi Cloud", () => {
  beforeEach(() => {
    env.PULUMI_BACKEND_URL = "https://cloud.example";
    pulumi.listed = ["dev", "acme/dev", "acme/prod"];
  });

  /** The stack with its organization. */
  async function targetOf(typed: string) {
    await stackOf(typed);
    return process.env[commandStackVariable];
  }

  test.each([true, false])(
    "another organization's dev is followed; terminal: %s",
    async (isTTY) => {
      select("acme/dev");
      stdin.isTTY = isTTY;
      expect(await targetOf("stop")).toBe("acme/dev");
      expect(notes).toEqual(["Using the selected stack, acme/dev."]);
      expect(await targetOf("stop --stack dev")).toBe("dev");
    },
  );

  test("its other stacks change only after a yes", async () => {
    select("acme/prod");
    await expect(stackOf("start")).rejects.toThrow("Nothing was changed.");
    vi.mocked(ask).mockResolvedValue(true);
    expect(await targetOf("start")).toBe("acme/prod");
  });

  test("the selection outlasts the creation of the default organization's dev", async () => {
    select("acme/dev");
    await createStack("dev", env);
    expect(pulumi.selected).toBe("acme/dev");
  });
});

test("a self-managed backend refuses an organization", async () => {
  await expect(stackOf("stop --stack acme/dev")).rejects.toThrow(
    /^Stack acme\/dev is in an organization, but the backend file:.* has none\./,
  );
});

test("an error lists the known stacks only if the stack is unknown", async () => {
  const fail = () => Promise.reject(new UserError("Not up."));
  await expect(stackOf("members -s stagign", fail)).rejects.toThrow(
    "Not up.\nThe known stacks are demo, dev, staging.",
  );
  for (const typed of ["members -s dev", "members -s demo", "import -s shop"])
    await expect(stackOf(typed, fail)).rejects.toThrow(/^Not up\.$/);
});

test.each([
  ["start", "--plan"],
  ["preview", "--save-plan"],
])("`%s` decrypts the state only for a plan, or to explain a failure", async (name, plan) => {
  const fail = () => Promise.resolve(255);
  await stackOf(name, fail);
  pulumi.isPassphraseWrong = true;
  await stackOf(name);
  await expect(stackOf(name, fail)).rejects.toThrow("a different passphrase");
  await expect(stackOf(`${name} ${plan} file`)).rejects.toThrow("a different passphrase");
});
