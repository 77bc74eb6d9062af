import { describe, expect, test } from "vitest";
import { markerOf } from "../../../github/support/drift.ts";
import { complaint, runScript, written } from "./support/programs.ts";
import type { GitHub } from "./support/repository.ts";
import { startGitHub } from "./support/server.ts";

const issues = "/repos/acme/serf/issues";
const row = (what: string, found: string) => ({ what, declared: "running", found, side: "engine" });
const removed = row("container serf-dev-seed", "removed");
const stopped = row("container serf-dev-joiner-1", "exited");

let runs = 0;

/** Runs the program as a separate workflow run, with that run's URL. */
function run(github: GitHub, rows: readonly object[] | string, stack = "dev") {
  const text = typeof rows === "string" ? rows : JSON.stringify(rows);
  const link = `https://github.com/acme/serf/actions/runs/${++runs}`;
  const args = ["--stack", stack, "--file", written("drift.json", text), "--run-url", link];
  return runScript("driftIssue", args, github);
}

describe("the issue of a stack", () => {
  test("is opened, updated, closed and reopened", async () => {
    const github = await startGitHub();
    const output = async (rows: readonly object[]) => (await run(github, rows)).out;

    expect(await output([])).toBe("Stack dev has not drifted, and has no issue.\n");
    expect(await output([removed])).toBe("Stack dev has drifted: opened issue 1.\n");
    const [issue] = github.issues;
    expect(issue).toMatchObject({ title: "Drift in stack dev", labels: [{ name: "drift" }] });
    expect(issue!.body).toContain("| container serf-dev-seed | running | removed | engine |");

    const opened = github.writes.length;
    expect(await output([removed])).toBe("Stack dev has drifted as issue 1 says.\n");
    expect(github.writes).toHaveLength(opened);

    expect(await output([removed, stopped])).toBe(
      "Stack dev has drifted further: updated issue 1.\n",
    );
    expect(issue!.body).toContain("serf-dev-joiner-1");

    expect(await output([])).toBe("Stack dev has not drifted: closed issue 1.\n");
    expect(issue!.state).toBe("closed");
    expect(github.commentsOf(1).at(-1)!.body).toMatch(
      /^Stack `dev` is as declared again\. \[This run\]\(https:\S+\) found that\.$/,
    );
    expect(await output([])).toBe("Stack dev has not drifted, and issue 1 is closed.\n");

    expect(await output([stopped])).toBe("Stack dev has drifted again: reopened issue 1.\n");
    expect(issue!.state).toBe("open");
    expect(issue!.body).not.toContain("serf-dev-seed");
    expect(github.commentsOf(1).at(-1)!.body).toContain("has drifted again");
    expect(github.issues).toHaveLength(1);
    expect(github.writes).toEqual([
      `POST ${issues}`,
      ...[`PATCH ${issues}/1`, `POST ${issues}/1/comments`, `PATCH ${issues}/1`],
      ...[`PATCH ${issues}/1`, `POST ${issues}/1/comments`],
    ]);
  });

  test("is never another stack's issue, someone else's issue or a pull request", async () => {
    const github = await startGitHub();
    github.addIssue({ body: markerOf("dev"), pull_request: {} });
    github.addIssue({ body: markerOf("dev"), user: { login: "mallory" } });
    github.addIssue({ body: markerOf("dev-2") });
    github.addIssue({ body: `Like ${markerOf("dev")}` });
    github.addIssue({ body: null });
    github.addIssue({ body: markerOf("dev"), labels: [] });
    const { out } = await run(github, [removed]);
    expect(out).toBe("Stack dev has drifted: opened issue 7.\n");
  });

  test("is the open issue rather than newer closed ones, on any page", async () => {
    const github = await startGitHub();
    const open = github.addIssue({ body: markerOf("dev") });
    for (let index = 0; index < 230; index++) {
      github.addIssue({ body: markerOf("dev"), state: "closed" });
    }
    const { out } = await run(github, [removed]);
    expect(out).toBe("Stack dev has drifted further: updated issue 1.\n");
    expect(open.body).toContain("serf-dev-seed");
    expect(github.asked.filter((line) => line === `GET ${issues}`)).toHaveLength(3);
  });

  test("is opened only once if GitHub returns an error after opening it", async () => {
    const github = await startGitHub();
    github.refuse(`POST ${issues}`, { status: 502, isDone: true });
    const { out } = await run(github, [removed]);
    expect(out).toBe("Stack dev has drifted: opened issue 1.\n");
    expect(github.issues).toHaveLength(1);
  });

  test("must have its label", async () => {
    const github = await startGitHub();
    github.dropsLabels = true;
    expect(complaint(await run(github, [removed]))).toBe(
      "error: Issue 1 is open without the label drift, by which it is found; give the job the permission `issues: write`.",
    );
  });

  test("stays open if the outcome cannot be reported", async () => {
    const github = await startGitHub();
    const issue = github.addIssue({ body: markerOf("dev") });
    github.refuse(`POST ${issues}/1/comments`, { status: 403, message: "Not accessible" });
    expect(complaint(await run(github, []))).toContain("the permission `issues: write`.");
    expect(issue.state).toBe("open");
  });
});

describe("fails and changes nothing when drift cannot be determined", () => {
  test.each([
    ["> serf-cluster drift\n[]", "is not what"],
    [
      [removed, row("gossip key", "unknown")],
      "The state of gossip key is not known, so nobody knows what has drifted; the issue is left as it is.",
    ],
  ])("%j", async (rows, sentence) => {
    const github = await startGitHub();
    github.addIssue({ body: markerOf("dev") });
    expect(complaint(await run(github, rows))).toContain(sentence);
    expect(github.asked).toEqual([]);
  });

  test("an invalid stack name, a missing file, and disabled issues", async () => {
    const github = await startGitHub();
    expect(complaint(await run(github, [], "Dev!"))).toMatch(
      /--stack must consist of .*, but is "Dev!"/,
    );
    const gone = await runScript("driftIssue", ["--stack", "dev", "--file", "gone.json"], github);
    expect(complaint(gone)).toContain('--file is "gone.json", which cannot be read: ENOENT');
    github.refuse(`GET ${issues}`, { status: 410, message: "Issues are disabled" });
    expect(complaint(await run(github, [removed]))).toContain(
      "(410, Issues are disabled): switch issues on in the repository's",
    );
  });
});
