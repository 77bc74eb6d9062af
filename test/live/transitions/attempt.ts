/** One `up`, with all that the checks need to know about it. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { isAgentRole } from "../../../lib/naming/labels.ts";
import { poll } from "../../../lib/system/poll.ts";
import { runDocker } from "../../../lib/docker/engine.ts";
import { allProcesses, isRunning, killTree, processOf } from "../support/hosts/processes.ts";
import type { Config, Result } from "../support/project.ts";
import type { Disturbance, Moment } from "./disturbances.ts";
import type { Deployment } from "./modes/deployment.ts";
import { stopFile } from "./modes/programEdits.ts";
import { type Snapshot, takeSnapshot } from "./snapshot.ts";
import { type Happening, Timeline } from "./timeline.ts";

export interface Attempt extends Result {
  readonly settings: Config;
  readonly before: Snapshot;
  readonly after: Snapshot;
  readonly happenings: readonly Happening[];
  readonly ownVolumes: Timeline["ownVolumes"];
  /** What the preview of `pulumi up` has printed; undefined for Swarm services, which have no headline. */
  readonly preview: string | undefined;
  /** The review for a pull request; undefined for a component or a partial run, which have none. */
  readonly review: string | undefined;
  readonly isPartial: boolean;
  readonly wasSignalled: boolean;
}

/** Whether an `up` claims that the stack is as its settings declare. */
export const isWhole = ({ code, isPartial, wasSignalled }: Attempt): boolean =>
  code === 0 && !isPartial && !wasSignalled;

export const [reviewFile, planFile] = ["review.md", "plan.json"];

/** Where the output of `pulumi up` passes from its preview to the update. */
const updateHeading = /^Updating \(/m;

/** @param isReviewed whether a review comes first. Swarm services always get one, since they have no headline. */
export async function attemptUp(
  deployment: Deployment,
  settings: Config,
  { options = [], signal }: Disturbance,
  isReviewed: boolean,
): Promise<Attempt> {
  const { mode } = deployment.setup.place;
  const isPartial = options.length > 0;
  deployment.declare(settings);
  const hasReview = (isReviewed || mode === "services") && mode !== "component" && !isPartial;
  const review = hasReview ? await writeReview(deployment) : undefined;
  const before = await takeSnapshot(deployment);
  const timeline = new Timeline(deployment.setup, before);
  rmSync(deployment.path(stopFile), { force: true });
  timeline.on("happening", ({ what, role }) => {
    if (what === "stop" && isAgentRole(role)) writeFileSync(deployment.path(stopFile), "");
  });
  try {
    const running = deployment.startPulumi("up", "--yes", "--suppress-outputs", ...options);
    const moment = signal && reach(signal.moment, running, timeline).then(() => true);
    const wasSignalled = await Promise.race([
      running.ended.then(() => false),
      ...(moment ? [moment] : []),
    ]);
    if (wasSignalled) await send(signal!.name, running.child.pid!);
    const result = await running.ended;
    // Pulumi's own advice after a kill.
    if (wasSignalled && signal!.name === "SIGKILL") await deployment.succeed("cancel", "--yes");
    if (mode === "services") await awaitSwarm(deployment);
    const after = await takeSnapshot(deployment);
    const happenings = timeline.close();
    for (const { time, name, what } of happenings)
      deployment.log(`${new Date(time).toISOString()} ${name}: ${what}`);
    const preview = mode === "services" ? undefined : diagnosticsOfPreview(result.output);
    const { ownVolumes } = timeline;
    return {
      ...result,
      settings,
      before,
      after,
      happenings,
      ownVolumes,
      preview,
      review,
      isPartial,
      wasSignalled,
    };
  } finally {
    timeline.close();
  }
}

function diagnosticsOfPreview(output: string): string {
  const [preview = ""] = output.split(updateHeading);
  return preview.split(/^Diagnostics:$/m)[1] ?? "";
}

/** The command fails if a policy objects, but still writes the review. */
async function writeReview(deployment: Deployment): Promise<string> {
  const path = deployment.path(reviewFile);
  rmSync(path, { force: true });
  await deployment.command("preview", [`--markdown=${reviewFile}`, `--save-plan=${planFile}`]);
  const review = existsSync(path) ? readFileSync(path, "utf8") : "";
  deployment.log(review);
  return review;
}

type Running = ReturnType<Deployment["startPulumi"]>;

/** Resolves at a moment of the update, if that comes. */
function reach({ kind, count }: Moment, { child, output }: Running, timeline: Timeline) {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const counted = { write: ["write"], container: ["stop", "destroy", "create", "start"] };
  let seen = 0;
  let timer: NodeJS.Timeout | undefined;
  timeline.on("happening", ({ what, role }) => {
    if (kind !== "write" && (kind !== "container" || role === "writer")) return;
    if (counted[kind].includes(what) && ++seen === count) resolve(undefined);
  });
  child.stdout.on("data", () => {
    const [, update] = output().split(updateHeading);
    if (update === undefined) return;
    const steps = update.match(/^ *[-+~]+ +(command|docker):\S+ \S+ \w+(ing|ed) /gm) ?? [];
    if (kind === "step" && steps.length >= count) resolve(undefined);
    if (kind === "second") timer ??= setTimeout(() => resolve(undefined), count * 1000).unref();
  });
  return promise;
}

/**
 * Ctrl-C goes to Pulumi's process group, as from a terminal. A kill ends all that Pulumi has started, as a cancelled job
 * does, apart from a host agent.
 */
async function send(signal: "SIGINT" | "SIGKILL", pid: number): Promise<void> {
  const pulumi = processOf(pid);
  if (!isRunning(pulumi)) return;
  if (signal === "SIGINT") return void process.kill(-pid, signal);
  // Listing the processes takes longer than a command needs to end after its last write.
  process.kill(-pid, "SIGSTOP");
  const agents = (await allProcesses()).filter(({ program }) => program === "serf");
  await killTree(
    pid,
    agents.map((agent) => agent.pid),
  );
}

/** Swarm continues an update when Pulumi has ended. */
async function awaitSwarm({ setup: { engines } }: Deployment): Promise<void> {
  const lines = async (...args: string[]) =>
    (await runDocker(engines[0], args)).split("\n").filter(Boolean);
  const isBusy = async () => {
    const services = await lines("service", "ls", "--quiet");
    if (services.length === 0) return false;
    const updates = await lines(
      "service",
      "inspect",
      "--format={{json .UpdateStatus}}",
      ...services,
    );
    const tasks = await lines(
      "service",
      "ps",
      "--format={{.DesiredState}} {{.CurrentState}}",
      ...services,
    );
    return (
      updates.some((status) => /"(updating|rollback_started)"/.test(status)) ||
      tasks.some((task) => /^(Shutdown|Remove) Running|^Running (?!Running)/.test(task))
    );
  };
  await poll(isBusy, { until: (busy) => !busy, timeout: 120_000, interval: 1000 });
}
