/**
 * Keeps the backups and restores of a stack apart from each other, and from its `up` and its destroy, whichever user and
 * machine they run on.
 *
 * Whoever wants the lock creates an empty volume as a claim, and has the lock if it then finds no other claim. A volume
 * needs no image, so this also works for a stack that is down. Labels cannot change, so a holder shows that it lives by
 * creating further volumes. All lack the stack's labels, with which they would pass for its data.
 */
import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { engineRetries, ignoreEngineError } from "../../docker/api.ts";
import { type Engine, type Engines, requireEngine } from "../../docker/engine.ts";
import { engineTime } from "../../docker/engineInfo.ts";
import type { FoundVolume } from "../../docker/found.ts";
import { listVolumes } from "../../docker/inventory.ts";
import { createVolume } from "../../docker/requests.ts";
import { upCommand } from "../../output/advice.ts";
import { UserError } from "../../system/errors.ts";
import { poll, retry } from "../../system/poll.ts";
import { onOneLine } from "../../output/printable.ts";
import { startTimeOf } from "../../system/startTime.mjs";
import { type Labels, projectLabel, stackLabel } from "../../naming/labels.ts";
import { type Claim, mountIfExists, revokeClaim } from "./claim.ts";

export interface DataLock {
  /** The first one decides who holds the lock. */
  readonly engines: Engines;
  readonly labels: Labels;
  /** Gets a sentence when a wait begins. */
  readonly onWait: (sentence: string) => void;
  /** Is called when a renewal finds the claim removed. Default: the holder's next step fails. */
  readonly onLoss?: (error: UserError) => void;
}

export interface HeldLock extends Claim {
  readonly release: () => Promise<void>;
}

type Purpose = "backup" | "restore" | "up" | "destroy";

/** In milliseconds. A process counts as killed or stalled when its newest volume is that old. */
const [renewalInterval, maxClaimAge] = [10_000, 60_000];

/** Waits for the lock. */
export async function lockData(lock: DataLock, purpose: Purpose): Promise<HeldLock> {
  const [first, ...others] = lock.engines;
  const claim = `serf-lock-${randomUUID()}`;
  const labels = claimLabels(lock, purpose, claim);
  const create = (engine: Engine, name: string) =>
    retry(() => createVolume(engine, name, labels), engineRetries);
  const isForeign = (volume: FoundVolume) => holderOf(volume) !== claim;
  const confirm = async () => {
    if ((await listClaims(lock, first)).some(({ name }) => name === claim)) return;
    throw new UserError(
      `This ${purpose} has lost the stack's lock, and has stopped: another command takes over after a minute without a ` +
        `sign of life. Run ${upCommand()}, which starts whatever is still stopped.`,
    );
  };

  await Promise.all(others.map(requireEngine));
  await awaitNone(lock, async () => {
    await create(first, claim);
    const { live, abandoned } = await readClaims(lock);
    // Pulumi's own lock keeps an `up` and a destroy apart.
    const rivals = live.filter(
      (other) =>
        isForeign(other) &&
        (copies(purpose) || [purpose, "backup", "restore"].includes(purposeOf(other))),
    );
    const remaining = [...rivals, ...(await revokeAll(abandoned.filter(isForeign)))];
    if (remaining.length > 0) await revokeClaim(first, claim);
    return remaining;
  });

  let renewals: string[] = [];
  const withdraw = async (names: readonly string[]) => {
    for (const name of names)
      if (await revokeClaim(first, name)) renewals = renewals.filter((other) => other !== name);
  };
  const renew = async () => {
    await confirm();
    const [name, previous] = [`serf-lock-${randomUUID()}`, renewals];
    renewals = [...previous, name];
    await create(first, name);
    await withdraw(previous);
  };
  let renewal = Promise.resolve();
  const timer = setInterval(() => {
    renewal = renewal.then(renew).catch((error: unknown) => {
      if (error instanceof UserError) {
        clearInterval(timer);
        lock.onLoss?.(error);
      } else ignoreEngineError(error);
    });
  }, renewalInterval).unref();
  // What cannot be removed counts until this process ends, or it is too old.
  const release = async () => {
    clearInterval(timer);
    await renewal;
    for (const engine of lock.engines.toReversed()) await revokeClaim(engine, claim);
    await withdraw(renewals);
  };

  try {
    for (const engine of others) {
      await create(engine, claim);
      await awaitNone(lock, async () => {
        const earlier = (await listClaims(lock, engine)).filter(isForeign);
        // Otherwise those could be a successor's.
        await confirm();
        return await revokeAll(earlier);
      });
    }
  } catch (error) {
    await release();
    throw error;
  }
  return { mounts: [mountIfExists(claim, "/claim")], confirm, release };
}

