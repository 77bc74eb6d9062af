/** Takes one stack through transitions, and applies the same checks to each. */
import { randomUUID } from "node:crypto";
import { execute } from "../../../lib/docker/exec.ts";
import { stopContainer } from "../../../lib/docker/requests.ts";
import { poll } from "../../../lib/system/poll.ts";
import type { Config, Result } from "../support/project.ts";
import { type Attempt, attemptUp, isWhole } from "./attempt.ts";
import { payloadOf } from "./baseStack.ts";
import { announcedFindings } from "./checks/announced.ts";
import { containedFindings } from "./checks/contained.ts";
import { outputFindings } from "./checks/outputs.ts";
import { differences, type Fingerprint, fingerprintOf } from "./checks/pathIndependent.ts";
import { reachableFindings } from "./checks/reachable.ts";
import { leakFindings } from "./checks/secrets.ts";
import { type Disturbance, disturbanceNamed } from "./disturbances.ts";
import type { Deployment } from "./modes/deployment.ts";
import { type Snapshot, takeSnapshot } from "./snapshot.ts";
import { nameOf, settingsOf, type Transition } from "./transition.ts";

/** Somebody has said that the stack is as its settings declare. */
interface Claim {
  readonly by: string;
  readonly snapshot: Snapshot;
}

const keyOf = (settings: Config): string => JSON.stringify(settings);

/** The last lines that say why a command has failed. */
function reasonOf({ code, output }: Result): string {
  const [error = output.slice(-600)] = /^ *error\b.*(\n.+){0,3}/m.exec(output) ?? [];
  return `exits with ${code}: ${error.trim().slice(0, 600)}`;
}

