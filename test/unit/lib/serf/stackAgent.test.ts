import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { terminateAgent } from "../../../../lib/serf/process.ts";
import {
  abandonedAgents,
  checkAgentOwnership,
  isForeignAgentInClone,
  runningAgents,
  stopStackAgent,
} from "../../../../lib/serf/stackAgent.ts";
import { namesOf } from "../../../../lib/naming/names.ts";
import { startProcess } from "../../support/agentProcess.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const names = namesOf("serf", `unit-${process.pid}`);
const { host: name, hostAgentDir } = names;

describe.runIf(process.platform === "linux")("a stack's agent", () => {
  /** The folders of its files in this clone and in another one. */
  let here: string;
  let there: string;

  beforeEach(() => {
    const parent = temporaryFolder();
    here = join(parent, "here", hostAgentDir);
    there = join(parent, "there", hostAgentDir);
  });

  afterEach(async () => {
    vi.restoreAllMocks();
    for (const agent of runningAgents(name)) await terminateAgent(agent);
  });

  const start = (dir: string, token = "the token") =>
    startProcess(dir, { name, address: "172.30.0.1" }, token);
  const found = () => runningAgents(name)[0]!;
  const cloneOf = (dir: string) => dir.slice(0, -hostAgentDir.length - 1);

  test("is found by its name, and matched to its stack by its token", async () => {
    await start(there);
    expect(found()).toMatchObject({ dir: there, isAbandoned: false });
    expect(found().args).toContain("-bind=172.30.0.1:7946");
    expect(runningAgents("serf-other-host")).toEqual([]);
    expect(await checkAgentOwnership(found(), "the token")).toBe("own");
    expect(await checkAgentOwnership(found(), "another token")).toBe("foreign");
    expect(abandonedAgents(names)).toEqual([]);
  });

  test("is found where its clone was moved to", async () => {
    await start(there);
    const moved = join(dirname(cloneOf(there)), "moved");
    renameSync(cloneOf(there), moved);
    expect(found()).toMatchObject({ dir: join(moved, hostAgentDir), isAbandoned: false });
  });

  test("is found when its files are gone, and belongs to the stack if it accepts the token", async () => {
    await start(there);
    rmSync(cloneOf(there), { recursive: true });
    expect(await checkAgentOwnership(found(), "the token")).toBe("own");
    expect(await checkAgentOwnership(found(), "another token")).toBe("unknown");
    expect(abandonedAgents(names)).toMatchObject([{ dir: there, isOfThisClone: false }]);
    mkdirSync(cloneOf(there));
    vi.spyOn(process, "cwd").mockReturnValue(cloneOf(there));
    expect(abandonedAgents(names)).toMatchObject([{ dir: there, isOfThisClone: true }]);
  });

  const stop = (token: string | undefined) =>
    stopStackAgent({ name, dir: here, token: () => Promise.resolve(token) });

  test.each([false, true])("is stopped in another clone; its files are gone: %s", async (gone) => {
    await start(there);
    if (gone) rmSync(there, { recursive: true });
    await stop("the token");
    expect(runningAgents(name)).toEqual([]);
    expect(existsSync(there)).toBe(false);
  });

  test("is stopped in this clone, also when the token is unknown", async () => {
    await start(here);
    await stop(undefined);
    expect(runningAgents(name)).toEqual([]);
  });

  test.each(["another token", undefined])(
    "is not one in another clone if its token is %s",
    async (token) => {
      await start(there);
      expect(await stop(token)).toHaveLength(1);
      expect(runningAgents(name)).toHaveLength(1);
      expect(existsSync(there)).toBe(true);
    },
  );

  test("is not one of another state in this clone", async () => {
    await start(here);
    expect((await stop("another token")).filter(isForeignAgentInClone)).toHaveLength(1);
    expect(runningAgents(name)).toHaveLength(1);
  });
});
