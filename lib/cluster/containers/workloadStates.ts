/** What a change needs to know about members with a workload: whether they are ready, and whether they have restarted. */
import { ignoreRemoved } from "../../docker/api.ts";
import type { Engine, Engines } from "../../docker/engine.ts";
import { engineTime } from "../../docker/engineInfo.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { inspect } from "../../docker/inventory.ts";
import { isCrashLooping } from "../../docker/restarts.ts";
import { poll } from "../../system/poll.ts";
import { mapParallel } from "../../system/run.ts";
import type { Labels } from "../../naming/labels.ts";
import { agentContainersOn } from "./lifecycle.ts";
import {
  hasWorkload,
  maxParallelChecks,
  type NotReady,
  whyWorkloadIsNotReady,
} from "./readiness.ts";
import { isAnonymous } from "../../docker/mounts.ts";
import { type Mount } from "../../docker/mounts.ts";

export interface WorkloadState {
  readonly engine: Engine;
  /** Why it is not ready; undefined if it is. */
  readonly reason: string | undefined;
  readonly kind?: NotReady["kind"] | undefined;
  readonly restarts: number;
  readonly isCrashLooping: boolean;
  /** When it last exited, in milliseconds by its engine's clock. Default: never. */
  readonly exitedAt?: number | undefined;
  /** Those with its data. Default: none. */
  readonly volumes?: readonly Mount[];
}

export const notRunning: NotReady = { kind: "notRunning", text: "its container is not running" };

/** By member. A member without a container has none. */
export type WorkloadStates = ReadonlyMap<string, WorkloadState>;

/** @param findReady spares those that it returns a process in their container, which takes most of the time. */
export async function readWorkloads(
  { engines, labels }: { readonly engines: Engines; readonly labels: Labels },
  names: readonly string[],
  findReady?: (containers: readonly FoundContainer[]) => Promise<FoundContainer[]>,
): Promise<WorkloadStates> {
  const agents = await agentContainersOn(engines, labels);
  const states = new Map<string, WorkloadState>();
  const wanted = agents.filter(({ name }) => names.includes(name));
  const running = wanted.filter((found) => hasWorkload(found) && found.state === "running");
  const ready = new Set(await findReady?.(running));
  await mapParallel(wanted, maxParallelChecks, async (container) => {
    const state = await readWorkload(container, ready.has(container)).catch(ignoreRemoved);
    if (state !== undefined) states.set(container.name, state);
  });
  return states;
}

export async function readWorkload(
  container: FoundContainer,
  isKnownReady = false,
): Promise<WorkloadState> {
  const { id, engine } = container;
  // A group that is getting its first workload still has plain agents.
  const check = () =>
    hasWorkload(container) && !isKnownReady ? whyWorkloadIsNotReady(container) : undefined;
  // One failed request must not make a member count as down, which would give it a permit before the others.
  const checked = await poll(check, {
    until: (reason) => reason?.kind !== "uncheckable" || !container.isRunning,
    attempts: 2,
  });
  const { State, RestartCount: restarts } = await inspect(engine, id);
  const isRunning = container.isRunning && State.Status === "running";
  const isRestarting = State.Status === "restarting";
  const startedAt = Date.parse(State.StartedAt);
  const volumes = hasWorkload(container) ? lastingVolumesOf(container) : [];
  const { kind, text } = (isRunning ? checked : notRunning) ?? {};
  return {
    engine,
    reason: text,
    kind,
    restarts,
    ...(restarts > 0 && { exitedAt: Date.parse(State.FinishedAt) }),
    ...(volumes.length > 0 && { volumes }),
    isCrashLooping:
      restarts > 0 &&
      isCrashLooping({ isRestarting, restarts, startedAt }, await engineTime(engine)),
  };
}

/** A folder that need not last has an unnamed volume. */
export function lastingVolumesOf({ data = [] }: FoundContainer): Mount[] {
  return data.filter(({ name }) => !isAnonymous(name));
}
