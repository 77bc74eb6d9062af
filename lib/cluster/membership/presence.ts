/** Which of the declared members exist, for the outputs of a run that applies only a part of the program. */
import type { Member } from "../../serf/members.ts";
import { poll } from "../../system/poll.ts";
import { agentContainersOn } from "../containers/lifecycle.ts";
import { type ViewState, viewStateOf } from "./compare.ts";
import type { ConvergenceInput } from "./convergence.ts";
import { asListed, hostProcessIn } from "./own.ts";
import { containerView } from "./views.ts";

export interface Presence {
  /** The declared members that have a container or a process. */
  readonly names: readonly string[];
  /** Those that are alive. Undefined if no agent answers. */
  readonly members: readonly Member[] | undefined;
}

/** Milliseconds in which a member that has just started joins the others. */
const joinTime = 10_000;

/** Changes nothing. It leaves out members that are not declared, since Pulumi may yet delete them. */
export async function readPresence(input: ConvergenceInput): Promise<Presence> {
  const { expected, views, engines, labels } = input;
  const containers = await agentContainersOn(engines, labels);
  const processes = views.filter((view) => view.kind === "host" && hostProcessIn(view).length > 0);
  const declaredIn = (agents: readonly { readonly name: string }[]) =>
    expected.filter(({ name }) => agents.some((agent) => agent.name === name));
  const names = declaredIn([...containers, ...processes]).map(({ name }) => name);
  const agents = [
    ...containers.filter(({ isRunning }) => isRunning).map(containerView),
    ...processes,
  ];
  const running = declaredIn(agents);
  // The seed comes first.
  const view = agents.find(({ name }) => name === running[0]?.name);
  if (view === undefined) return { names, members: [] };
  const aliveIn = ({ members }: ViewState) =>
    members.filter(
      ({ name, status }) => status === "alive" && running.some((own) => own.name === name),
    );
  const state = await poll(() => viewStateOf(view, expected, joinTime), {
    until: (state) => aliveIn(state).length === running.length,
    timeout: joinTime,
  });
  return { names, members: state.error === undefined ? aliveIn(state).map(asListed) : undefined };
}
