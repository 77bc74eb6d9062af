import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

// In a process of its own, because vitest fails at an unhandled rejection.
const program = `
  import { setTimeout } from "node:timers/promises";
  import { runError } from "./components/runtime/inputError.ts";
  process.on("unhandledRejection", ({ message }) => console.error(message));
  const input = Promise.reject(runError("The image has no such user."));
  await setTimeout(1);
  await input.catch(() => undefined);
`;

test("no warning of Node.js follows the error of an input that is read after it has failed", () => {
  const { stderr } = spawnSync(process.execPath, ["--input-type=module", "--eval", program]);
  expect(String(stderr)).toBe("The image has no such user.\n");
});
