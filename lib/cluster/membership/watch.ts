/** Watches a cluster while its members are replaced. */
import { gossipEndpoint } from "../../serf/config.ts";
import { livingAgent } from "../../serf/process.ts";
import { agentsAmong } from "../../docker/found.ts";
import { listOwnContainers } from "../../docker/inventory.ts";
import { onEach } from "../../docker/scope.ts";
import { pause } from "../../host/run.ts";
import { byName } from "./compare.ts";
import { healInterval, joinFew, closeViews, membersSeenBy, viewThrough } from "./views.ts";
import { misses, type MembersView, type Rolling, type RolloutView } from "./rollout.ts";

/** Milliseconds between two checks. */
const pollInterval = 200;

/** Milliseconds until an agent must answer. */
const viewTimeout = 5000;

/** How many joiners are asked, in addition to the new ones. */
const witnesses = 2;

/** How many new members are asked at most; asking a hundred takes longer than they need to join. */
const mostNew = 8;

/**
 * Checks a cluster repeatedly until `decide` is satisfied, and helps members that have lost each other.
 *
 * @param also new members, which are asked in addition to the seed, the host's agent and a few joiners.
 * @param decide gets the result of each check; its first result that is not undefined ends the wait.
 * @returns that result; undefined if there is none within the timeout.
 */
export async function watch<T>(
  rolling: Rolling,
  also: readonly string[],
  decide: (scene: RolloutView) => T | undefined | Promise<T | undefined>,
): Promise<T | undefined> {
  const deadline = Date.now() + rolling.timeout * 1000;
  let heal = Date.now() + healInterval;
  try {
    for (;;) {
      const present = await presentMembers(rolling);
      const looks = await Promise.all(askedAmong(present, rolling, also).map(look));
      const decision = await decide({ present, looks });
      if (decision !== undefined) return decision;
      const now = Date.now();
      if (now > deadline) return undefined;
      if (now > heal) {
        heal = now + healInterval;
        const lostBy = (look: MembersView) =>
          present.filter(
            (one) => one.isRunning && one.name !== look.viewer && misses(look, one.name),
          );
        await Promise.all(looks.map((one) => joinFew(one.view, lostBy(one).map(gossipEndpoint))));
      }
      await pause(pollInterval);
    }
  } finally {
    // The next step checks other members; connections to all that were ever new would pile up.
    await closeViews();
  }
}

type Present = Awaited<ReturnType<typeof presentMembers>>[number];

async function presentMembers({ labels, seed, host, engines }: Rolling) {
  const containers = (await onEach(engines, () => listOwnContainers(labels))).flat();
  const present = agentsAmong(containers).map((found) => {
    const { name, isRunning, address = "" } = found;
    const known = [host, seed].find((one) => one?.name === name);
    return { name, isRunning, address, view: viewThrough(found), ...known };
  });
  const hasProcess = host !== undefined && livingAgent(host.dir) !== undefined;
  return hasProcess ? [...present, { ...host, isRunning: true }] : present;
}

function askedAmong(
  present: readonly Present[],
  { seed, host }: Rolling,
  also: readonly string[],
): Present[] {
  const running = present.filter(({ isRunning }) => isRunning);
  const isJoiner = ({ name }: Present) => name !== seed.name && name !== host?.name;
  const isNew = ({ name }: Present) => also.includes(name);
  const asked = new Set([
    ...running.filter((one) => !isJoiner(one)),
    ...running.filter((one) => isJoiner(one) && !isNew(one)).slice(0, witnesses),
    ...running.filter(isNew).slice(0, mostNew),
  ]);
  return [...asked];
}

async function look({ name, view }: Present) {
  const members = await membersSeenBy(view, viewTimeout).catch(() => undefined);
  return { view, viewer: name, seen: members && byName(members) };
}
