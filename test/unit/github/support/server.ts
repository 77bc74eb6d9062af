/** A local server that behaves as GitHub's API does, as far as the programs use it. */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { afterAll } from "vitest";
import { GitHub } from "./repository.ts";

const started: (() => void)[] = [];

afterAll(() => {
  for (const stop of started.splice(0)) stop();
});

/** Starts a server that is stopped after the file's tests. */
export async function startGitHub(): Promise<GitHub> {
  const github = new GitHub();
  const server = createServer((request, response) => {
    void answer(github, request, response);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  started.push(() => {
    server.closeAllConnections();
    server.close();
  });
  github.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return github;
}

/** The query and the body of a request. */
type Sent = Readonly<Record<string, string>>;

async function answer(github: GitHub, request: IncomingMessage, response: ServerResponse) {
  const url = new URL(request.url!, github.url);
  const line = `${request.method ?? ""} ${url.pathname}`;
  github.asked.push(line);
  const body = request.method === "GET" ? {} : await json(request);
  const sent = { ...Object.fromEntries(url.searchParams), ...(body as Sent) };
  const reply = (status: number, data: unknown, headers: Readonly<Record<string, string>> = {}) =>
    response
      .writeHead(status, { "content-type": "application/json; charset=utf-8", ...headers })
      .end(JSON.stringify(data));

  // Without this version, a later default would lack fields that the scripts read.
  if (request.headers["x-github-api-version"] !== "2022-11-28")
    return reply(400, { message: "No version is named" });
  if (request.headers.authorization !== `token ${github.token}`) {
    return reply(401, { message: "Bad credentials" });
  }
  const index = github.refusals.findIndex(([one]) => one === line);
  const refusal = github.refusals[index]?.[1];
  if (refusal) {
    github.refusals.splice(index, 1);
    if (refusal.isDone) carryOut(github, line, sent);
    return reply(refusal.status, { message: refusal.message ?? "Refused" }, refusal.headers);
  }
  const data = carryOut(github, line, sent);
  if (data === undefined) return reply(404, { message: "Not Found" });
  if (!Array.isArray(data)) return reply(request.method === "POST" ? 201 : 200, data);
  const { part, headers } = page(url, data);
  const isNamed = url.pathname.endsWith("/runs");
  return reply(200, isNamed ? { total_count: data.length, workflow_runs: part } : part, headers);
}

/** The response for each request. Lists are paginated, and undefined means not found. */
const answers: Readonly<Record<string, (github: GitHub, sent: Sent, part: string) => unknown>> = {
  "POST /graphql": ({ login }) => ({ data: { viewer: { login } } }),
  "GET REPO/pulls/(\\d+)": (github, _, number) => github.pullRequests.get(Number(number)),
  "GET REPO/pulls": (github, { state }) => {
    const all = [...github.pullRequests.values()] as { readonly state?: string }[];
    return all.filter((item) => item.state === state);
  },
  "GET REPO/commits/(\\w+)/pulls": (github, _, commit) => github.pullRequestsOf.get(commit) ?? [],
  "GET REPO/actions/workflows/preview.yml/runs": ({ runs }, { status, head_sha }) =>
    status === "success" && head_sha ? runs : [],
  "GET REPO/issues/(\\d+)/comments": (github, _, number) => github.commentsOf(Number(number)),
  "POST REPO/issues/(\\d+)/comments": (github, { body }, number) =>
    github.addComment(Number(number), body!),
  "PATCH REPO/issues/comments/(\\d+)": ({ comments }, { body }, id) => {
    const comment = [...comments.values()].flat().find((comment) => comment.id === Number(id));
    return comment && Object.assign(comment, { body });
  },
  // Newest first, unless another order is requested.
  "GET REPO/issues": ({ issues }, { state = "open", labels = "" }) =>
    issues
      .filter((issue) => state === "all" || issue.state === state)
      .filter((issue) => issue.labels.some(({ name }) => name === labels))
      .reverse(),
  "POST REPO/issues": (github, { title, body, labels }) => {
    const names = github.dropsLabels ? [] : (labels as unknown as string[]);
    return github.addIssue({ title: title!, body: body!, labels: names.map((name) => ({ name })) });
  },
  "PATCH REPO/issues/(\\d+)": ({ issues }, sent, number) => {
    const issue = issues.find((issue) => issue.number === Number(number));
    return issue && Object.assign(issue, sent);
  },
};

function carryOut(github: GitHub, line: string, sent: Sent): unknown {
  for (const [request, answer] of Object.entries(answers)) {
    const pattern = new RegExp(`^${request.replace("REPO", `/repos/${github.name}`)}$`);
    const match = pattern.exec(line);
    if (match !== null) return answer(github, sent, match[1] ?? "");
  }
  return undefined;
}

/** One page of a list, with the links to the others. */
function page(url: URL, list: readonly unknown[]) {
  const size = Math.min(Number(url.searchParams.get("per_page") ?? 30), 100);
  const number = Number(url.searchParams.get("page") ?? 1);
  const last = Math.max(1, Math.ceil(list.length / size));
  const link = (to: number, rel: string) => {
    const target = new URL(url);
    target.searchParams.set("page", String(to));
    return `<${target.href}>; rel="${rel}"`;
  };
  const links = number < last ? [link(number + 1, "next"), link(last, "last")] : [];
  return {
    part: list.slice((number - 1) * size, number * size),
    headers: links.length > 0 ? { link: links.join(", ") } : {},
  };
}
