/** Watches a cluster while its members are replaced. */
import { listOnEach } from "../../docker/engine.ts";
import { atMostEvery, poll } from "../../host/poll.ts";
import { agentsAmong } from "../../docker/found.ts";
import { listOwnContainers } from "../../docker/inventory.ts";
import { hasWorkload, whyWorkloadIsNotReady } from "../containers/readiness.ts";
import { gossipPortLabel } from "../../naming/labels.ts";
import { byName } from "./compare.ts";
import { hostProcessIn, type NamedAgent, namedAgent, ownMembers } from "./own.ts";
import {
  repairInterval,
  joinFew,
  closeViews,
  membersSeenBy,
  type View,
  containerView,
} from "./views.ts";
import {
  isMissingFrom,
  type MembersView,
  type PresentMember,
  type Rolling,
  type RolloutView,
} from "./rollout.ts";

/** Milliseconds until an agent must answer. */
const viewTimeout = 5000;

/** How many joiners without a workload are asked, in addition to the new members. */
const witnessCount = 2;

/** How many new members are asked at most; asking a hundred takes longer than they need to join. */
const maxNewMembers = 8;

/**
 * Checks a cluster repeatedly until `decide` is satisfied, and helps members that have lost each other.
 *
 * @param newMembers are asked in addition to the seed, the host agent and a few joiners.
 * @param decide gets the result of each check; its first result that is not undefined ends the wait.
 * @returns that result; undefined if there is none within the timeout.
 */
export async function watch<T>(
  rolling: Rolling,
  newMembers: readonly string[],
  decide: (observed: RolloutView) => T | undefined | Promise<T | undefined>,
): Promise<T | undefined> {
  const check = async () => {
    const present = await presentMembers(rolling);
    const views = await Promise.all(
      selectMembersToAsk(present, rolling, newMembers).map((member) => readView(member, present)),
    );
    return { present, views, decision: await decide({ present, views }) };
  };
  try {
    const { decision } = await poll(check, {
      until: ({ decision }) => decision !== undefined,
      timeout: rolling.timeout * 1000,
      interval: rolling.interval ?? 200,
      between: atMostEvery(repairInterval, ({ present, views }) => joinMissing(present, views)),
    });
    return decision;
  } finally {
    // The next step checks other members; otherwise connections to every replaced member would pile up.
    await closeViews();
  }
}

interface Present extends PresentMember, NamedAgent {
  readonly port?: number;
  readonly view: View;
  readonly hasWorkload?: boolean;
}

/** A member with a workload joins by itself when that has started, and must not be brought into the cluster before. */
async function joinMissing(
  present: readonly Present[],
  views: readonly (MembersView & { readonly view: View })[],
): Promise<void> {
  const joinable = new Set<string>();
  for (const { name, view, isRunning, hasWorkload } of present) {
    const isMissing = views.some((other) => isMissingFrom(other, name));
    const mayBeStarting = view.kind === "container" && hasWorkload && isMissing;
    if (isRunning && !(mayBeStarting && (await whyWorkloadIsNotReady(view)))) joinable.add(name);
  }
  const missingFrom = (view: MembersView) =>
    present.filter(
      ({ name }) => joinable.has(name) && name !== view.viewer && isMissingFrom(view, name),
    );
  await Promise.all(
    views
      .filter(({ viewer }) => joinable.has(viewer))
      .map((result) => joinFew(result.view, missingFrom(result))),
  );
}

async function presentMembers({ labels, seed, host, engines }: Rolling): Promise<Present[]> {
  const containers = await listOnEach(engines, (engine) => listOwnContainers(engine, labels));
  const present = agentsAmong(containers).map((container) => {
    const { name, isRunning, address = "", labels } = container;
    const identity = [host, seed].find((member) => member?.name === name);
    return {
      ...namedAgent(container),
      isRunning,
      address,
      view: containerView(container),
      hasWorkload: hasWorkload(container),
      ...identity,
      ...(gossipPortLabel in labels && { port: Number(labels[gossipPortLabel]) }),
    };
  });
  const processes =
    host === undefined
      ? []
      : hostProcessIn(host).map((agent) => ({ ...host, ...agent, isRunning: true }));
  return [...present, ...processes];
}

function selectMembersToAsk(
  present: readonly Present[],
  { seed, host, agents }: Rolling,
  newMembers: readonly string[],
): Present[] {
  const running = present.filter(({ isRunning }) => isRunning);
  const isJoiner = ({ name }: Present) => name !== seed.name && name !== host?.name;
  const isNew = ({ name }: Present) => newMembers.includes(name);
  const asked = new Set([
    ...running.filter((member) => !isJoiner(member)),
    ...running
      .filter((member) => isJoiner(member) && !isNew(member) && agents.includes(member.name))
      .slice(0, witnessCount),
    ...running.filter(isNew).slice(0, maxNewMembers),
  ]);
  return [...asked];
}

async function readView({ name, view }: Present, present: readonly Present[]) {
  const members = await membersSeenBy(view, viewTimeout).catch(() => undefined);
  return { view, viewer: name, seen: members && byName(ownMembers(members, present)) };
}
