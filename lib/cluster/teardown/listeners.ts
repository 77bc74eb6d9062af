/** Whether anybody would notice how a stack's members end. A graceful leave takes three seconds. */
import type { Engine } from "../../docker/engine.ts";
import { type FoundContainer, runningAgentContainers } from "../../docker/found.ts";
import { parseJson } from "../../host/json.ts";
import { groupLabel } from "../../naming/labels.ts";
import { configFile, configFolder } from "../../serf/config.ts";
import { openWithFiles } from "../../serf/open.ts";
import { handlesLostMembers } from "../../settings/handlers.ts";
import { hasWorkload } from "../containers/readiness.ts";
import { memberNameOf, namedAgent, suffixesOf } from "../membership/own.ts";

/** Milliseconds. A longer wait would save no time. */
const timeout = 2000;

/**
 * True if the cluster has a guest or a peer, if a member has a workload or a handler for members that leave or fail, or
 * if no agent can tell.
 *
 * @param containers all members of the stack that are containers.
 * @param host the name of the host's agent.
 */
export async function hasListeners(
  engine: Engine,
  containers: readonly FoundContainer[],
  host: string,
): Promise<boolean> {
  const [first] = runningAgentContainers(containers);
  if (first === undefined || containers.some(hasWorkload)) return true;
  const agents = containers.map(namedAgent);
  const hosts = ["", ...suffixesOf(agents)].map((suffix) => `${host}${suffix}`);
  const own = new Set([...agents.map(memberNameOf), ...hosts]);
  const groups = new Set(containers.map(({ labels }) => labels[groupLabel] ?? ""));
  const paths = [...groups].map((group) => `${configFolder}/${configFile(group)}`);
  try {
    const { rpc, files } = await openWithFiles(engine, first.name, paths, { timeout });
    const members = await rpc.members().finally(() => void rpc.close());
    return (
      members.some(({ name, status }) => !own.has(name) && status !== "left") ||
      paths.some((path) => handlersIn(files.get(path))?.some(handlesLostMembers) ?? true)
    );
  } catch {
    return true;
  }
}

/** Undefined if the configuration is missing or damaged. */
function handlersIn(config = ""): readonly string[] | undefined {
  return (parseJson(config) as { readonly event_handlers?: string[] } | undefined)?.event_handlers;
}
