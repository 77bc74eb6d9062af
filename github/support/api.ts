/** The connection to GitHub's API. */
import { Octokit } from "@octokit/core";
import { paginateRest } from "@octokit/plugin-paginate-rest";
import { retry } from "@octokit/plugin-retry";
import { RequestError } from "@octokit/request-error";
import { UserError } from "../../lib/system/errors.ts";
import { pause } from "../../lib/system/run.ts";

const retries = 3;

const Client = Octokit.plugin(paginateRest, rateLimits, retry);

type Authored = { readonly body?: string | null; readonly user: { readonly login: string } | null };

/** The account that opens Dependabot's pull requests and triggers their runs. Those runs get no secrets. */
export const dependabot = "dependabot[bot]";

/**
 * Connects to the repository that GitHub Actions names in the environment.
 *
 * @param millisecondsPerSecond scales the retry delays. Default: 1000.
 */
export function connect(env: NodeJS.ProcessEnv, millisecondsPerSecond = 1000) {
  const requireVariable = (variable: string) => {
    const value = env[variable];
    if (value) return value;
    const hint =
      variable === "GITHUB_TOKEN" ? " if a step's env has GITHUB_TOKEN: ${{ github.token }}" : "";
    throw new UserError(`${variable} is not set; GitHub Actions sets it${hint}.`);
  };
  const [token, name] = [requireVariable("GITHUB_TOKEN"), requireVariable("GITHUB_REPOSITORY")];
  const api = requireVariable("GITHUB_API_URL");
  const { owner, repo } = /^(?<owner>[\w.-]+)\/(?<repo>[\w.-]+)$/.exec(name)?.groups ?? {};
  if (owner === undefined || repo === undefined) {
    throw new UserError(`GITHUB_REPOSITORY must be OWNER/REPO, but is "${name}".`);
  }
  if (!/^https?:\/\/[^\s?#]+$/.test(api)) {
    throw new UserError(
      `GITHUB_API_URL must be a URL such as https://api.github.com, but is "${api}".`,
    );
  }
  const octokit = new Client({
    auth: token,
    baseUrl: api.replace(/\/+$/, ""),
    request: {
      fetch: (url: string, init: RequestInit) =>
        fetch(url, { ...init, signal: AbortSignal.timeout(30_000) }),
    },
    // `rateLimits` handles 429, because it knows how long to wait.
    retry: {
      retries,
      retryAfterBaseValue: millisecondsPerSecond,
      doNotRetry: [400, 401, 403, 404, 410, 422, 429, 451],
    },
  });
  // The next version, 2026-03-10, has no `merge_commit_sha`.
  octokit.hook.before("request", ({ headers }) => {
    headers["x-github-api-version"] = "2022-11-28";
  });
  /** The items that start with the marker and were written by the token's owner. Anyone can copy the marker. */
  const own = async <T extends Authored>(marker: string, items: readonly T[]): Promise<T[]> => {
    const marked = items.filter(({ body }) => body?.startsWith(marker));
    if (marked.length === 0) return [];
    // GET /user is not available to tokens of GitHub Actions and GitHub Apps.
    const { viewer } = await octokit
      .graphql<{ viewer: { login: string } }>("query { viewer { login } }")
      .catch(explainRefusal("say whose GITHUB_TOKEN is", "metadata: read"));
    return marked.filter(({ user }) => user?.login === viewer.login);
  };
  return { octokit, place: { owner, repo }, name, own };
}

/** Retries rate-limited requests after the delay that GitHub asks for. Must come before the `retry` plugin. */
function rateLimits(octokit: Octokit) {
  octokit.hook.error("request", (error, { request }) => {
    if (!(error instanceof RequestError)) throw error;
    const wait = secondsToWait(error);
    // A longer wait would only leave the job idle.
    if (wait !== undefined && wait <= 300) {
      // The `retry` plugin reads the retry count and the delay from here.
      error.request.request = { ...request, ...error.request.request, retries, retryAfter: wait };
    }
    throw error;
  });
  return {};
}

/**
 * The seconds to wait before retrying a request; undefined if the request was not rate-limited.
 *
 * Source: https://docs.github.com/rest/using-the-rest-api/rate-limits-for-the-rest-api
 */
export function secondsToWait({ status, message, response }: RequestError): number | undefined {
  if (status !== 403 && status !== 429) return undefined;
  const headers = response?.headers ?? {};
  const after = headers["retry-after"];
  const isExhausted = headers["x-ratelimit-remaining"] === "0";
  const isLimit = status === 429 || /\bsecondary rate limit\b/i.test(message);
  if (after === undefined && !isExhausted && !isLimit) return undefined;
  const secondsUntilReset = Math.ceil(Number(headers["x-ratelimit-reset"]) - Date.now() / 1000);
  // One second more, since the limit is reset at that time and clocks differ.
  const seconds =
    after === undefined && isExhausted ? Math.max(0, secondsUntilReset) + 1 : Number(after);
  // GitHub does not always give a time.
  return Number.isFinite(seconds) ? seconds : 60;
}

/**
 * Returns a handler that turns a failed request into a UserError with advice.
 *
 * @param what completes "GitHub did not …".
 * @param permission the permission of a workflow's job that the request needs.
 */
export function explainRefusal(what: string, permission: string) {
  return (error: unknown): never => {
    const createError = (reason: string, advice: string) =>
      new UserError(`GitHub did not ${what} (${reason})${advice === "" ? "" : `: ${advice}`}.`);
    if (!(error instanceof RequestError)) {
      const isRefused = error instanceof Error && error.name === "GraphqlResponseError";
      throw isRefused ? createError(oneLine(error.message), "") : error;
    }
    const { status, response } = error;
    const message = oneLine(error.message);
    const wait = secondsToWait(error);
    if (wait !== undefined) {
      const until = new Date(Date.now() + wait * 1000).toISOString();
      throw createError(`${status}, ${message}`, `its rate limit is used up until ${until}`);
    }
    // Without a response, the status code is made up by Octokit.
    throw createError(response ? `${status}, ${message}` : message, advice(status, permission));
  };
}

function advice(status: number, permission: string): string {
  const permit = `give the job the permission \`${permission}\``;
  const adviceByStatus: Readonly<Record<number, string>> = {
    401: "set GITHUB_TOKEN to a valid token",
    403: permit,
    404: `check that it exists in the repository, and ${permit}`,
    410: `switch issues on in the repository's settings; the permission for them is \`${permission}\``,
    422: `it does not accept what was sent; the permission that the request needs is \`${permission}\``,
  };
  return adviceByStatus[status] ?? (status >= 500 ? "run this again later" : "");
}

/** Puts a message on one line and removes its documentation URL. */
function oneLine(message: string): string {
  const text = message.replace(/ - https:\/\/docs\.github\.com\S*/, "").replaceAll(/\s+/g, " ");
  const short = text.length > 300 ? `${text.slice(0, 300)}…` : text;
  return short.trim().replace(/\.$/, "");
}

/** Request options that turn off automatic retries. */
export const once = { request: { retries: 0 } } as const;

/**
 * GitHub may create an item and still return an error, so this calls `find` before retrying. `create` must send its
 * request with {@link once}.
 */
export async function createOnce<T>(
  find: () => Promise<T | undefined>,
  create: () => Promise<T>,
  attempts = 3,
): Promise<T> {
  try {
    return await create();
  } catch (error) {
    const isUncertain = error instanceof RequestError && error.status >= 500;
    if (!isUncertain || attempts === 1) throw error;
  }
  await pause(2000);
  return (await find()) ?? (await createOnce(find, create, attempts - 1));
}
