import { type ChildProcess, spawn } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { provide } from "../../../../../cli/setup/tools/cache.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

let dir: string;
const children: ChildProcess[] = [];

beforeEach(() => {
  dir = temporaryFolder();
});

afterEach(() => {
  for (const child of children.splice(0)) child.kill("SIGKILL");
});

/** Another process that provides `tool`, reports when it has begun, and takes this long. */
async function startOther(milliseconds: number): Promise<ChildProcess> {
  const script = `
    import { writeFileSync } from "node:fs";
    import { provide } from "./cli/setup/tools/cache.ts";
    await provide("tool", async (folder) => {
      writeFileSync(folder + "/half", "other");
      console.log("begun");
      await new Promise((resolve) => setTimeout(resolve, ${milliseconds}));
    }, ${JSON.stringify(dir)});`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", script], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  children.push(child);
  await new Promise((resolve) => child.stdout.once("data", resolve));
  return child;
}

const make = async (folder: string) => {
  writeFileSync(join(folder, "whole"), "own");
  await Promise.resolve();
};

describe("provide", () => {
  test("creates a folder once", async () => {
    const maker = vi.fn(make);
    const path = await provide("tool", maker, dir);
    expect(await provide("tool", maker, dir)).toBe(path);
    expect(maker).toHaveBeenCalledOnce();
    expect(readdirSync(dir)).toEqual(["tool"]);
  });

  test("leaves nothing of a folder that could not be completed", async () => {
    const failing = async (folder: string) => {
      await make(folder);
      throw new Error("no");
    };
    await expect(provide("tool", failing, dir)).rejects.toThrow("no");
    expect(readdirSync(dir)).toEqual([]);
  });

  test("takes over from a process that was killed halfway, and removes its partial folder", async () => {
    const other = await startOther(60_000);
    const ended = new Promise((resolve) => other.once("exit", resolve));
    other.kill("SIGKILL");
    await ended;
    expect(readdirSync(dir)).toHaveLength(2);
    const path = await provide("tool", make, dir);
    expect(readdirSync(path)).toEqual(["whole"]);
    expect(readdirSync(dir)).toEqual(["tool"]);
  });

  test("waits for another process that creates the same entry", async () => {
    await startOther(700);
    const maker = vi.fn(make);
    const path = await provide("tool", maker, dir);
    expect(maker).not.toHaveBeenCalled();
    expect(readFileSync(join(path, "half"), "utf8")).toBe("other");
  });
});
