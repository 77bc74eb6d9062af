/** What happens to a member while it is its turn: Pulumi may replace it, and otherwise it gets its group's edits. */
import { engineNamed } from "../../docker/engine.ts";
import { runTimeOf } from "../../settings/groupEvents.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { EventRollout } from "./events.ts";
import { withEvents } from "../events/declared.ts";
import { groupEventsOf } from "../plan/events.ts";
import { plannedMembers } from "../events/members.ts";
import { hubOf } from "../results/addressees.ts";
import { EventStates } from "../events/states.ts";
import type { PlannedMember } from "../plan/agents.ts";
import { applyTemplates } from "../templates/apply.ts";
import type { Outcome, ScheduledMember } from "./member.ts";
import type { ChangeInput } from "./plan.ts";
import { explainingWait, type Say } from "../../output/waits.ts";

export class MemberUpdates {
  readonly events: EventRollout;
  readonly #input: ChangeInput & DesiredStack;
  readonly #states: EventStates;

  constructor(input: ChangeInput & DesiredStack, declared: readonly PlannedMember[]) {
    const { settings } = input;
    const members = plannedMembers(input, declared);
    const groups = groupEventsOf(
      input,
      members.map(({ group }) => group),
    );
    const handling = members.flatMap((planned) => {
      const member = withEvents(planned, groups);
      const runTime = runTimeOf(member.events);
      return runTime > 0 ? { ...member, timeout: settings.convergenceTimeout + runTime } : [];
    });
    this.#input = input;
    this.#states = new EventStates(hubOf(members));
    this.events = new EventRollout(this.#states, handling);
  }

  /**
   * For a member that has kept its container.
   *
   * @param say gets what a long wait is for.
   * @throws Error if an edited template or a handler fails.
   */
  async applyEdits(scheduled: ScheduledMember, member: PlannedMember, say: Say): Promise<Outcome> {
    const { agents, engines } = this.#input;
    const { name, group, engine } = member;
    const templates = agents.joinerGroups.find((config) => config.group === group)?.templates;
    const isReloaded =
      templates !== undefined &&
      (await explainingWait(
        applyTemplates(
          { name, engine: engineNamed(engines, engine) },
          { setting: `groups.${group}.workload`, group, ...templates },
        ),
        () => [[name, "it has not applied the edited templates yet"]],
        say,
      ));
    if (await this.events.apply(scheduled, say)) return "updated";
    return isReloaded ? "reloaded" : "unchanged";
  }

  close(): Promise<void> {
    return this.#states.close();
  }
}