export class Walk {
  /** The transitions since the stack was new, which repeat a failure of the last one. */
  history: string[] = [];
  readonly #deployment: Deployment;
  /** What new stacks look like, by their settings. */
  readonly #references = new Map<string, Fingerprint>();
  /** The settings of the running stack; undefined if it is in doubt. */
  #current: string | undefined;
  #findings: string[] = [];
  #snapshots: Snapshot[] = [];

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  /** @returns what does not hold. */
  async take(transition: Transition): Promise<string[]> {
    const { place } = this.#deployment.setup;
    const { from, to, attempted } = settingsOf(transition, place);
    const disturbance = disturbanceNamed(transition.disturbance, place.mode);
    const final = transition.ending === "complete" ? to : from;
    const began = Date.now();
    this.#deployment.log(`\n#### ${nameOf(transition)}\n`);
    [this.#findings, this.#snapshots] = [[], []];
    if (this.#current !== keyOf(from)) await this.#renew(from);
    this.#current = undefined;
    this.history.push(nameOf(transition));
    const marks = await this.#markData();

    const claims: Claim[] = [];
    if (disturbance.hotfix) await this.#sendHotfix(disturbance.hotfix.stopped);
    const first = disturbance.hotfix ? undefined : await this.#up(attempted, disturbance);
    const isDone = first !== undefined && isWhole(first);
    if (first) this.#checkExitCode(first, disturbance);
    if (!isDone) claims.push(...(await this.#askMidway(first ? final : from, [from, to])));
    const isFinal = isDone && keyOf(attempted) === keyOf(final);
    // A review takes longer than an `up`, and has the same facts as the headline.
    const last = isFinal ? first : await this.#up(final, {}, first === undefined);
    if (last.code === 0) claims.push(await this.#checkSettled(marks));
    else this.#note("Repairable", [`\`up\` with good settings ${reasonOf(last)}`]);
    this.#note("Silent about secrets", leakFindings(this.#deployment, this.#snapshots, began));

    const { history } = this;
    await this.#checkClaims(claims, final);
    if (this.#findings.length === 0) this.#current = keyOf(final);
    else [this.#current, this.history] = [undefined, history];
    for (const finding of this.#findings) this.#deployment.log(`FINDING ${finding}`);
    return this.#findings;
  }

  #note(check: string, findings: readonly string[]): void {
    this.#findings.push(...findings.map((finding) => `${check}: ${finding}`));
  }

  async #snapshot(asksHandlers = false): Promise<Snapshot> {
    const snapshot = await takeSnapshot(this.#deployment, asksHandlers);
    this.#snapshots.push(snapshot);
    return snapshot;
  }

  /** Replaces the stack by a new one, which is also the reference for these settings. */
  async #renew(settings: Config): Promise<void> {
    const deployment = this.#deployment;
    [this.#current, this.history] = [undefined, []];
    await deployment.clear();
    deployment.declare(settings);
    await deployment.succeed("up", "--yes", "--skip-preview", "--suppress-outputs");
    this.#references.set(keyOf(settings), await this.#stableFingerprint(settings));
  }

  /** Gossip and templates follow the last change within a few seconds. */
  async #stableFingerprint(settings: Config): Promise<Fingerprint> {
    const read = async () => fingerprintOf(await takeSnapshot(this.#deployment, true), settings);
    let previous = await read();
    const isStable = (next: Fingerprint) => {
      const isSame = differences(next, previous).length === 0;
      previous = next;
      return isSame;
    };
    return await poll(read, { until: isStable, interval: 2000, timeout: 30_000 });
  }

  /** Writes a new mark into the volume of each member with data. */
  async #markData(): Promise<Map<string, string>> {
    const marks = new Map<string, string>();
    for (const [name, { container, inspected }] of (await this.#snapshot()).members) {
      if (!inspected?.Mounts.some(({ Destination }) => Destination === "/data")) continue;
      marks.set(name, randomUUID());
      await execute(container!.engine, container!.id, [
        "sh",
        "-c",
        `echo ${marks.get(name)!} > /data/mark`,
      ]);
    }
    return marks;
  }

  async #up(settings: Config, disturbance: Disturbance, isReviewed = true): Promise<Attempt> {
    const attempt = await attemptUp(this.#deployment, settings, disturbance, isReviewed);
    this.#snapshots.push(attempt.after);
    this.#note("Announced", announcedFindings(attempt));
    this.#note("Contained", containedFindings(attempt));
    this.#note("Reachable", await reachableFindings(attempt));
    return attempt;
  }

  /** A partial run may be refused, and a signal may come too late to matter. */
  #checkExitCode(attempt: Attempt, { defect }: Disturbance): void {
    if (attempt.isPartial || attempt.wasSignalled || (attempt.code !== 0) === Boolean(defect))
      return;
    this.#note("Exit code", [
      `\`up\` with ${defect ? "bad" : "good"} settings ${reasonOf(attempt)}`,
    ]);
  }

  async #sendHotfix(stopped: string | undefined): Promise<void> {
    const { members } = await this.#snapshot();
    const { project, clusters } = this.#deployment.setup;
    const absent = members.get(`${project}-${clusters[0]}-${stopped ?? ""}`)?.container;
    if (absent) await stopContainer(absent.engine, absent.id);
    const { engine, id } = [...members.values()].find(({ role }) => role === "seed")!.container!;
    await execute(engine, id, ["serf", "event", "-coalesce=false", "deploy", "hotfix"]);
    const hasArrived = (snapshot: Snapshot) =>
      [...snapshot.members.values()].every(
        ({ container, report }) => !container?.isRunning || report["version"] === "hotfix",
      );
    const snapshot = await poll(() => takeSnapshot(this.#deployment), {
      until: hasArrived,
      timeout: 30_000,
      interval: 1000,
    });
    if (!hasArrived(snapshot))
      this.#note("Hotfix", ["an event that was sent by hand has not reached all members"]);
  }

  /**
   * Before the repair, `status` and `drift` may be content only if that is true. `status` does not run the program, so for
   * it the members may have either side's settings, as long as all have the same.
   */
  async #askMidway(settings: Config, sides: readonly Config[]): Promise<Claim[]> {
    const deployment = this.#deployment;
    deployment.declare(settings);
    const [status, drift] = [await deployment.command("status"), await deployment.command("drift")];
    const snapshot = await this.#snapshot(drift.code === 0);
    const versions = new Set(
      [...snapshot.members.values()].flatMap(({ container, report }) =>
        container ? (report["version"] ?? "nothing") : [],
      ),
    );
    const isAsIn = (side: Config) =>
      [...snapshot.members].every(
        ([name, { container, report }]) =>
          !container || report["version"] === payloadOf(side, name),
      );
    if (status.code === 0 && !sides.some(isAsIn))
      this.#note("Settled", [
        `\`status\` is content, but the members run ${[...versions].join(" and ")}`,
      ]);
    const isHotfixed = versions.has("hotfix");
    if (drift.code === 0 && isHotfixed)
      this.#note("Settled", ["`drift` is content, but the members run hotfix"]);
    return drift.code === 0 && !isHotfixed
      ? [{ by: "`drift` was content before the repair", snapshot }]
      : [];
  }

  async #checkSettled(marks: ReadonlyMap<string, string>): Promise<Claim> {
    const deployment = this.#deployment;
    const results = new Map([
      [
        "a preview",
        await deployment.pulumi("preview", "--expect-no-changes", "--suppress-outputs"),
      ],
    ]);
    const [own, ...neighbours] = deployment.setup.clusters;
    // The other cluster's containers and headline are checked in every `up`.
    for (const cluster of this.history.length === 1 ? [own, ...neighbours] : [own])
      for (const name of ["status", "drift"])
        results.set(`\`${name}\` of ${cluster}`, await deployment.command(name, [], cluster));
    const failed = [...results].filter(([, { code }]) => code !== 0);
    this.#note(
      "Settled",
      failed.map(([title, result]) => `after the \`up\`, ${title} ${reasonOf(result)}`),
    );
    const snapshot = await this.#snapshot(true);
    this.#note("Settled", await outputFindings(deployment, snapshot));
    const lost = [...snapshot.members].filter(
      ([name, { report }]) => marks.has(name) && marks.get(name) !== report["data"],
    );
    this.#note(
      "Independent of the path",
      lost.map(([name]) => `${name} has lost its data`),
    );
    return { by: "`up` has succeeded", snapshot };
  }

  /** It may replace the stack, if no new one has had these settings yet. */
  async #checkClaims(claims: readonly Claim[], settings: Config): Promise<void> {
    if (claims.length > 0 && !this.#references.has(keyOf(settings))) await this.#renew(settings);
    for (const { by, snapshot } of claims) {
      const found = differences(
        fingerprintOf(snapshot, settings),
        this.#references.get(keyOf(settings))!,
      );
      this.#note(
        "Independent of the path",
        found.slice(0, 8).map((difference) => `${by}, but ${difference}`),
      );
    }
  }
}
