import { balancerAddress } from "../../lib/apps/balancer/address.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { withAutoPorts } from "../../lib/settings/autoPorts.ts";
import type { Stack } from "../stack/state.ts";
import type { Status } from "./types.ts";

/** Undefined unless the stack's configuration has a balancer, and that is deployed. */
export function siteUrlOf(target: Stack, { members }: Status): string | undefined {
  const { stack, settings, resources, engines } = target;
  const member = members.find(({ group }) => group === balancerGroup);
  const { address } = engines.find(({ name }) => name === member?.host) ?? engines[0];
  const { autoPorts } = readRecordedState(resources).allocation;
  return member && balancerAddress(withAutoPorts(settings, stack, autoPorts), address.host)?.url;
}
