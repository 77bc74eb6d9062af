/** The connection to GitHub's API. */
import { Octokit } from "@octokit/core";
import { paginateRest } from "@octokit/plugin-paginate-rest";
import { retry } from "@octokit/plugin-retry";
import { RequestError } from "@octokit/request-error";
import { UserError } from "../../lib/system/errors.ts";
import { pause } from "../../lib/system/run.ts";

const Client = Octokit.plugin(paginateRest, retry);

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
  const [owner = "", repo = ""] = name.split("/");
  const octokit = new Client({
    auth: token,
    baseUrl: requireVariable("GITHUB_API_URL").replace(/\/+$/, ""),
    request: {
      fetch: (url: string, init: RequestInit) =>
        fetch(url, { ...init, signal: AbortSignal.timeout(30_000) }),
    },
    retry: { retryAfterBaseValue: millisecondsPerSecond },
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

/**
 * Returns a handler that turns a failed request into a UserError with advice.
 *
 * @param what completes "GitHub did not …".
 * @param permission the permission of a workflow's job that the request needs.
 */
export function explainRefusal(what: string, permission: string) {
  return (error: unknown): never => {
    if (error instanceof UserError || !(error instanceof Error)) throw error;
    const status = error instanceof RequestError ? error.response?.status : undefined;
    const reason = [status, oneLine(error.message)].filter(Boolean).join(", ");
    // GitHub answers 403 for a rate limit, as for a missing permission.
    const hint = advice(/\brate limit\b/i.test(reason) ? 429 : (status ?? 0), permission);
    throw new UserError(`GitHub did not ${what} (${reason})${hint && `: ${hint}`}.`);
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
  return adviceByStatus[status] ?? (isTransient(status) ? "run this again later" : "");
}

const isTransient = (status: number): boolean => status === 429 || status >= 500;

/** Puts a message on one line and removes its documentation URL. */
function oneLine(message: string): string {
  const text = message.replace(/ - https:\/\/docs\.github\.com\S*/, "").replaceAll(/\s+/g, " ");
  return text.slice(0, 300).trim().replace(/\.$/, "");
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
    const mayRetry = error instanceof RequestError && isTransient(error.status);
    if (!mayRetry || attempts === 1) throw error;
  }
  await pause(2000);
  return (await find()) ?? (await createOnce(find, create, attempts - 1));
}
