import { RequestError } from "@octokit/request-error";
import { afterEach, describe, expect, test, vi } from "vitest";
import {
  connect,
  createOnce,
  explainRefusal,
  secondsToWait,
} from "../../../../github/support/api.ts";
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
    ["when GitHub says when", { status: 429, headers: { "retry-after": "2" } }],
    ["after a secondary rate limit", { status: 403, message: "a secondary rate limit" }],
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

  test("after three retries, and when the rate limit persists", async () => {
    const { answer } = await askFor(...Array<Refusal>(4).fill({ status: 503 }));
    expect(answer).toMatch(/\(503, Refused\): run this again later\.$/);
    const reset = String(Math.ceil(Date.now() / 1000) + 3600);
    const headers = { "x-ratelimit-remaining": "0", "x-ratelimit-reset": reset };
    expect(await askFor({ status: 403, headers })).toEqual({
      answer: expect.stringMatching(/: its rate limit is used up until 20\S+Z\.$/) as string,
      requests: 1,
    });
  });
});

describe("the environment", () => {
  const env = {
    GITHUB_TOKEN: "t0ken",
    GITHUB_REPOSITORY: "acme/serf",
    GITHUB_API_URL: "https://api.github.com",
  };

  test.each([
    ...Object.keys(env).map((name) => [name, "", `${name} is not set; GitHub Actions sets`]),
    ["GITHUB_REPOSITORY", "serf", 'GITHUB_REPOSITORY must be OWNER/REPO, but is "serf".'],
    [
      "GITHUB_API_URL",
      "x.y",
      'GITHUB_API_URL must be a URL such as https://api.github.com, but is "x.y".',
    ],
  ] as [string, string, string][])("is refused if %s is %j", (name, value, sentence) => {
    expect(() => connect({ ...env, [name]: value })).toThrow(sentence);
  });
});

describe("time", () => {
  const request = { method: "GET", url: "http://127.0.0.1/", headers: {} } as const;
  const now = Date.UTC(2026, 10, 27);
  const secondary = "You have exceeded a secondary rate limit. Please wait a few minutes.";
  const resetAfter = (seconds: number) => ({
    "x-ratelimit-remaining": "0",
    "x-ratelimit-reset": String(now / 1000 + seconds),
  });

  afterEach(() => {
    vi.useRealTimers();
  });

  test.each([
    ["the time that GitHub names", 429, "Too Many Requests", { "retry-after": "7" }, 7],
    ["the time that GitHub names", 403, secondary, { "retry-after": "0" }, 0],
    ["a minute if it names none", 403, secondary, {}, 60],
    ["a minute if it names none", 429, "Too Many Requests", {}, 60],
    ["a minute if it names a date", 429, "Too Many Requests", { "retry-after": "Mon" }, 60],
    ["until the limit is reset", 403, "API rate limit exceeded", resetAfter(30), 31],
    ["a second if it has been reset", 403, "API rate limit exceeded", resetAfter(-30), 1],
    ["not, for a permission", 403, "Forbidden", { "x-ratelimit-remaining": "4999" }, undefined],
    ["not, for other faults", 404, "Not Found", { "retry-after": "7" }, undefined],
  ])("to wait: %s (%i, %s)", (_, status, message, headers, seconds) => {
    vi.setSystemTime(now);
    const response = { status, headers, url: request.url, data: {}, retryCount: 0 };
    expect(secondsToWait(new RequestError(message, status, { request, response }))).toBe(seconds);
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
