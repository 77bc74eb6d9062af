import type { LastUse } from "../../cluster/data/lastUse.ts";
import type { StackData } from "../../cluster/data/stackData.ts";
import type { Agents, MemberPlanInput } from "../../cluster/plan/agents.ts";
import type { BuildContext } from "../../cluster/builds/builds.ts";
import type { RegistryLogin } from "../../docker/images/logins.ts";
import type { OwnershipRecord } from "../../naming/labels.ts";
import type { Settings } from "../../settings/types.ts";
import type { RecordedApps } from "../recorded.ts";
import type { ResolvedTag } from "../../docker/images/tags.ts";
import type { Version } from "../versions.ts";
import { AppState } from "./appState.ts";
import type { GroupApp } from "./groupApps.ts";

/** What decides which image an app gets. It is known before the members are observed. */
export interface ImageContext extends Pick<
  MemberPlanInput,
  "engines" | "names" | "nameOf" | "fallbacks"
> {
  readonly settings: Settings;
  readonly recordedApps: RecordedApps;
  readonly lastUses: readonly LastUse[];
  /** The images that the apps get back if this is a rollback. */
  readonly rollback: Version | undefined;
  /** The registry logins of the program's provider; empty if the docker client's are used. */
  readonly logins: readonly RegistryLogin[];
}

/** What the containers of apps are planned from. */
export interface AppContext extends ImageContext, BuildContext {
  readonly agents: Agents;
  readonly apps: readonly GroupApp[];
  readonly appState: AppState;
  readonly data: StackData;
  readonly ownership: OwnershipRecord;
  /** The tags of pulled images as `reconcile` resolved them, by resource name. */
  readonly tags: ReadonlyMap<string, ResolvedTag>;
  /** The content of the saved plan that is being applied; undefined without one. */
  readonly savedPlan: unknown;
  /** The names in the Pulumi stack of the command resources that the state has. */
  readonly recordedCommands: ReadonlySet<string>;
}
