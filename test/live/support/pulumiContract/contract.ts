/** What `components/runtime/pulumiInternals.ts` must answer in each kind of run of the real Pulumi CLI. */
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { pulumiTools } from "../../../../cli/setup/toolchain.ts";
import { runIn } from "../installedProgram.ts";
import type { ExportedResource } from "../plainPulumi.ts";
import type { Answers } from "./program.ts";

const program = "test/live/support/pulumiContract/program.ts";

const urn = (type: string, name: string) => `urn:pulumi:test::contract::${type}::${name}`;
const part = "contract:index:Part";
const sourceUrn = urn("pulumi:index:Stash", "source");
const dependentUrn = urn(part, "dependent");

const inEveryRun = {
  isUnitTest: false,
  secretKeys: ["contract:hidden"],
  isPlaceholderCurrent: true,
  aliases: { renamed: [urn(`${part}$${part}`, "previous"), urn(part, "renamed")], plain: [] },
  sources: { constant: [], id: ["source"], inner: ["plain", "source"] },
  registered: [
    { type: "pulumi:index:Stash", name: "source", hasProvider: true },
    { type: part, name: "plain", hasProvider: false },
  ],
  provider: {
    logins: [{ address: "one.example", username: "team", password: "sesame" }],
    sshOptions: ["-i", "key"],
  },
};

const withKnownId = {
  ...inEveryRun,
  isKnown: { constant: true, id: true, nested: true },
  values: { id: "id", nested: { plain: 1, list: ["first", "id"] } },
};

const deployedState = expect.arrayContaining([
  { urn: dependentUrn, type: part, outputs: { plain: "dependent", hidden: "dependent" } },
  expect.objectContaining({ urn: sourceUrn, type: "pulumi:index:Stash" }),
]) as unknown;

/**
 * Declares the tests, which follow one stack from its first preview to its destroy.
 *
 * @param installSdk provides `node_modules` in the project's folder.
 * @param options `nodeargs` for Node.js, by default none; and `variables`, which may select another Pulumi.
 */
