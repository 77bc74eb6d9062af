/** `npm run members`: prints the members as the cluster currently sees them. */
import { withOwnership } from "../lib/cluster/membership/own.ts";
import { formatMembers } from "../lib/serf/members.ts";
import { UserError } from "../lib/system/errors.ts";
import { inspectCommands, statuses } from "./commandLines/cluster.ts";
import { explained, tagFilters, throughAgent } from "./stack/agents.ts";
import { command } from "./stack/command.ts";
import { warnIfForeignCluster } from "./stack/engineOfStack.ts";
import { print, printHighlighted } from "../lib/output/printable.ts";

await command(inspectCommands.members, async ({ options: { tag, status, json }, ...target }) => {
  const invalidStatus = status.find((value) => !statuses.includes(value));
  if (invalidStatus !== undefined) {
    throw new UserError(
      `--status must be one of ${statuses.join(", ")}, but is "${invalidStatus}".`,
    );
  }
  const tags = tagFilters(tag);
  const allMembers = await throughAgent(target.engine, target.stack, async ({ rpc, all }) =>
    withOwnership(await rpc.members(tags), all),
  ).catch((error: unknown) => {
    throw new UserError(explained((error as Error).message, tag));
  });
  const members = allMembers.filter(
    (member) => status.length === 0 || status.includes(member.status),
  );
  await warnIfForeignCluster(target);
  if (json) print(JSON.stringify(members, null, 2));
  else printHighlighted(formatMembers(members));
  return 0;
});
