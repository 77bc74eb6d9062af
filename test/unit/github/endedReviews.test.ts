import { expect, test } from "vitest";
import { complaint, runScript, written } from "./support/programs.ts";
import { startGitHub } from "./support/server.ts";

const row = (name: string, more: object = {}) => ({ name, ttl: "3d", state: "here", ...more });

async function run(stacks: string) {
  const github = await startGitHub();
  const pull = (number: number, state: string, ...names: readonly string[]) =>
    github.pullRequests.set(number, { number, state, labels: names.map((name) => ({ name })) });
  pull(1, "open", "bug", "review-stack");
  pull(2, "closed", "review-stack");
  pull(3, "open", "bug");
  for (let number = 100; number < 220; number += 1) pull(number, "open", "review-stack");
  const args = ["--stacks", written("stacks.json", stacks), "--label", "review-stack"];
  return await runScript("endedReviews", args, github);
}

test("a cluster is obsolete when its pull request is closed or has lost the label", async () => {
  const rows = ["pr-1", "pr-2", "pr-3", "pr-219"].map((name) => row(name));
  expect(await run(JSON.stringify(rows))).toEqual({ code: 0, out: "[2,3]\n", err: "" });
});

test("stacks that no workflow has brought up are not in the list", async () => {
  const others = [
    ...[row("dev"), row("pr-2x"), row("pr-02"), row("spr-2")],
    ...[{ name: "pr-2" }, row("pr-2", { ttl: null }), row("pr-3", { state: "elsewhere" })],
  ];
  expect(await run(JSON.stringify(others))).toMatchObject({ code: 0, out: "[]\n" });
});

test.each(["", "The engine has no stacks.", "{}", "[null]"])(
  "input that is not the list is rejected: %s",
  async (text) => {
    expect(complaint(await run(text))).toContain("is not what `stacks --json` prints");
  },
);