export function testPulumiContract(
  installSdk: (folder: string) => void | Promise<void>,
  { nodeargs, variables }: { nodeargs?: string; variables?: () => NodeJS.ProcessEnv } = {},
): void {
  let folder: string;
  let env: NodeJS.ProcessEnv;
  // A Docker provider pings its engine, even if it has no resources.
  const engine = createServer((_, response) => response.setHeader("API-Version", "1.44").end("OK"));

  const readJson = (file: string): unknown => JSON.parse(readFileSync(join(folder, file), "utf8"));
  const pulumi = (...args: string[]) =>
    runIn(folder, ["pulumi", ...args, "--non-interactive"], { env, timeout: 240_000 });

  async function answersIn(...args: string[]): Promise<Answers> {
    rmSync(join(folder, "answers.json"), { force: true });
    await pulumi(...args);
    return readJson("answers.json") as Answers;
  }

  beforeAll(async () => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), "serf-contract-")));
    // Copies, so that they import the SDK in this folder.
    for (const path of ["lib", "components/runtime/pulumiInternals.ts", program]) {
      cpSync(path, join(folder, path), { recursive: true });
    }
    const runtime = { name: "nodejs", options: { typescript: false, nodeargs } };
    writeFileSync(join(folder, "Pulumi.yaml"), JSON.stringify({ name: "contract", runtime }));
    writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module", main: program }));
    await installSdk(folder);
    await once(engine.listen(join(folder, "engine.sock")), "listening");
    mkdirSync(join(folder, "state"));
    env = {
      ...(await pulumiTools()).env,
      ...variables?.(),
      PULUMI_BACKEND_URL: `file://${folder}/state`,
      PULUMI_CONFIG_PASSPHRASE: "test",
      PULUMI_CONFIG_PASSPHRASE_FILE: undefined,
      // For saved plans.
      PULUMI_EXPERIMENTAL: "true",
    };
    await pulumi("stack", "init", "test");
    await pulumi("config", "set-all", "--plaintext=plain=1", "--secret=hidden=2");
  });

  afterAll(() => {
    engine.close();
    rmSync(folder, { recursive: true, force: true });
  });

  test("the preview of a new stack has no state, and knows values only in part", async () => {
    expect(await answersIn("preview", "--save-plan=plan.json")).toEqual({
      ...inEveryRun,
      command: { replaced: [] },
      state: [],
      isKnown: { constant: true, id: false, nested: false },
      values: { id: "unknown", nested: { plain: 1, list: ["first", "unknown"] } },
    });
    expect(readJson("plan.json")).toMatchObject({
      resourcePlans: { [dependentUrn]: { goal: { dependencies: [sourceUrn] } } },
    });
  });

  test("the first up finds its saved plan, and records the sources of an input", async () => {
    const { state, ...answers } = await answersIn(
      "up",
      "--yes",
      "--skip-preview",
      "--plan",
      "plan.json",
    );
    expect(answers).toEqual({
      ...withKnownId,
      command: { planFile: join(folder, "plan.json"), replaced: [] },
    });
    // Pulumi may have stored its own resources already.
    expect(
      state.filter(({ type }) => !/^pulumi:(pulumi:Stack|providers:pulumi)$/.test(type)),
    ).toEqual([]);
    const { deployment } = JSON.parse(await pulumi("stack", "export")) as {
      readonly deployment: { readonly resources: readonly ExportedResource[] };
    };
    for (const wanted of [dependentUrn, urn(part, "awaiting")]) {
      const dependent = deployment.resources.find((resource) => resource.urn === wanted);
      expect(dependent?.dependencies, wanted).toEqual([sourceUrn]);
    }
  });

  test("the preview of a deployed stack has its state, and children inherit options", async () => {
    expect(await answersIn("preview", "--replace", "**::nothing")).toEqual({
      ...withKnownId,
      command: { replaced: ["**::nothing"] },
      state: deployedState,
      bareProvider: { logins: [], sshOptions: [] },
      inherited: {
        isProtected: { parent: true, grandchild: true, exempt: false, plain: false },
        isRetained: { grandchild: true, plain: false },
      },
    });
  });

  /** Returns Pulumi's output if it fails, and what the last step of the program has seen, if it has run. */
  async function upWith(...variables: string[]) {
    rmSync(join(folder, "end.json"), { force: true });
    const set = Object.fromEntries(variables.map((name) => [`CONTRACT_${name}`, "1"]));
    const command = ["pulumi", "up", "--yes", "--skip-preview", "--non-interactive"] as const;
    const failure = await runIn(folder, [...command], {
      env: { ...env, ...set },
      timeout: 240_000,
    }).then(
      () => undefined,
      (error: unknown) => (error as Error).message,
    );
    return {
      failure,
      end: existsSync(join(folder, "end.json")) ? readJson("end.json") : undefined,
    };
  }

  test("a failed resource keeps the last step from succeeding, and the program can still warn", async () => {
    const { failure, end = { hasSucceeded: false } } = await upWith("FAILS");
    expect(failure).toContain("warning: ended early");
    expect(end).toMatchObject({ hasSucceeded: false });
  });

  test("the last step follows all resources and precedes the deletions, which its failure prevents", async () => {
    const end = { wasLateDone: true, hasSucceeded: true, hasRemovable: true };
    expect(await upWith("REMOVES", "THROWS")).toEqual({
      failure: expect.stringContaining("the last step has failed") as string,
      end,
    });
    expect(await upWith("REMOVES")).toEqual({ failure: undefined, end });
    expect(await pulumi("stack", "export")).not.toContain("::removable");
  });

  test.each(["refresh", "destroy"])("%s --run-program is recognized", async (operation) => {
    expect(await answersIn(operation, "--run-program", "--yes", "--skip-preview")).toEqual({
      ...withKnownId,
      command: { operation, replaced: [] },
      state: deployedState,
    });
  });
}
