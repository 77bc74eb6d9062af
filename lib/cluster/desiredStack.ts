import type { Owner } from "../naming/labels.ts";
import type { Agents, MemberPlanInput } from "./plan/agents.ts";
import type { RecordedState } from "./state/recorded.ts";
import type { PlannedService } from "./swarm/plan.ts";
import type { WorkloadImage } from "./workloads/image.ts";

/** A stack that is about to be deployed, with its recorded state. */
export interface DesiredStack extends MemberPlanInput {
  readonly workloadImages: ReadonlyMap<string, WorkloadImage>;
  readonly owner: Owner;
  readonly agents: Agents;
  /** Empty unless the members are the tasks of Swarm services. */
  readonly services: readonly PlannedService[];
  readonly recorded: RecordedState;
}
