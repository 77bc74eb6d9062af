/** A small team follows docs/teams/pull-requests.md, in a private repository that has only a Dockerfile. */
import { cpSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished } from "vitest";
import { parseDocument } from "yaml";
import { docker } from "../../../support/docker.ts";
import type { Host, RunResult } from "../../../workflows/runner.ts";
import { containersWith, remainsOf } from "../../support/inspect.ts";
import { packedPackage, repositoryIn } from "../../support/installedProgram.ts";
import { removeRemains } from "../../support/project.ts";
import { temporaryFolder } from "../../support/stack.ts";
import type { Proposal } from "./origin.ts";
import {
  backend,
  byHand,
  expectDone,
  github,
  host,
  operateIn,
  origin,
  passphrase,
  pullRequest,
  push,
  runFile,
  runs,
  type Settings,
  startApi,
  startMerged,
} from "./runs.ts";

/** Serves `index.html`. It exits after every start once its data has a file that names this version. */
const dockerfile = `ARG RUNTIME_IMAGE=busybox:1.37
FROM \${RUNTIME_IMAGE}
COPY index.html /www/
EXPOSE 8000
CMD ["busybox", "sh", "-c", "test ! -e /data/crash-$(cat /www/index.html) && exec busybox httpd -f -p 8000 -h /www"]
`;

export interface Change extends Proposal {
  readonly comment: string;
  readonly previewRun: number;
}

/** The set-up that works on every plan, with a Docker host behind SSH, and review stacks that copy this stack. */
export const withoutEnvironments = (stack: string): Settings => ({
  variables: {
    PULUMI_BACKEND_URL: `file://${backend}`,
    ENGINE_KNOWN_HOSTS: host.knownHosts,
    DOCKER_HOST: host.address,
    REVIEW_FROM: stack,
  },
  secrets: { PULUMI_CONFIG_PASSPHRASE: passphrase, ENGINE_SSH_KEY: host.key },
  environments: {},
});

export class Team {
  readonly #stack: string;
  readonly #settings: Settings;
  readonly #packageFolder = temporaryFolder();

  constructor(stack: string, settings: Settings) {
    this.#stack = stack;
    this.#settings = settings;
    afterAll(() => removeRemains(stack));
  }

  /**
   * Installs the package with the manual's commands, and commits the result. The stack is never deployed from here.
   *
   * @param source From Git, npm installs all of the package's development dependencies in every job, which takes minutes.
   */
  async begin(source: "git" | "tarball", config: Readonly<Record<string, unknown>>): Promise<void> {
    await removeRemains(this.#stack);
    writeFileSync(join(origin.folder, "Dockerfile"), dockerfile);
    const page = readFileSync("docs/teams/pull-requests.md", "utf8");
    const [commands] = /^ +echo allow-git[^]*? init --github$/m.exec(page)!;
    const script = commands.replace(/git\+https\S+/, await this.#provide(source));
    await operateIn(origin.folder, "bash", "-ec", script);
    // The stack `dev` may be running on this machine.
    renameSync(join(origin.folder, "Pulumi.dev.yaml"), join(origin.folder, this.#file));
    await origin.begin({ "index.html": "empty", ...this.withConfig(config) });
  }

  /** @returns the argument of `npm install`. */
  async #provide(source: "git" | "tarball"): Promise<string> {
    if (source === "git") return await repositoryIn(this.#packageFolder);
    cpSync(await packedPackage(), join(origin.folder, "serf-cluster.tgz"));
    return "./serf-cluster.tgz";
  }

  get #file(): string {
    return `Pulumi.${this.#stack}.yaml`;
  }

  /** The stack's file with other settings, whose keys are paths. */
  withConfig(config: Readonly<Record<string, unknown>>): Record<string, string> {
    const document = parseDocument(readFileSync(join(origin.folder, this.#file), "utf8"));
    for (const [path, value] of Object.entries(config))
      document.setIn(["config", ...`serf:${path}`.split(".")], value);
    return { [this.#file]: String(document) };
  }

  async propose(files: Readonly<Record<string, string>>): Promise<Change> {
    const proposal = await origin.propose(files);
    await startApi(5, proposal.head);
    const results = await runFile("preview.yml", pullRequest(5, proposal), this.#settings);
    expectDone(results, "stacks", `deployed (${this.#stack})`, `build (${this.#stack})`, "comment");
    return { ...proposal, comment: github.commentsOf(5)[0]!.body, previewRun: runs };
  }

  /** Somebody other than the author merges. */
  async merge(change: Change, host?: Host): Promise<RunResult> {
    await origin.git("merge", "--quiet", "--ff-only", change.merge);
    await startMerged(change, change.previewRun);
    const trigger = { ...push(change.base, change.merge), actor: "berta" };
    return await runFile("deploy.yml", trigger, this.#settings, host);
  }

  /** Labels a pull request that edits the page, and closes it unnoticed, as with conflicts. Then the nightly workflows run. */
  async leaveReviewStackOvernight(number: number, page: string): Promise<void> {
    const review = `pr-${number}`;
    await removeRemains(review);
    onTestFinished(() => removeRemains(review));
    const proposal = await origin.propose({ [page]: "proposed" });
    await startApi(number, proposal.head);
    const opened = pullRequest(number, proposal);
    const labels = [{ name: "review-stack" }];
    const pull = { ...(opened.event["pull_request"] as object), state: "open", labels };
    const labeled = { ...opened, event: { action: "labeled", pull_request: pull } };
    expectDone(await runFile("review-stacks.yml", labeled, this.#settings), "up");
    const [, port] = /^The site is at \S+:(\d+)/m.exec(github.commentsOf(number)[0]!.body)!;
    await expectPage(Number(port), "proposed");

    const nightly = { ...(await byHand({})), name: "schedule" };
    const compared = await runFile("drift.yml", nightly, this.#settings);
    expectDone(compared, "stacks", `drift (${this.#stack})`);
    expect(github.issues).toEqual([]);
    const pruned = await runFile("prune.yml", nightly, this.#settings);
    expectDone(pruned, "ended", `down (${number}) / down`, "outlived");
    expect(await remainsOf(review)).toEqual([]);
  }
}

/** An app and a workload from the repository's Dockerfile. */
export function siteOn(port: number) {
  const volumes = { data: "/data" };
  return {
    "groups.web.app.volumes": volumes,
    "groups.web.app.init": true,
    "groups.worker": { count: 1, workload: { build: ".", port: 8000, volumes, stopTimeout: 1 } },
    "balancer.port": port,
    joiners: 0,
    convergenceTimeout: 180,
  };
}

/** Makes the app and the workload crash until another version is deployed. */
export async function crash(stack: string): Promise<void> {
  const [app] = await containersWith(stack, { role: "app" });
  const containers = [app!, `serf-${stack}-worker-1`];
  for (const container of containers) {
    const script = "touch /data/crash-$(cat /www/index.html)";
    await docker(["exec", "--user=0", container, "busybox", "sh", "-c", script]);
    await docker(["restart", "--time=1", container], 60_000);
  }
  const restarts = async () =>
    (await docker(["inspect", "--format={{.RestartCount}}", ...containers])).trim().split("\n");
  await expect
    .poll(async () => Math.min(...(await restarts()).map(Number)), { timeout: 120_000 })
    .toBeGreaterThan(2);
}

export async function expectPage(port: number, text: string): Promise<void> {
  expect(await (await fetch(`http://127.0.0.1:${port}`)).text()).toBe(text);
}