/** Runs `work` with the lock. If that is lost, the error says so, and not which step has failed because of it. */
export async function withDataLock<T>(
  lock: DataLock,
  purpose: Purpose,
  work: (claim: Claim) => Promise<T>,
): Promise<T> {
  const held = await lockData(lock, purpose);
  try {
    return await work(held);
  } catch (error) {
    await held.confirm().catch(ignoreEngineError);
    throw error;
  } finally {
    await held.release();
  }
}

/** Waits for a running backup or restore, and changes nothing. */
export function awaitBackup(lock: DataLock): Promise<void> {
  return awaitNone(lock, async () =>
    (await readClaims(lock)).live.filter((claim) => copies(purposeOf(claim))),
  );
}

async function awaitNone({ onWait }: DataLock, read: () => Promise<FoundVolume[]>): Promise<void> {
  let isExplained = false;
  await poll(read, {
    until: (claims) => claims.length === 0,
    between: ([claim]) => {
      const host = claim!.labels[hostLabel] ?? "";
      if (!isExplained)
        onWait(
          onOneLine(`Waiting for the ${purposeOf(claim!)} of this stack that runs on ${host}.`),
        );
      isExplained = true;
    },
    // Two that ask at the same moment both withdraw, and must not ask together again.
    interval: () => 500 + Math.random() * 1000,
  });
}

const lockLabel = "serf.lock";
const holderLabel = "serf.lock.holder";
const purposeLabel = "serf.lock.purpose";
const hostLabel = "serf.lock.host";
const bootLabel = "serf.lock.boot";
const pidLabel = "serf.lock.pid";
const startLabel = "serf.lock.start";

/** Without the state's identity: a restore may precede the state. */
const lockName = ({ labels }: DataLock): string => `${labels[projectLabel]}/${labels[stackLabel]}`;

const holderOf = ({ name, labels }: FoundVolume): string => labels[holderLabel] ?? name;
const purposeOf = ({ labels }: FoundVolume): string => labels[purposeLabel] ?? "";
const copies = (purpose: string): boolean => purpose === "backup" || purpose === "restore";

/**
 * Host names repeat. The start of process 1 also tells machines apart, and containers on one machine. Where it is not
 * known, every claim counts as another machine's.
 */
const thisBoot = (): string | undefined =>
  process.platform === "linux" ? startTimeOf(1) : undefined;

function claimLabels(lock: DataLock, purpose: Purpose, holder: string): Record<string, string> {
  return {
    [lockLabel]: lockName(lock),
    [holderLabel]: holder,
    [purposeLabel]: purpose,
    [hostLabel]: hostname(),
    [bootLabel]: thisBoot() ?? "",
    [pidLabel]: String(process.pid),
    [startLabel]: String(startTimeOf(process.pid)),
  };
}

async function listClaims(lock: DataLock, engine: Engine): Promise<FoundVolume[]> {
  const volumes = await retry(() => listVolumes(engine), engineRetries);
  return volumes.filter(({ labels }) => labels[lockLabel] === lockName(lock));
}

async function readClaims(lock: DataLock): Promise<Record<"live" | "abandoned", FoundVolume[]>> {
  const claims = await listClaims(lock, lock.engines[0]);
  const now = await engineTime(lock.engines[0]);
  const hasEnded = ({ labels }: FoundVolume) =>
    labels[hostLabel] === hostname() &&
    labels[bootLabel] === thisBoot() &&
    startTimeOf(Number(labels[pidLabel])) !== labels[startLabel];
  const showsLife = (claim: FoundVolume) =>
    now - (claim.created ?? now) < maxClaimAge && !hasEnded(claim);
  const holders = claims.filter(showsLife).map(holderOf);
  const live = claims.filter((claim) => holders.includes(holderOf(claim)));
  return { live, abandoned: claims.filter((claim) => !live.includes(claim)) };
}

/** @returns those that are still there. */
async function revokeAll(claims: readonly FoundVolume[]): Promise<FoundVolume[]> {
  const areGone = await Promise.all(claims.map(({ engine, name }) => revokeClaim(engine, name)));
  return claims.filter((_, index) => !areGone[index]);
}
