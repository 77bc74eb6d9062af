import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

const module = new URL("../../../../../components/runtime/pulumiInternals.ts", import.meta.url)
  .href;

/** Runs a program with two clusters, of which one has finished its change. */
function run(code: string) {
  const program = `
    const { warnIfEndedEarly } = await import("${module}");
    warnIfEndedEarly(() => "db-1 may be down.");
    warnIfEndedEarly(() => "web-1 may be down.")();
    const timer = setTimeout(() => undefined, 20_000);
    ${code}`;
  const args = ["--input-type=module", "--eval", program];
  const { status, signal, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  return { end: signal ?? status, stderr };
}

const interrupt = `process.kill(process.pid, "SIGINT");`;

test.each([
  ["a signal", interrupt, "SIGINT"],
  ["its own listener", `process.on("SIGINT", () => clearTimeout(timer)); ${interrupt}`, 0],
  ["its own exit code", "process.exit(3);", 3],
])(
  "a program that ends by %s warns once, and ends as it would have",
  (_, code, end) => {
    expect(run(code)).toEqual({ end, stderr: "warning: db-1 may be down.\n" });
  },
  30_000,
);
