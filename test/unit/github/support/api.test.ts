import { RequestError } from "@octokit/request-error";
import { afterEach, describe, expect, test, vi } from "vitest";
import { connect, createOnce, explainRefusal } from "../../../../github/support/api.ts";
import type { Refusal } from "./repository.ts";
import { startGitHub } from "./server.ts";

/** Requests a pull request that is refused this way, with each second shortened to a millisecond. */
async function askFor(...refusals: readonly Refusal[]) {
  const github = await startGitHub();
  github.pullRequests.set(1, { number: 1 });
  github.refuse("GET /repos/acme/serf/pulls/1", ...refusals);
  const env = {
    GITHUB_TOKEN: github.token,
    GITHUB_REPOSITORY: github.name,
    GITHUB_API_URL: `${github.url}/`,
  };
  const { octokit, place } = connect(env, 1);
  const answer = await octokit
    .request("GET /repos/{owner}/{repo}/pulls/{pull_number}", { ...place, pull_number: 1 })
    .catch(explainRefusal("show pull request 1", "pull-requests: read"))
    .then(
      ({ data }) => data.number,
      (error: unknown) => (error as Error).message,
    );
  return { answer, requests: github.asked.length };
}

describe("a request is repeated", () => {
  test.each<[string, Refusal]>([
    ["after a failure of GitHub's", { status: 502 }],
    ["after too many requests", { status: 429 }],
  ])("%s, three times at most", async (_, refusal) => {
    expect(await askFor(refusal, refusal)).toEqual({ answer: 1, requests: 3 });
    expect(await askFor(...Array<Refusal>(9).fill(refusal))).toMatchObject({ requests: 4 });
  });
});

describe("an abandoned request says what to do", () => {
  const permission = "`pull-requests: read`";

  test.each([
    [401, "set GITHUB_TOKEN to a valid token"],
    [403, `give the job the permission ${permission}`],
    [404, `check that it exists in the repository, and give the job the permission ${permission}`],
    [
      410,
      `switch issues on in the repository's settings; the permission for them is ${permission}`,
    ],
    [
      422,
      `it does not accept what was sent; the permission that the request needs is ${permission}`,
    ],
  ])("at once after %i: %s", async (status, advice) => {
    const message = "Not\nnow - https://docs.github.com/v3/issues/";
    expect(await askFor({ status, message })).toEqual({
      answer: `GitHub did not show pull request 1 (${status}, Not now): ${advice}.`,
      requests: 1,
    });
  });

  test("after three retries, and for a rate limit", async () => {
    const { answer } = await askFor(...Array<Refusal>(4).fill({ status: 503 }));
    expect(answer).toMatch(/\(503, Refused\): run this again later\.$/);
    const limited = await askFor({ status: 403, message: "API rate limit exceeded" });
    expect(limited.answer).toMatch(/exceeded\): run this again later\.$/);
  });
});

describe("the environment", () => {
  const env = {
    GITHUB_TOKEN: "t0ken",
    GITHUB_REPOSITORY: "acme/serf",
    GITHUB_API_URL: "https://api.github.com",
  };

  test.each(Object.keys(env))("is refused without %s", (name) => {
    expect(() => connect({ ...env, [name]: "" })).toThrow(
      `${name} is not set; GitHub Actions sets`,
    );
  });
});

describe("time", () => {
  const request = { method: "GET", url: "http://127.0.0.1/", headers: {} } as const;

  afterEach(() => {
    vi.useRealTimers();
  });

  test.each([
    [503, 3],
    [422, 1],
  ])("to create again: after %i it is tried %i times", async (status, times) => {
    vi.useFakeTimers();
    const create = vi.fn(() => Promise.reject(new RequestError("Bad", status, { request })));
    const created = createOnce(() => Promise.resolve(undefined), create);
    await Promise.all([expect(created).rejects.toThrow("Bad"), vi.runAllTimersAsync()]);
    expect(create).toHaveBeenCalledTimes(times);
  });
});
