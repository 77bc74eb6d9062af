import { spawnSync } from "node:child_process";
import { delimiter } from "node:path";
import { expect, test } from "vitest";
import { goEnv, goPrograms, runGo } from "../../cli/development/goPrograms.ts";
import { findGo } from "../../cli/setup/tools/goToolchain.ts";
import { CommandError } from "../../lib/system/run.ts";
import { describeUnless } from "../live/support/describeUnless.ts";
import { provideSerf } from "./serf.ts";

const member = "docker/member";

const succeeds = (command: string, ...args: string[]) => spawnSync(command, args).status === 0;

function whyNoRaceTests(): string | undefined {
  if (process.platform !== "linux") return "The programs run only on Linux.";
  if (process.env["CC"] || succeeds("gcc", "--version")) return undefined;
  return "Go's race detector needs a C compiler; install gcc, or name another one in CC.";
}

function whyNoNamespaces(): string | undefined {
  const namespaces = ["--map-root-user", "--net", "--pid", "--fork", "--mount-proc"];
  if (succeeds("unshare", ...namespaces, "true")) return undefined;
  return (
    "The tests need user namespaces. On Ubuntu, allow them with " +
    "`sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0`."
  );
}

/** A line of `go test -json`. Those about the build or the whole package have no `Test`. */
interface TestEvent {
  readonly Action: string;
  readonly Test?: string;
  readonly Output?: string;
}

const parseEvents = (output: string): TestEvent[] =>
  (output.match(/^\{.*/gm) ?? []).map((line) => JSON.parse(line) as TestEvent);

const testsThat = (action: "pass" | "skip", events: readonly TestEvent[]): string[] =>
  events.flatMap(({ Action, Test }) => (Action === action && Test !== undefined ? [Test] : []));

/** Leaves out the logs of passing tests, which would bury the failure. */
function failureReport({ stdout, stderr }: CommandError): string {
  const events = parseEvents(stdout);
  const passed = new Set<string | undefined>(testsThat("pass", events));
  const lines = events.filter(({ Test }) => !passed.has(Test)).map(({ Output = "" }) => Output);
  return stderr + lines.filter((line) => !line.startsWith("=== ")).join("");
}

async function runTests(folder: string, variables: NodeJS.ProcessEnv = {}): Promise<TestEvent[]> {
  // `npm run check` runs go vet, which would analyze all dependencies again for the race detector's build.
  const flags = ["-race", "-count=1", "-vet=off", "-json", "./..."];
  const env = { ...goEnv(), CGO_ENABLED: "1", ...variables };
  try {
    return parseEvents(await runGo(await findGo(), folder, ["test", ...flags], env));
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return expect.fail(failureReport(error));
  }
}

describeUnless(whyNoRaceTests(), "the Go programs of the apps' images", () => {
  test.each(goPrograms().filter((folder) => folder !== member))("%s", async (folder) => {
    expect(testsThat("pass", await runTests(folder))).not.toEqual([]);
  });
});

describeUnless(whyNoRaceTests() ?? whyNoNamespaces(), "the Go program of the members", () => {
  test(`${member}, with real Serf agents`, async () => {
    const PATH = [await provideSerf(await findGo()), process.env["PATH"]].join(delimiter);
    const events = await runTests(member, { PATH });
    expect(testsThat("pass", events)).not.toEqual([]);
    expect(testsThat("skip", events)).toEqual([]);
  });
});
