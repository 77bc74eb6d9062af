import type {
  BalancedServer,
  HostCertificate,
  OpenConnections,
} from "../../lib/apps/balancer/control.ts";
import type { OpenReleases } from "../../lib/apps/release/marks.ts";
import type { Member } from "../../lib/serf/members.ts";
import type { RestartedInstance, UnboundContainer, UnhealthyInstance } from "../drift/health.ts";
import type { DriftObservation } from "../drift/inspect.ts";
import type { DriftRow } from "../drift/rows.ts";
import type { VolumeStatus } from "../drift/topology.ts";
import type { GroupStatus } from "./groups.ts";
import type { JobStatus } from "./jobs.ts";
import type { MemberStatus } from "./members.ts";
import type { RunningPayload } from "./payloads.ts";

/** The parts of an observation that a status has unchanged. */
type Observed = "unanswered" | "pausedByBackup" | "peers" | "templateProblems" | "eventProblems";

/** What `npm run status` shows, and prints as JSON. */
export interface Status extends Pick<DriftObservation, Observed>, Partial<OpenReleases> {
  readonly groups: readonly GroupStatus[];
  readonly members: readonly MemberStatus[];
  /** The members with which the stack shares its cluster. Default: it is not advertised. */
  readonly otherMembers?: readonly Member[] | undefined;
  /** Those of them that have failed, if that counts as unhealthy. Default: it does not. */
  readonly failedOtherMembers?: readonly Member[];
  /** What to do, if the cluster has a newer gossip key than the stack. Default: it does not. */
  readonly staleKey?: string;
  /** Who runs which payload of the declared events. Default: nobody runs any. */
  readonly payloads?: readonly RunningPayload[];
  /** The volumes with the groups' data that containers mount. Default: none. */
  readonly volumes?: readonly VolumeStatus[];
  /** Default: there are none. */
  readonly jobs?: readonly JobStatus[];
  /** Why a scheduler cannot list its jobs; a sentence each. Default: all can. */
  readonly schedulerErrors?: readonly string[];
  /** The instances that Docker has restarted. Default: none. */
  readonly restarted?: readonly RestartedInstance[];
  /** The instances that fail their health command. Default: none. */
  readonly unhealthy?: readonly UnhealthyInstance[];
  /** The members whose workload is not ready. Default: none. */
  readonly unready?: readonly UnhealthyInstance[];
  /** The containers that Docker could not start for lack of an address. Default: none. */
  readonly unbound?: readonly UnboundContainer[];
  /** Whether the stack has balancers, and none runs or has its port. Default: no. */
  readonly isSiteDown?: boolean;
  /** The balancers that run, but in which HAProxy does not answer. Default: none. */
  readonly silent?: readonly string[];
  /** Those of them that wait for their first release. Default: none. */
  readonly unconfigured?: readonly string[];
  /** The containers of the imported Compose project that run or can start again. Default: none. */
  readonly unretired?: readonly string[];
  /** The instances that get no requests. */
  readonly waiting: readonly BalancedServer[];
  /** The balancer's connections; undefined if there is no balancer, or it does not respond. */
  readonly connections?: OpenConnections | undefined;
  /** The HTTPS certificates; undefined if the balancer does not respond. */
  readonly certificates?: readonly HostCertificate[] | undefined;
  /** What the next `up` would repair. */
  readonly faults: readonly DriftRow[];
}
