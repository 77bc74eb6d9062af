import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { marker } from "../../../github/support/review.ts";
import { markdownReport } from "../../../lib/review/markdown.ts";
import { temporaryFolder } from "../support/temporaryFolder.ts";
import { complaint, runScript, written } from "./support/programs.ts";
import type { GitHub } from "./support/repository.ts";
import { startGitHub } from "./support/server.ts";

const sha = "a".repeat(40);
const comments = "/repos/acme/serf/issues/7/comments";

/** A server with pull request 7, of a branch or of a fork. */
async function pullRequest(from: string | null = "acme/serf"): Promise<GitHub> {
  const github = await startGitHub();
  const repo = from === null ? null : { full_name: from };
  github.pullRequests.set(7, { number: 7, head: { sha, repo } });
  return github;
}

function review(stack = "dev", more = ""): string {
  const text = `### Stack \`${stack}\`\n\n**1 member of ${stack} joins.**\n\n${more}Resources: 1 to create.\n`;
  return written(`${stack}.md`, text);
}

const run = (github: GitHub, ...args: readonly string[]) =>
  runScript("comment", ["--pull-request", "7", ...args], github);

describe("the comment", () => {
  test("is created, then edited in place, then left as it is", async () => {
    const github = await pullRequest();
    github.addComment(7, "LGTM", "octocat");
    const file = review();
    expect(await run(github, file)).toEqual({
      code: 0,
      err: "",
      out: "Created comment 7001 on pull request 7.\n",
    });
    const second = await run(github, file, review("prod"));
    expect(second.out).toBe("Updated comment 7001 on pull request 7.\n");
    const [, comment] = github.commentsOf(7);
    expect(comment!.body).toContain("- `prod`: 1 member of prod joins.");
    const third = await run(github, file, review("prod"));
    expect(third.out).toBe("Comment 7001 on pull request 7 is up to date.\n");
    expect(github.commentsOf(7)).toHaveLength(2);
    expect(github.writes).toEqual([
      `POST ${comments}`,
      "PATCH /repos/acme/serf/issues/comments/7001",
    ]);
  });

  test("begins with a failed build, whose output stays text", async () => {
    const github = await pullRequest();
    const output = "COPY failed\n```\n@team <img src=x>";
    const build = markdownReport("Images of stack", "dev", "It fails for @web.", [], [output]);
    await run(github, review(), written("build.md", build));
    const { body } = github.commentsOf(7)[0]!;
    expect(body).toContain("- `dev`: It fails for @\u200bweb. 1 member of dev joins.");
    expect(body).toContain("````text\n" + output + "\n````\n\nResources: 1 to create.");
  });

  test("of a review stack is a second one", async () => {
    const github = await pullRequest();
    await run(github, review());
    await run(github, "--review-stack", review("pr-7"));
    await run(github, "--review-stack");
    expect(github.commentsOf(7).map(({ body }) => body)).toEqual([
      expect.stringContaining("1 member of dev joins"),
      expect.stringContaining("The review stack was removed"),
    ]);
  });

  test("is created after GitHub asks the client to wait", async () => {
    const github = await pullRequest();
    github.refuse(`POST ${comments}`, { status: 429, headers: { "retry-after": "1" } });
    const { code } = await run(github, review());
    expect(code).toBe(0);
    expect(github.commentsOf(7)).toHaveLength(1);
  });

  test("is found on the third page", async () => {
    const github = await pullRequest();
    for (let index = 0; index < 240; index++) github.addComment(7, "hello", "octocat");
    const own = github.addComment(7, `${marker}\n\nold`);
    const { out } = await run(github, review());
    expect(out).toBe(`Updated comment ${own.id} on pull request 7.\n`);
    expect(github.asked.filter((line) => line === `GET ${comments}`)).toHaveLength(3);
  });

  test("is updated when no stack is affected any more, but not created just to say so", async () => {
    const github = await pullRequest();
    const before = await run(github);
    expect(before.out).toBe("The change concerns no stack, and pull request 7 has no comment.\n");
    expect(github.writes).toEqual([]);
    const own = github.addComment(7, `${marker}\n\nold`);
    const after = await run(github);
    expect(after.out).toContain("Updated comment");
    expect(own.body).toBe(`${marker}\n\nThis change concerns no stack any more.`);
  });

  test("is created only once if GitHub returns an error after creating it", async () => {
    const github = await pullRequest();
    github.refuse(`POST ${comments}`, { status: 502, isDone: true });
    const { code, out } = await run(github, review());
    expect([code, out]).toEqual([0, "Created comment 7000 on pull request 7.\n"]);
    expect(github.commentsOf(7)).toHaveLength(1);
  });
});

describe("a review that a fork has written", () => {
  test.each(["mallory/serf", null])("is marked as such, and has no effect (%s)", async (from) => {
    const github = await pullRequest(from);
    await run(github, "--commit", sha, review("dev", `${marker} @octocat <img src=x>\n\n`));
    const { body } = github.commentsOf(7)[0]!;
    expect(body).toContain("The change comes from a fork");
    expect(body.split(marker)).toHaveLength(2);
    expect(body).not.toMatch(/@octocat|<img/);
  });

  test("is marked as such if Dependabot sent the change", async () => {
    const github = await pullRequest();
    const user = { login: "dependabot[bot]" };
    github.pullRequests.set(7, { ...github.pullRequests.get(7), user });
    await run(github, "--commit", sha, review());
    expect(github.commentsOf(7)[0]!.body).toContain("The change comes from Dependabot");
  });

  test("is not posted to another pull request", async () => {
    const github = await pullRequest();
    const other = "b".repeat(40);
    expect(complaint(await run(github, "--commit", other, review()))).toBe(
      `error: Pull request 7 is at commit ${sha}, but the review is of ${other}; its comment is left as it is.`,
    );
    expect(github.writes).toEqual([]);
  });

  test("cannot be a link to a local file", async () => {
    const github = await pullRequest();
    const link = join(temporaryFolder(), "review.md");
    symlinkSync(review(), link);
    expect(complaint(await run(github, link))).toBe(`error: ${link} is not a regular file.`);
    expect(github.asked).toEqual([]);
  });
});

describe("one sentence says", () => {
  test.each([
    [
      ["--pull-request", "7; ls"],
      '--pull-request must be the number of a pull request, but is "7; ls"',
    ],
    [["LICENSE"], "LICENSE is no review;"],
    [
      ["--pull-request", "8"],
      "GitHub did not show pull request 8 of acme/serf (404, Not Found): check that it exists",
    ],
  ])("what is wrong with %j", async (args, sentence) => {
    expect(complaint(await run(await pullRequest(), ...args))).toContain(`error: ${sentence}`);
  });

  test("that the token is wrong or missing", async () => {
    const github = await pullRequest();
    const args = ["--pull-request", "7", review()];
    const output = async (token: string | undefined) =>
      complaint(await runScript("comment", args, github, { GITHUB_TOKEN: token }));
    expect(await output("another-token")).toMatch(
      /^(?!.*another-token).*\(401, Bad credentials\): set GITHUB_TOKEN to a valid token\.$/,
    );
    expect(await output(undefined)).toMatch(
      /^error: GITHUB_TOKEN is not set; GitHub Actions sets it if /,
    );
  });
});
