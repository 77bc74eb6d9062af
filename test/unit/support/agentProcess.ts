import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { onTestFinished, vi } from "vitest";
import { agentFiles, startAgent } from "../../../lib/serf/process.ts";
import { type AgentStart, startArguments } from "../../../lib/serf/start.ts";
import { closeViews, type HostView } from "../../../lib/cluster/membership/views.ts";
import type { FakeAgent } from "./fakeAgent.ts";
import { temporaryFolder } from "./temporaryFolder.ts";

/** What runs as the agent: Node.js runs the file `agent`, since that is the first argument of an agent. */
const program = (token: string) => `
  import(${JSON.stringify(resolve("test/unit/support/fakeAgent.ts"))}).then(async ({ FakeAgent }) => {
    const agent = await FakeAgent.start();
    agent.on.auth = ({ body, answer }) =>
      answer(body.AuthKey === ${JSON.stringify(token)} ? "" : "Invalid authentication token");
    require("node:fs").writeFileSync("listens", "");
  });
`;

/**
 * Starts a process that imitates a host agent and serves RPC to clients with the token. Stop it with
 * `terminateAgent`.
 *
 * @param dir the folder for its files, which is created.
 */
export async function startProcess(dir: string, start: AgentStart, token: string): Promise<void> {
  mkdirSync(dir, { recursive: true });
  const files = agentFiles(dir);
  writeFileSync(join(dir, "agent"), program(token));
  writeFileSync(files.token, token);
  symlinkSync(process.execPath, files.binary);
  await startAgent(files, "{}", { args: startArguments(start), generation: "1" });
  await vi.waitFor(() => {
    if (!existsSync(join(dir, "listens"))) throw new Error("The process does not listen yet.");
  }, 10_000);
}

/** The view through a fake agent that acts as the host agent. The agent is stopped after the test. */
export function viewThroughFake(agent: FakeAgent): HostView {
  const dir = temporaryFolder();
  writeFileSync(agentFiles(dir).token, "secret");
  onTestFinished(async () => {
    await closeViews();
    agent.stop();
  });
  return { kind: "host", name: "host", dir, rpcPort: agent.port };
}
