import { existsSync } from "node:fs";
import { startTimeOf } from "../../../lib/system/startTime.mjs";
import type { Member } from "../../../lib/serf/members.ts";
import { docker } from "../../support/docker.ts";
import { whyEngineIsElsewhere } from "./enginePlace.ts";
import { containersOf, membersIn } from "./inspect.ts";
import type { Project } from "./project.ts";

/** The host agent of a stack with the default `hostAgentIn`. */
interface HostAgent {
  /** False where it is a container: the engine is on another machine, or in a virtual one. */
  readonly isProcess: boolean;
  /** The ID of its process or container, which changes when it is replaced. */
  readonly id: () => Promise<string>;
  /** Whether the process or container with this ID is gone, and the agent's folder too. */
  readonly isGone: (id: string) => Promise<boolean>;
  readonly members: () => Promise<Member[]>;
  /** Ends it without a leave or a restart. */
  readonly kill: () => Promise<unknown>;
}

export async function hostAgentOf(
  project: Project,
  stack: string,
  rpcPort: number,
): Promise<HostAgent> {
  const hasNoFolder = () => !existsSync(project.path(".serf", "host", stack));
  if ((await whyEngineIsElsewhere()) === undefined) {
    const pid = () => project.hostAgentPid(stack) ?? fail(stack, "process");
    return {
      isProcess: true,
      id: () => Promise.resolve(String(pid())),
      isGone: (id) => Promise.resolve(startTimeOf(Number(id)) === undefined && hasNoFolder()),
      members: () => project.membersOnHost(stack, rpcPort),
      kill: () => Promise.resolve(process.kill(pid(), "SIGKILL")),
    };
  }
  const name = `serf-${stack}-host`;
  return {
    isProcess: false,
    id: async () => (await containersOf(stack))[name] ?? fail(stack, "container"),
    isGone: async (id) => !Object.values(await containersOf(stack)).includes(id) && hasNoFolder(),
    members: () => membersIn(name),
    kill: () => docker(["kill", name]),
  };
}

function fail(stack: string, kind: string): never {
  throw new Error(`The host agent of ${stack} has no ${kind}.`);
}
