/** Makes running agents reload their configuration. */
import type { FoundContainer } from "../../docker/found.ts";
import { reloadAgent } from "../containers/lifecycle.ts";
import { foundMember, hubOf } from "../results/addressees.ts";
import { Relay } from "../results/relay.ts";

/** The engine starts a process for each signal. Beyond this many, one process that asks all members is faster. */
const maxSignals = 8;

/** A member that does not confirm the request gets a signal, because a second reload does no harm. */
export async function reloadAgents(agents: readonly FoundContainer[]): Promise<void> {
  const reloading = agents.length > maxSignals ? await askToReload(agents).catch(() => []) : [];
  await Promise.all(agents.filter((_, index) => !reloading[index]).map(reloadAgent));
}

/** @returns for each agent whether it has confirmed. */
async function askToReload(agents: readonly FoundContainer[]): Promise<boolean[]> {
  const members = agents.map(foundMember);
  const hub = hubOf(members);
  const relay = await Relay.open(hub.engine, hub.name);
  try {
    const addressees = members.map(({ name, address }) => ({ name, address }));
    const replies = await relay.ask({ action: "reload" }, addressees);
    return replies.map(({ Answer }) => Answer?.IsReloading === true);
  } finally {
    relay.close();
  }
}
