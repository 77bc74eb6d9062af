import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parseDocument } from "yaml";
import { docker } from "../../../support/docker.ts";
import { remainsOf } from "../../support/inspect.ts";
import { packedPackage } from "../../support/installedProgram.ts";
import { configText, removeRemains } from "../../support/project.ts";
import type { Proposal } from "./origin.ts";
import {
  byHand,
  config,
  expectDone,
  github,
  machine,
  operateIn,
  origin,
  outcome,
  pullRequest,
  push,
  runFile,
  runs,
  siteStack as stack,
  startApi,
  startMerged,
} from "./runs.ts";

// The workflows that `init --github` writes, unedited, in a site's own repository with the package's tarball, and with
// environments. The tests run in order.

const numbers = [9101, 9102] as const;
const reviewStacks = numbers.map((number) => `pr-${number}`);
const serf = (...args: string[]) =>
  operateIn(origin.folder, "npx", "--no-install", "serf-cluster", ...args);
const urlIn = (text: string) => /^The site is at (\S+)$/m.exec(text)![1]!;
const get = async (url: string) => await (await fetch(url)).text();

const dockerfile = `ARG RUNTIME_IMAGE=busybox:1.37
FROM \${RUNTIME_IMAGE}
COPY index.html /www/
RUN ln -s /run/secrets/word /www/word
CMD ["busybox", "httpd", "-f", "-p", "8000", "-h", "/www"]
`;
const app = {
  build: ".",
  port: 8000,
  check: "/",
  init: true,
  secrets: ["word"],
  sharedVolumes: { data: "/data" },
};
const settings = {
  dockerHost: config.dockerHost,
  hostAgent: false,
  convergenceTimeout: 120,
  groups: { web: { count: 1, app } },
  balancer: { port: 18_623 },
};

beforeAll(async () => {
  await removeRemains(stack, ...reviewStacks);
  cpSync(await packedPackage(), join(origin.folder, "serf-cluster.tgz"));
  writeFileSync(join(origin.folder, "package.json"), "{}");
  await operateIn(origin.folder, "npm", "install", "./serf-cluster.tgz");
  await serf("init", "--github");
  rmSync(join(origin.folder, "Pulumi.dev.yaml"));
  writeFileSync(join(origin.folder, `Pulumi.${stack}.yaml`), configText(settings));
  await serf("pulumi", "stack", "init", stack);
  await serf(
    "pulumi",
    "config",
    "set",
    "--stack",
    stack,
    "--secret",
    "--path",
    "secrets.word",
    "the-real-one",
  );
  await origin.begin({ Dockerfile: dockerfile, "index.html": "main" });
}, 900_000);

afterAll(() => removeRemains(stack, ...reviewStacks));

test("`init --github` adds the workflows to an existing project", async () => {
  rmSync(join(origin.folder, ".github"), { recursive: true });
  await serf("init", "--github");
  expect(await origin.git("status", "--short")).toBe("");
});

