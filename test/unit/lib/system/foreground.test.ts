import { spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";

const module = pathToFileURL(resolve("lib/system/foreground.mjs")).href;

/** Reports when it is ready for signals, and exits with 10 plus the number of signals. */
const counting = `
  let received = 0;
  const count = () => setTimeout(() => process.exit(10 + received), 2000, received++);
  process.on("SIGINT", count);
  console.log("ready");
  setInterval(() => undefined, 1000);
`;

/** Runs the counting program, signals it, and returns how many signals it got. */
async function received(signal: (pid: number) => void): Promise<number> {
  const program = `
    import { foreground } from ${JSON.stringify(module)};
    const args = ["--eval", ${JSON.stringify(counting)}];
    process.exitCode = await foreground(process.execPath, args, { detached: true });
  `;
  const args = ["--input-type=module", "--eval", program];
  const parent = spawn(process.execPath, args, {
    detached: true,
    stdio: ["ignore", "pipe", "inherit"],
  });
  await once(parent.stdout, "data");
  const ended = once(parent, "exit");
  signal(parent.pid!);
  const [code] = (await ended) as [number];
  return code - 10;
}

test("a detached program receives each signal once, as SIGINT", async () => {
  const alone = received((pid) => process.kill(pid, "SIGTERM"));
  const group = received((pid) => process.kill(-pid, "SIGINT"));
  const byEachParent = received((pid) => {
    process.kill(-pid, "SIGINT");
    setTimeout(() => process.kill(pid, "SIGTERM"), 50);
  });
  const hangUp = received((pid) => process.kill(-pid, "SIGHUP"));
  expect(await Promise.all([alone, group, byEachParent, hangUp])).toEqual([1, 1, 1, 1]);
});

test("a later signal is a second one, unless the terminal is closed", async () => {
  const counts = ["SIGINT", "SIGHUP"].map((second) =>
    received((pid) => {
      process.kill(pid, "SIGINT");
      setTimeout(() => process.kill(pid, second), 1500);
    }),
  );
  expect(await Promise.all(counts)).toEqual([2, 1]);
});
