/** Members of a cluster on fake engines. */
import { createInterface } from "node:readline";
import type { Addressee, Answer, Request } from "../../../lib/cluster/results/relay.ts";
import { ownKeyringPath } from "../../../lib/serf/config.ts";
import type { Member } from "../../../lib/serf/members.ts";
import { FakeAgent } from "./fakeAgent.ts";
import type { FakeContainer } from "./fakeEngine.ts";

/**
 * Runs an agent in a container. It reaches every member that it is asked to join, and no other port.
 *
 * @param view returns the members that the agent sees.
 * @param files the contents of further files in the container, by path.
 */
export function runAgent(
  container: FakeContainer,
  view: () => readonly Member[],
  files: Readonly<Record<string, string>> = {},
): FakeAgent {
  const agent = new FakeAgent();
  agent.on = {
    "members-filtered": ({ answer }) => answer("", { Members: view().map(wireForm) }),
    join: ({ answer, body }) => answer("", { Num: (body["Existing"] as unknown[]).length }),
  };
  container.serve = ([, command], stdio) => {
    if (command !== "rpc") return void stdio.end("tunnel: failed: connection refused\n");
    const lines = Object.entries({ [ownKeyringPath]: '["key"]', ...files }).map(
      ([path, content]) => `file ${Buffer.from(content).toString("base64")} ${path}\n`,
    );
    stdio.write(`token token\n${lines.join("")}tunnel: connected\n`);
    agent.accept(stdio);
  };
  return agent;
}

/**
 * Lets a container that runs an agent ask all members, as `serf-member results` does.
 *
 * @param answerOf default: they answer, and report no difference.
 */
export function runRelay(
  container: FakeContainer,
  answerOf: (member: Addressee, request: Request) => Partial<Answer> | null = () => ({}),
): void {
  const serveOthers = container.serve;
  container.serve = (command, stdio) => {
    if (command[1] !== "results") return serveOthers?.(command, stdio);
    stdio.on("end", () => stdio.destroy()).write("tunnel: connected\n");
    const lines = createInterface({ input: stdio }).on("error", () => undefined);
    lines.on("line", (line) => {
      const request = JSON.parse(line) as Request & { members: Addressee[] };
      const replies = request.members.map((member) => ({ Answer: answerOf(member, request) }));
      stdio.write(`${JSON.stringify(replies)}\n`);
    });
  };
}

/** A container's member, as the others see it. */
export function memberIn({ name, state, addresses }: FakeContainer): Member {
  const [address = ""] = Object.values(addresses);
  return { name, address, status: state === "running" ? "alive" : "failed", tags: {} };
}

function wireForm({ name, address, port, status, tags }: Member) {
  return {
    Name: name,
    Addr: Uint8Array.from(address.split("."), Number),
    ...(port !== undefined && { Port: port }),
    Status: status,
    Tags: tags,
  };
}