describe("review stacks", () => {
  const urls: string[] = [];

  /** @returns the pull request's comment. */
  async function handle(number: number, action: string, change: Proposal): Promise<string> {
    github.pullRequests.set(number, {
      head: { sha: change.head, repo: { full_name: github.name } },
    });
    const { event, ...trigger } = pullRequest(number, change);
    const state = action === "closed" ? action : "open";
    const pull = {
      ...(event["pull_request"] as object),
      state,
      labels: [{ name: "review-stack" }],
    };
    const results = await runFile("review-stacks.yml", {
      ...trigger,
      event: { action, pull_request: pull },
    });
    expectDone(results, action === "closed" ? "down / down" : "up");
    expect(JSON.stringify(results)).not.toContain("for-reviews");
    return github
      .commentsOf(number)
      .map(({ body }) => body)
      .join();
  }

  test.each([
    [["--stack", stack], `Stack ${stack} exists, and is not a review stack`],
    [["--stack", "pr-9101"], "There is no Pulumi.dev.yaml"],
    [["--stack", "pr-9101", "--from", stack], "these are missing: word."],
  ])("are refused with %j", async (args, message) => {
    await expect(serf("review", ...args)).rejects.toThrow(message);
    expect(await origin.git("status", "--short")).toBe("");
  });

  test("of two pull requests serve their pages at once, with their own secret", async () => {
    await startApi();
    for (const number of numbers) {
      const comment = await handle(
        number,
        "labeled",
        await origin.propose({ "index.html": `page ${number}` }),
      );
      expect(comment).toMatch(new RegExp(`serf-pr-${number}-web-1 .* alive`));
      expect(comment).toContain("Left out: dockerHost, secrets.");
      urls.push(urlIn(comment));
    }
    expect(await Promise.all(urls.map(get))).toEqual(["page 9101", "page 9102"]);
    expect(await get(`${urls[0]!}/word`)).toBe("for-reviews");
  }, 1_200_000);

  test("follow a new commit at the same URL", async () => {
    await startApi();
    const comment = await handle(
      9101,
      "synchronize",
      await origin.propose({ "index.html": "edited" }),
    );
    expect(urlIn(comment)).toBe(urls[0]);
    expect(await Promise.all(urls.map(get))).toEqual(["edited", "page 9102"]);
  });

  test("leave nothing when the pull requests are closed", async () => {
    await startApi();
    const change = await origin.propose({ "index.html": "closed" });
    for (const number of numbers) {
      await handle(number, "closed", change);
      expect(await remainsOf(`pr-${number}`)).toEqual([]);
    }
    expect(await serf("pulumi", "stack", "ls")).not.toContain("pr-");
  });
});

describe("a pull request", () => {
  let url: string;
  beforeAll(async () => {
    url = urlIn(await serf("start", "--stack", stack));
  }, 900_000);

  test("with a broken Dockerfile and a broken template fails, and its comment says why", async () => {
    const file = `Pulumi.${stack}.yaml`;
    const document = parseDocument(readFileSync(join(origin.folder, file), "utf8"));
    const workload = { build: "lb", templates: { "/tmp/list": { source: "list.tmpl" } } };
    document.setIn(["config", "serf:groups", "lb"], { count: 1, workload });
    const change = await origin.propose({
      [file]: String(document),
      Dockerfile: `${dockerfile}COPY nosuchfile /x\n`,
      "lb/Dockerfile": dockerfile,
      "lb/index.html": "",
      "list.tmpl": "{{ nosuchfunction }}",
    });
    await startApi(4, change.head);
    expect(outcome(await runFile("preview.yml", pullRequest(4, change)))).toEqual({
      stacks: "success",
      [`deployed (${stack})`]: "success",
      [`build (${stack})`]: "failure",
      comment: "success",
      previews: "failure",
    });
    expect(github.commentsOf(4)[0]!.body).toMatch(
      /`: This change cannot be deployed: the build check fails for web, lb\..*nosuchfile.*nosuchfunction/s,
    );
  });

  test("whose plan lacks a repair changes nothing, and is deployed by hand with it", async () => {
    await docker(["rm", "--force", `serf-${stack}-seed`]);
    const change = await origin.propose({ "index.html": "repaired" });
    await startApi(5, change.head);
    const previews = await runFile("preview.yml", pullRequest(5, change));
    expectDone(previews, "stacks", `deployed (${stack})`, `build (${stack})`, "comment");
    expect(github.commentsOf(5)[0]!.body).toContain("The build check passes.");
    await origin.git("merge", "--quiet", "--ff-only", change.merge);
    await startMerged(change, runs);
    const merged = await runFile("deploy.yml", push(change.base, change.merge));
    expect(merged[`others (${stack}) / apply`]?.log).toMatch(
      /would deviate from the plan, so nothing was changed.*::error::.*Run workflow/s,
    );
    expect(await get(url)).toBe("main");

    const results = await runFile("deploy.yml", await byHand({ stack }));
    expectDone(results, "by-hand / plan", "by-hand / apply");
    expect(machine.summary({ runId: runs, name: "by-hand / plan" })).toMatch(/-seed .*not running/);
    expect(await get(url)).toBe("repaired");
  });
});
