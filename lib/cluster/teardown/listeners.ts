/** Who would notice how a stack's members end. Leaving takes three seconds. */
import type { Engine } from "../../docker/engine.ts";
import { type FoundContainer, runningAgentContainers } from "../../docker/found.ts";
import { parseJson } from "../../system/json.ts";
import { groupLabel } from "../../naming/labels.ts";
import { configFile, configFolder } from "../../serf/config.ts";
import { openWithFiles } from "../../serf/open.ts";
import { handlesLostMembers } from "../../settings/handlers.ts";
import { hasWorkload } from "../containers/readiness.ts";
import { memberNameOf, namedAgent, suffixesOf } from "../membership/own.ts";

/** Milliseconds. A longer wait would save no time. */
const timeout = 2000;

export interface Listeners {
  /**
   * Whether the cluster has a guest or a peer, a member has a workload or a handler for members that leave or fail, or no
   * agent can tell.
   */
  readonly exist: boolean;
  /** One running member of each group that has such a handler. */
  readonly witnesses: readonly FoundContainer[];
}

const unknown: Listeners = { exist: true, witnesses: [] };

/**
 * @param containers all members of the stack that are containers.
 * @param host the name of the host agent.
 */
export async function findListeners(
  engine: Engine,
  containers: readonly FoundContainer[],
  host: string,
): Promise<Listeners> {
  const running = runningAgentContainers(containers);
  if (running[0] === undefined) return unknown;
  const agents = containers.map(namedAgent);
  const hosts = ["", ...suffixesOf(agents)].map((suffix) => `${host}${suffix}`);
  const own = new Set([...agents.map(memberNameOf), ...hosts]);
  const memberByConfig = new Map(running.map((member) => [configPathOf(member), member]));
  const paths = [...memberByConfig.keys()];
  try {
    const { rpc, files } = await openWithFiles(engine, running[0].name, paths, { timeout });
    const members = await rpc.members().finally(() => void rpc.close());
    const witnesses = [...memberByConfig]
      .filter(([path]) => handlersIn(files.get(path))?.some(handlesLostMembers) ?? true)
      .map(([, member]) => member);
    const hasOthers = members.some(({ name, status }) => !own.has(name) && status !== "left");
    return { exist: hasOthers || witnesses.length > 0 || containers.some(hasWorkload), witnesses };
  } catch {
    return unknown;
  }
}

function configPathOf({ labels }: FoundContainer): string {
  return `${configFolder}/${configFile(labels[groupLabel] ?? "")}`;
}

/** Undefined if the configuration is missing or damaged. */
function handlersIn(config = ""): readonly string[] | undefined {
  return (parseJson(config) as { readonly event_handlers?: string[] } | undefined)?.event_handlers;
}
