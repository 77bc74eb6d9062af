/** What follows a successful `up`: the last repairs, and the members and addresses that are printed. */
import { balancerAddress } from "../../lib/apps/balancer/address.ts";
import { queryBalancer } from "../../lib/apps/balancer/control.ts";
import { withOwnership } from "../../lib/cluster/membership/own.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { listOnEach } from "../../lib/docker/engine.ts";
import { runningAgentContainers } from "../../lib/docker/found.ts";
import { listContainers } from "../../lib/docker/inventory.ts";
import { UserError } from "../../lib/system/errors.ts";
import { print, printHighlighted } from "../../lib/output/printable.ts";
import { groupLabel, labelsOf } from "../../lib/naming/labels.ts";
import { project } from "../../lib/naming/names.ts";
import { formatMembers } from "../../lib/serf/members.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { withAutoPorts } from "../../lib/settings/autoPorts.ts";
import { throughAgent } from "../stack/agents.ts";
import { queryContainers } from "../drift/health.ts";
import { announceMissedLeaves } from "./removedMembers.ts";
import { noState, readState, type Stack } from "../stack/state.ts";

/** Receives what a successful `up` has printed at its end. */
export type UpListener = (addresses: string, members: string) => Promise<void>;

export async function afterUp(target: Stack, onUp?: UpListener): Promise<void> {
  const { stack, engine } = target;
  const members = await throughAgent(engine, stack, async ({ rpc, all }) => {
    await announceMissedLeaves(target, rpc);
    return withOwnership(await rpc.members(), all);
  });
  print("");
  printHighlighted(formatMembers(members));
  const addresses = (await finishSite(target)).join("\n");
  if (addresses !== "") print(`\n${addresses}`);
  await onUp?.(addresses, formatMembers(members));
}

/**
 * Retries certificate orders, since the user may have fixed the cause of a failure.
 *
 * @returns lines with the ports that were chosen, and with the site's address if the stack has a balancer.
 */
async function finishSite({ stack, env, settings, engines }: Stack): Promise<string[]> {
  const hasAutoPorts = Object.keys(withAutoPorts(settings, stack).autoPorts).length > 0;
  const { resources, stateError } = hasAutoPorts ? await readState(stack, env, false) : noState;
  if (stateError !== undefined) throw new UserError(stateError);
  const { autoPorts = {} } = readRecordedState(resources).allocation;
  const lines = Object.entries(autoPorts).map(([key, port]) => `${key} is published on ${port}`);
  const { balancer } = withAutoPorts(settings, stack, autoPorts);
  if (balancer === undefined) return lines;
  const labels = { ...labelsOf(project, stack), [groupLabel]: balancerGroup };
  const containers = await listOnEach(engines, (engine) => listContainers(engine, labels));
  if (balancer.tls?.authority)
    await queryContainers(runningAgentContainers(containers), ({ id, engine }) =>
      queryBalancer(engine, id, { command: "retryOrders" }),
    );
  const { host } = (containers[0]?.engine ?? engines[0]).address;
  return [...lines, `The site is at ${balancerAddress({ balancer }, host)!.url}`];
}
