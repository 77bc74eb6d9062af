/** Applies the arguments of `Joiners` to the plan, which is made from the settings before `index.ts` declares anything. */
import { setAdvice } from "../../output/advice.ts";
import { hasEngineList } from "../../settings/engines.ts";
import { defaultGroup } from "../../settings/groups.ts";
import { UserError } from "../../system/errors.ts";
import { type Agents, type MemberPlanInput, planAgents, withImage } from "./agents.ts";
import type { PlacedMember, RecordedPlacement } from "./members.ts";

interface PlannedStack extends MemberPlanInput {
  readonly agents: Agents;
  readonly recorded: RecordedPlacement;
}

const isInDefaultGroup = ({ group }: PlacedMember): boolean => group === defaultGroup;

/** All joiners, of which the default group has this count and this image. */
export function planJoiners(
  stack: PlannedStack,
  count: number,
  image: string,
): Pick<Agents, "joiners" | "joinerGroups"> {
  const { joiners, joinerGroups } = withCount(stack, count);
  const own = joiners.filter(isInDefaultGroup).map((joiner) => withImage(joiner, image));
  const others = stack.agents.joiners.filter((joiner) => !isInDefaultGroup(joiner));
  return { joiners: [...own, ...others], joinerGroups };
}

/** @throws UserError if a setting needs to know all members before the first is declared. */
function withCount(stack: PlannedStack, count: number): Agents {
  const { settings, agents, recorded } = stack;
  const planned = agents.joiners.filter(isInDefaultGroup).length;
  if (count === planned) return agents;
  const ignored = [
    settings.advertise !== undefined && "advertise",
    hasEngineList(settings) && "engines",
    settings.metrics !== undefined && "metrics",
    settings.tuneKernel && "tuneKernel",
  ].filter((setting) => setting !== false);
  if (count > planned && ignored.length > 0) {
    throw new UserError(
      `index.ts gives Joiners a count of ${count}, but joiners is ${planned}, and the additional members would ignore ` +
        `${new Intl.ListFormat("en-GB").format(ignored)}; ${setAdvice("joiners", count)}.`,
    );
  }
  const groups = settings.groups.map((group) =>
    group.name === defaultGroup ? { ...group, count } : group,
  );
  // The planned members keep their places.
  const addresses = new Map(recorded.addresses);
  for (const { name, address } of agents.joiners) addresses.set(name, address);
  return planAgents({ ...stack, settings: { ...settings, groups } }, { ...recorded, addresses });
}
