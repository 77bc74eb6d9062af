import { afterEach, beforeEach, expect, test, vi } from "vitest";

// The command without a Docker engine, which no unit test has. Only its runs of vitest are replaced.

const foreground = vi.hoisted(() =>
  vi.fn<(file: string, args: readonly string[]) => Promise<number>>(),
);
vi.mock(import("../../../../lib/system/foreground.mjs"), () => ({ foreground }));

const { argv } = process;

beforeEach(() => {
  foreground.mockReset().mockResolvedValue(0);
  vi.stubEnv("CI", undefined);
  vi.stubEnv("SERF_RANDOM_SEED", undefined);
});

afterEach(() => {
  Object.assign(process, { argv, exitCode: undefined });
  vi.restoreAllMocks();
});

async function runSuite(...args: string[]) {
  const lines: string[] = [];
  for (const method of ["log", "error"] as const)
    vi.spyOn(console, method).mockImplementation((line) => void lines.push(String(line)));
  vi.spyOn(process.stdout, "on").mockReturnThis();
  process.argv = ["node", "test.ts", ...args];
  vi.resetModules();
  await import("../../../../cli/development/test.ts");
  const runs = foreground.mock.calls.map(([, args]) =>
    args.flatMap((arg) => /^--project=(.*)/.exec(arg)?.[1] ?? []),
  );
  return { code: process.exitCode, runs, output: lines.join("\n") };
}

test.each([[[]], [["-t", "a title"]]])(
  "`npm test` with %j runs the unit tests, and says what it skipped",
  async (args) => {
    const { output, ...result } = await runSuite("main", ...args);
    expect(result).toEqual({ code: 0, runs: [["unit"]] });
    expect(output).toMatch(/^warning: Only the unit tests ran\. .* skipped\. DOCKER_HOST is /m);
  },
);

test("under CI that fails", async () => {
  vi.stubEnv("CI", "true");
  const { output, ...result } = await runSuite("main");
  expect(result).toEqual({ code: 1, runs: [["unit"]] });
  expect(output).toMatch(/^error: .* skipped, and CI is set\./m);
});

test.each([[[]], [["-t", "a title"]]])(
  "a failed unit test fails `npm test` with %j",
  async (args) => {
    foreground.mockResolvedValue(1);
    expect(await runSuite("main", ...args)).toMatchObject({ code: 1, runs: [["unit"]] });
  },
);

test("named unit tests need no engine, even under CI", async () => {
  vi.stubEnv("CI", "true");
  expect(await runSuite("main", "test/unit/lib/host/")).toEqual({
    code: 0,
    runs: [["unit"]],
    output: "",
  });
});

test("a run of only live tests fails", async () => {
  expect(await runSuite("main", "--project=main")).toMatchObject({ code: 1, runs: [] });
});

test("the soak draws a seed and prints it, unless one is set", async () => {
  const { output } = await runSuite("soak");
  expect(/SERF_RANDOM_SEED=(\d+)/.exec(output)![1]).toBe(process.env["SERF_RANDOM_SEED"]);
  vi.stubEnv("SERF_RANDOM_SEED", "7");
  expect((await runSuite("soak")).output).toContain("SERF_RANDOM_SEED=7.");
});
