/**
 * Keeps a backup, a restore and an `up` of one stack apart, whichever user and machine they run on. Otherwise an `up` would
 * take the members that a backup has paused for broken.
 *
 * Whoever wants the lock creates an empty volume as a claim, and has the lock if it then finds no other claim. A volume
 * needs no image, so this also works for a stack that is down. Labels cannot change, so a holder renews its claim by
 * creating another. The claims lack the stack's labels, with which they would pass for its data.
 */
import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { engineRetries, ignoreEngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { engineTime } from "../../docker/engineInfo.ts";
import type { FoundVolume } from "../../docker/found.ts";
import { listVolumes } from "../../docker/inventory.ts";
import { createVolume, removeIfExists } from "../../docker/requests.ts";
import { poll, retry } from "../../host/poll.ts";
import { onOneLine } from "../../host/printable.ts";
import { startTimeOf } from "../../host/startTime.mjs";
import { type Labels, projectLabel, stackLabel } from "../../naming/labels.ts";

export interface DataLock {
  /** The stack's first engine. */
  readonly engine: Engine;
  readonly labels: Labels;
  /** Gets a sentence when a wait begins. */
  readonly onWait: (sentence: string) => void;
}

type Purpose = "backup" | "restore" | "up";

/** In milliseconds. A process on another machine counts as killed when its claim is that old. */
const [renewalInterval, maxClaimAge] = [10_000, 60_000];

/** Waits for the lock. @returns the function that releases it. */
export async function lockData(lock: DataLock, purpose: Purpose): Promise<() => Promise<void>> {
  const { engine } = lock;
  const own = new Set<string>();
  const withdraw = async (names: readonly string[]) => {
    for (const name of names) if (await removeClaim(engine, name)) own.delete(name);
  };
  const renew = async () => {
    const [name, previous] = [`serf-lock-${randomUUID()}`, [...own]];
    own.add(name);
    await retry(() => createVolume(engine, name, claimLabels(lock, purpose)), engineRetries);
    await withdraw(previous);
  };
  const tryToLock = async () => {
    await renew();
    const others = (await liveClaims(lock, true)).filter(({ name }) => !own.has(name));
    if (others.length > 0) await withdraw([...own]);
    return others;
  };
  await awaitNone(lock, tryToLock);
  let renewal = Promise.resolve();
  const timer = setInterval(() => {
    renewal = renewal.then(renew).catch(ignoreEngineError);
  }, renewalInterval).unref();
  return async () => {
    clearInterval(timer);
    await renewal;
    await withdraw([...own]);
  };
}

/**
 * Waits for a running backup or restore, without taking the lock.
 *
 * @param mayChange whether the claims of killed processes are removed.
 */
export function awaitBackup(lock: DataLock, mayChange: boolean): Promise<void> {
  return awaitNone(lock, async () =>
    (await liveClaims(lock, mayChange)).filter(({ labels }) => labels[purposeLabel] !== "up"),
  );
}

async function awaitNone({ onWait }: DataLock, read: () => Promise<FoundVolume[]>): Promise<void> {
  let isExplained = false;
  await poll(read, {
    until: (claims) => claims.length === 0,
    between: ([claim]) => {
      const { [purposeLabel]: purpose = "", [hostLabel]: host = "" } = claim!.labels;
      if (!isExplained)
        onWait(onOneLine(`Waiting for the ${purpose} of this stack that runs on ${host}.`));
      isExplained = true;
    },
    // Two that ask at the same moment both withdraw, and must not ask together again.
    interval: () => 500 + Math.random() * 1000,
  });
}

const lockLabel = "serf.lock";
const purposeLabel = "serf.lock.purpose";
const hostLabel = "serf.lock.host";
const bootLabel = "serf.lock.boot";
const pidLabel = "serf.lock.pid";
const startLabel = "serf.lock.start";

/** Without the state's identity: a restore may precede the state. */
const lockName = ({ labels }: DataLock): string => `${labels[projectLabel]}/${labels[stackLabel]}`;

/** Host names repeat. The start of process 1 also tells machines apart, and containers on one machine. */
const thisBoot = (): string => String(startTimeOf(1));

function claimLabels(lock: DataLock, purpose: Purpose): Record<string, string> {
  return {
    [lockLabel]: lockName(lock),
    [purposeLabel]: purpose,
    [hostLabel]: hostname(),
    [bootLabel]: thisBoot(),
    [pidLabel]: String(process.pid),
    [startLabel]: String(startTimeOf(process.pid)),
  };
}

async function liveClaims(lock: DataLock, mayChange: boolean): Promise<FoundVolume[]> {
  const { engine } = lock;
  const volumes = await retry(() => listVolumes(engine), engineRetries);
  const claims = volumes.filter(({ labels }) => labels[lockLabel] === lockName(lock));
  const now = await engineTime(engine);
  const isAlive = ({ labels, created = now }: FoundVolume) =>
    labels[hostLabel] === hostname() && labels[bootLabel] === thisBoot()
      ? startTimeOf(Number(labels[pidLabel])) === labels[startLabel]
      : now - created < maxClaimAge;
  const abandoned = mayChange ? claims.filter((claim) => !isAlive(claim)) : [];
  await Promise.all(abandoned.map(({ name }) => removeClaim(engine, name)));
  return claims.filter(isAlive);
}

/** @returns false if the request fails. The claim then counts until its process ends, or it is too old. */
async function removeClaim(engine: Engine, name: string): Promise<boolean> {
  const removal = removeIfExists(engine, `/volumes/${name}`).then(() => true);
  return (await removal.catch(ignoreEngineError)) ?? false;
}
